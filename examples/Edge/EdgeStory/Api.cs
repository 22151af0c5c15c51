using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;

namespace EdgeStory;

/// <summary>Calls the control plane's nodes in round-robin order, and tries the next node when one is unavailable.</summary>
sealed class Api(IReadOnlyList<Uri> nodes, HttpClient? shared = null) : IDisposable
{
    static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);

    readonly HttpClient _http = shared
        ?? new HttpClient(new SocketsHttpHandler { UseCookies = false, UseProxy = false }) { Timeout = TimeSpan.FromSeconds(10) };
    int _next;

    public IReadOnlyList<Uri> Nodes => nodes;

    bool IsOfAgent { get; init; }

    /// <summary>The time limit for retries. It is longer for agents, because a real agent retries forever.</summary>
    TimeSpan Patience => TimeSpan.FromMinutes(IsOfAgent ? 5 : 1);

    /// <summary>
    /// Returns a client that behaves like an agent: it stays with one node until that node fails, and then retries with increasing delays.
    /// </summary>
    public Api OfAgent(int number) => new(nodes, _http) { IsOfAgent = true, _next = number };

    public Task<T> GetAsync<T>(string path, CancellationToken ct) => SendAsync<T>(HttpMethod.Get, path, null, null, ct);

    public Task<T> PostAsync<T>(string path, object? body, CancellationToken ct, string? token = null) =>
        SendAsync<T>(HttpMethod.Post, path, body, token, ct);

    /// <returns>The response, or null if the control plane is busy and sent Retry-After.</returns>
    public Task<T?> OfferAsync<T>(string path, object body, string token, CancellationToken ct) where T : class =>
        SendAsync<T>(HttpMethod.Post, path, body, token, canWait: true, ct);

    /// <exception cref="StoryException">The request failed with a permanent error or timed out.</exception>
    public Task<T> SendAsync<T>(HttpMethod method, string path, object? body, string? token, CancellationToken ct) =>
        SendAsync<T>(method, path, body, token, canWait: false, ct)!;

    async Task<T?> SendAsync<T>(HttpMethod method, string path, object? body, string? token, bool canWait, CancellationToken ct)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
        patience.CancelAfter(Patience);
        var name = Guid.NewGuid().ToString("N"); // the idempotency key, shared by all retries
        for (var failures = 0; ; failures++)
        {
            var turn = IsOfAgent && failures == 0 ? _next : Interlocked.Increment(ref _next);
            var node = nodes[(int)((uint)turn % nodes.Count)];
            using var request = new HttpRequestMessage(method, new Uri(node, $"/api/v1/{path}")) { Content = ToContent(body) };
            request.Headers.Add("Idempotency-Key", name);
            if (token is not null) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
            string problem;
            try
            {
                using var response = await _http.SendAsync(request, patience.Token);
                if (response.IsSuccessStatusCode) return await response.Content.ReadFromJsonAsync<T>(EdgeJson.Options, patience.Token);
                if (canWait && response.Headers.RetryAfter is not null) return default;
                problem = $"{response.StatusCode} {await response.Content.ReadAsStringAsync(patience.Token)}";
                if (response.StatusCode < HttpStatusCode.InternalServerError) throw new StoryException($"{method} {path}: {problem}");
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !ct.IsCancellationRequested)
            {
                problem = e.Message;
            }

            if (patience.IsCancellationRequested) throw new StoryException($"{method} {path}: no response for {Patience.TotalSeconds} s: {problem}");
            await Task.Delay(PauseAfter(failures), ct);
        }
    }

    /// <summary>Returns the retry delay. As in a real agent, it has jitter so that clients rejected together do not retry together.</summary>
    TimeSpan PauseAfter(int failures) =>
        IsOfAgent && failures > 0 ? TimeSpan.FromSeconds(1 << Math.Min(failures - 1, 3)) * (0.5 + (Random.Shared.NextDouble() / 2)) : FirstPause;

    /// <summary>Downloads from the first node without retries. Use this only while all nodes are up.</summary>
    public Task<byte[]> DownloadAsync(string url, CancellationToken ct) => _http.GetByteArrayAsync(new Uri(nodes[0], url), ct);

    static HttpContent? ToContent(object? body) => body switch
    {
        null => null,
        byte[] bytes => new ByteArrayContent(bytes),
        _ => EdgeJson.ContentOf(body),
    };

    public void Dispose() => _http.Dispose();
}
