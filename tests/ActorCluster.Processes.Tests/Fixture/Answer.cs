using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>A response, or the failure that occurred instead.</summary>
/// <param name="Status">The HTTP status, or null if there was no response.</param>
/// <param name="Body">The body as text.</param>
/// <param name="Code">The error code, or "" if there is none.</param>
/// <param name="Outcome">What is known about the request's effect.</param>
/// <param name="Message">The error message.</param>
sealed record Answer(HttpStatusCode? Status, string Body, string Code, OperationOutcome Outcome, string Message)
{
    /// <summary>The error code for a response that never arrived.</summary>
    public const string Hung = "Hung";

    public bool IsOk => Status == HttpStatusCode.OK;

    public bool IsNotFound => Status == HttpStatusCode.NotFound && Code == "NotFound";

    /// <summary>The value of a GET, or null if the key does not exist.</summary>
    public string? Value => IsOk ? Body : null;

    public static Answer From(HttpMethod method, HttpStatusCode status, string body, MediaTypeHeaderValue? type)
    {
        if (status == HttpStatusCode.OK) return new Answer(status, body, "", OperationOutcome.Ok, "");
        Assert.True(type?.MediaType is "application/json" or "application/problem+json", $"{method} answered {(int)status} without JSON: {body}");
        using var json = JsonDocument.Parse(body);
        var root = json.RootElement;
        // /health reports failures in its own format.
        if (!root.TryGetProperty("code", out var code)) return new Answer(status, body, "", OperationOutcome.NotExecuted, body);
        var outcome = root.GetProperty("outcome").GetString() switch
        {
            "Result" => OperationOutcome.Ok,
            "NotExecuted" => OperationOutcome.NotExecuted,
            "Unknown" => OperationOutcome.Unknown,
            var other => throw new InvalidDataException($"outcome {other}"),
        };
        Assert.True(
            root.GetProperty("retrySafe").GetBoolean() == (outcome == OperationOutcome.NotExecuted && (int)status >= 500),
            $"retrySafe contradicts outcome: {body}");
        return new Answer(status, body, code.GetString()!, outcome, root.GetProperty("message").GetString()!);
    }

    public override string ToString() => $"{(int?)Status} {Code} {Outcome} {Message} {(Body.Length > 200 ? Body[..200] : Body)}";
}
