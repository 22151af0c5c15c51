using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>One node's HTTP API, as a client sees it.</summary>
sealed class HttpNode(NodeSettings node) : IDisposable
{
    public const int DefaultDeadlineMs = 5000;

    /// <summary>The deadline of a request that is sent once and must be executed, even by a node that has just started on a busy machine.</summary>
    public const int LongDeadlineMs = 30_000;

    /// <summary>The margin beyond a request's deadline for a slow machine. A node that takes longer is considered hung, which is a failure.</summary>
    static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { RespectRequiredConstructorParameters = true };

    readonly HttpClient _http = new(new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(5), UseProxy = false })
    {
        BaseAddress = new Uri($"http://{node.Host}:{node.HttpPort}"),
        DefaultRequestHeaders = { Authorization = node.Token is null ? null : new AuthenticationHeaderValue("Bearer", node.Token) },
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

    public Task<MembersView?> MembersAsync() => ReadAsync<MembersView>("/v1/members");

    public async Task<IReadOnlyList<PartitionReplicas>?> PartitionsAsync() => (await ReadAsync<PartitionList>("/v1/partitions"))?.Partitions;

    public async Task<IReadOnlyList<GroupView>?> GroupsAsync() => (await ReadAsync<GroupList>("/v1/groups"))?.Groups;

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

    /// <summary>Returns a view of the cluster as this node has it, or null if the node does not respond.</summary>
    async Task<T?> ReadAsync<T>(string path) where T : class =>
        await SendAsync(HttpMethod.Get, path, null, DefaultDeadlineMs) is { IsOk: true } ok ? JsonSerializer.Deserialize<T>(ok.Body, Json) : null;

    sealed record PartitionList(IReadOnlyList<PartitionReplicas> Partitions);

    sealed record GroupList(IReadOnlyList<GroupView> Groups);
}
