using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>One node's HTTP API, as a client sees it.</summary>
sealed class HttpNode : IDisposable
{
    public const int DefaultDeadlineMs = 5000;

    /// <summary>The deadline of a request that is sent once and must be executed, even by a node that has just started on a busy machine.</summary>
    public const int LongDeadlineMs = 30_000;

    /// <summary>The margin beyond a request's deadline for a slow machine. A node that takes longer is considered hung, which is a failure.</summary>
    static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    readonly HttpClient _http;

    public HttpNode(string host, int port, string? token = null) => _http = new HttpClient(new SocketsHttpHandler
    {
        ConnectTimeout = TimeSpan.FromSeconds(5),
        UseProxy = false,
    })
    {
        BaseAddress = new Uri($"http://{host}:{port}"),
        DefaultRequestHeaders = { Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token) },
        Timeout = Timeout.InfiniteTimeSpan,
    };

    public Task<Answer> PutAsync(string key, string value, int deadlineMs = DefaultDeadlineMs) =>
        SendAsync(HttpMethod.Put, KeyPath(key), new ByteArrayContent(Encoding.UTF8.GetBytes(value)), deadlineMs);

    public Task<Answer> PutAsync(string key, HttpContent content, int deadlineMs = DefaultDeadlineMs) =>
        SendAsync(HttpMethod.Put, KeyPath(key), content, deadlineMs);

    public Task<Answer> GetAsync(string key, int deadlineMs = DefaultDeadlineMs) => SendAsync(HttpMethod.Get, KeyPath(key), null, deadlineMs);

    /// <summary>
    /// Deletes a key, sending an empty body. Without a body, HttpClient automatically resends a request when a pooled connection closes without a
    /// response, so a delete executed before the node died would be reported as rejected or be executed twice.
    /// </summary>
    public Task<Answer> DeleteAsync(string key, int deadlineMs = DefaultDeadlineMs) =>
        SendAsync(HttpMethod.Delete, KeyPath(key), new ByteArrayContent([]), deadlineMs);

    public Task<Answer> HealthAsync() => SendAsync(HttpMethod.Get, "/health", null, DefaultDeadlineMs);

    /// <summary>Checks a path as a readiness probe does, which accepts any body. Returns the problem, or null for a success status.</summary>
    public async Task<string?> ProbeAsync(string path)
    {
        try
        {
            using var response = await _http.GetAsync(path, Soon);
            return response.IsSuccessStatusCode ? null : $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
        }
        catch (HttpRequestException e)
        {
            return e.Message;
        }
    }

    public Task<string> MetricsAsync() => _http.GetStringAsync("/metrics", Soon);

    public async Task<MembersView?> MembersAsync() => MembersView.From(await SendAsync(HttpMethod.Get, "/v1/members", null, DefaultDeadlineMs));

    /// <summary>Returns the groups as this node sees them, or null if it does not respond.</summary>
    public async Task<IReadOnlyList<PartitionReplicas>?> PartitionsAsync() =>
        PartitionReplicas.From(await SendAsync(HttpMethod.Get, "/v1/partitions", null, DefaultDeadlineMs));

    public async Task<IReadOnlyList<GroupView>?> GroupsAsync() =>
        GroupView.From(await SendAsync(HttpMethod.Get, "/v1/groups", null, DefaultDeadlineMs));

    public async Task<Answer> SendAsync(HttpMethod method, string path, HttpContent? content, int deadlineMs, string? deadlineHeader = null)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(deadlineMs) + Grace);
        using var request = new HttpRequestMessage(method, path) { Content = content };
        request.Headers.Add("X-Deadline-Ms", deadlineHeader ?? $"{deadlineMs}");
        try
        {
            using var response = await _http.SendAsync(request, timeout.Token);
            return Answer.From(
                method, response.StatusCode, await response.Content.ReadAsStringAsync(timeout.Token), response.Content.Headers.ContentType);
        }
        catch (HttpRequestException e)
        {
            // If the connection could not be established, nothing was sent. A connection that broke later may have carried the request.
            var outcome = e.HttpRequestError == HttpRequestError.ConnectionError ? OperationOutcome.NotExecuted : OperationOutcome.Unknown;
            return new Answer(null, "", "Connection", outcome, e.Message);
        }
        catch (OperationCanceledException)
        {
            return new Answer(null, "", Answer.Hung, OperationOutcome.Unknown, $"no response within {deadlineMs} ms and {Grace.TotalSeconds} s more");
        }
        catch (IOException e)
        {
            return new Answer(null, "", "Connection", OperationOutcome.Unknown, e.Message);
        }
    }

    public void Dispose() => _http.Dispose();

    static string KeyPath(string key) => "/v1/kv/" + Uri.EscapeDataString(key);
}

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
