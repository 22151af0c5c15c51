using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Protocol;
using ActorCluster.Web.Input;

namespace ActorCluster.Web.Legacy;

/// <summary>Reads and writes the bodies of the legacy APIs.</summary>
static class LegacyJson
{
    public static ValueTask WriteAsync(HttpContext http, int status, JsonObject answer)
    {
        if (status == StatusCodes.Status503ServiceUnavailable) http.Response.Headers.RetryAfter = "1";
        return JsonResponse.WriteAsync(http, status, answer, static (json, answer) => answer.WriteTo(json));
    }

    /// <summary>Reads a JSON object from a request's body.</summary>
    /// <param name="http">The request.</param>
    /// <param name="bodies">The memory for request bodies.</param>
    /// <param name="ct">The request's deadline.</param>
    /// <returns>The object, or why the body could not be received. Both are null if the body is not a valid JSON object.</returns>
    public static async ValueTask<(JsonObject? Body, Failure? Unread)> ReadAsync(HttpContext http, MemoryShare bodies, CancellationToken ct)
    {
        var (body, problem) = await RequestBody.ReadJsonAsync(http, bodies, ct, mayBeEmpty: true);
        if (problem is not null) return (null, problem.Code == ErrorCode.MalformedJson ? null : problem);
        try
        {
            if (HttpMemory.ReserveParsed(http, body.Span) is { } refusal) return (null, refusal);
            return (body.IsEmpty || JsonCheck.Check(body.Span, "The body") is not null ? null : JsonNode.Parse(body.Span) as JsonObject, null);
        }
        catch (JsonException)
        {
            return (null, null);
        }
        finally
        {
            if (body.Length > 0) bodies.Give(body.Length);
        }
    }

    /// <summary>Returns an error message if the body has a member that the API does not know, such as a misspelled one, or else null.</summary>
    public static string? CheckMembers(this JsonObject body, params string[] known) =>
        body.Select(member => member.Key).FirstOrDefault(name => !known.Contains(name, StringComparer.Ordinal)) is { } unknown
            ? $"unknown member '{Printable.Of(unknown)}'; expected {string.Join(", ", known)}"
            : null;

    /// <summary>Reads a string member, which is empty if it is absent or null. Returns false if it has another type.</summary>
    public static bool TryText(this JsonObject body, string name, out string text)
    {
        text = "";
        if (!body.TryGetPropertyValue(name, out var node) || node is null) return true;
        if (node.GetValueKind() != JsonValueKind.String) return false;
        text = node.GetValue<string>();
        return true;
    }
}
