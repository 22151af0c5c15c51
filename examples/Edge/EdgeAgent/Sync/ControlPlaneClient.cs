using System.Net.Http.Headers;
using System.Text.Json;
using Edge.Contracts;

namespace EdgeAgent.Sync;

/// <summary>
/// The node's client for the control plane. Every failure is a <see cref="ControlPlaneException"/> that indicates whether it is retryable.
/// </summary>
public sealed class ControlPlaneClient(HttpClient http)
{
    const int MostModuleBytes = 256 << 20;
    static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(30);
    static readonly TimeSpan DownloadLimit = TimeSpan.FromMinutes(5);

    /// <summary>The identity whose token authenticates requests, or null if the node is not registered.</summary>
    public NodeIdentity? Identity
    {
        get;
        set
        {
            field = value;
            http.DefaultRequestHeaders.Authorization = value is null ? null : new AuthenticationHeaderValue("Bearer", value.Token);
        }
    }

    public async Task<RegisteredNode> RegisterAsync(RegisterNode node, string? apiKey, CancellationToken ct)
    {
        using var request = Post(NodePaths.Register, node);
        if (apiKey is not null) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", apiKey);
        return await ReadAsync<RegisteredNode>(request, ct);
    }

    public Task<NextToken> RefreshTokenAsync(CancellationToken ct) => PostAsync<NextToken>(NodePaths.RefreshToken, new { }, ct);

    public Task<HeartbeatReply> SendAsync(Heartbeat heartbeat, CancellationToken ct) =>
        PostAsync<HeartbeatReply>(NodePaths.Heartbeat(Me), heartbeat, ct);

    public Task<SyncPlan> AskPlanAsync(PresentState present, CancellationToken ct) => PostAsync<SyncPlan>(NodePaths.Sync(Me), present, ct);

    public Task AcknowledgeAsync(SyncAck ack, CancellationToken ct) => PostAsync<JsonElement>(NodePaths.Acknowledge(Me), ack, ct);

    public async Task<byte[]> DownloadAsync(FunctionVersion version, CancellationToken ct)
    {
        if (version.SizeBytes is < 0 or > MostModuleBytes)
        {
            var error = new ErrorInfo("TOO_LARGE", $"{version.FunctionId} has {version.SizeBytes} bytes; the limit is {MostModuleBytes}");
            throw new ControlPlaneException(error);
        }

        using var request = new HttpRequestMessage(HttpMethod.Get, NodePaths.Download(version.FunctionId, version.Version));
        return await SendAsync(request, async (response, limited) =>
        {
            var module = new byte[version.SizeBytes];
            await using var body = await response.Content.ReadAsStreamAsync(limited);
            await body.ReadExactlyAsync(module, limited);
            return module;
        }, DownloadLimit, ct);
    }

    string Me => Identity?.NodeId ?? throw new InvalidOperationException("the node is not registered");

    static HttpRequestMessage Post(string path, object body) =>
        new(HttpMethod.Post, path) { Content = EdgeJson.ContentOf(body) };

    Task<T> PostAsync<T>(string path, object body, CancellationToken ct) => ReadAsync<T>(Post(path, body), ct);

    Task<T> ReadAsync<T>(HttpRequestMessage request, CancellationToken ct) =>
        SendAsync(request, ReadJsonAsync<T>, CallLimit, ct);

    static async Task<T> ReadJsonAsync<T>(HttpResponseMessage response, CancellationToken ct) =>
        await response.Content.ReadFromJsonAsync<T>(EdgeJson.Options, ct) ?? throw new JsonException("the response is null");

    async Task<T> SendAsync<T>(
        HttpRequestMessage request, Func<HttpResponseMessage, CancellationToken, Task<T>> read, TimeSpan limit, CancellationToken ct)
    {
        using var owned = request;
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limited.CancelAfter(limit);
        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limited.Token);
            return response.IsSuccessStatusCode
                ? await read(response, limited.Token)
                : throw new ControlPlaneException(await ErrorAsync(response, limited.Token), response.StatusCode);
        }
        catch (Exception e) when (e is HttpRequestException or IOException || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            var error = new ErrorInfo("UNREACHABLE", $"the control plane is unreachable: {e.Message}", Retryable: true);
            throw new ControlPlaneException(error, inner: e);
        }
        catch (JsonException e)
        {
            throw new ControlPlaneException(new ErrorInfo("NOT_UNDERSTOOD", $"cannot parse the control plane's response: {e.Message}"), inner: e);
        }
    }

    /// <summary>Reads the error from a response. A proxy may respond with a body in an unknown format.</summary>
    static async Task<ErrorInfo> ErrorAsync(HttpResponseMessage response, CancellationToken ct)
    {
        var isRetryable = (int)response.StatusCode is >= 500 or StatusCodes.Status429TooManyRequests or StatusCodes.Status408RequestTimeout;
        try
        {
            if ((await response.Content.ReadFromJsonAsync<ErrorBody>(EdgeJson.Options, ct))?.Error is { } error) return error;
        }
        catch (JsonException)
        {
            return Unknown();
        }

        return Unknown();

        ErrorInfo Unknown() => new("HTTP_" + (int)response.StatusCode, $"the control plane returned status {(int)response.StatusCode}", isRetryable);
    }
}
