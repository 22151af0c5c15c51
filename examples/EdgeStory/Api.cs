using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;

namespace EdgeStory;

/// <summary>Calls the control plane at its nodes in turn: when one is away, the next one is asked.</summary>
sealed class Api(IReadOnlyList<Uri> nodes, HttpClient? shared = null) : IDisposable
{
    static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);

    readonly HttpClient _http = shared ?? new HttpClient(new SocketsHttpHandler { UseCookies = false, UseProxy = false }) { Timeout = TimeSpan.FromSeconds(10) };
    int _next;

    public IReadOnlyList<Uri> Nodes => nodes;

    bool IsOfAgent { get; init; }

    /// <summary>A real agent never gives up.</summary>
    TimeSpan Patience => TimeSpan.FromMinutes(IsOfAgent ? 5 : 1);

    /// <summary>Calls as an agent does: it stays with a node until that fails, and then waits longer each time.</summary>
    public Api OfAgent(int number) => new(nodes, _http) { IsOfAgent = true, _next = number };

    public Task<T> GetAsync<T>(string path, CancellationToken ct) => SendAsync<T>(HttpMethod.Get, path, null, null, ct);

    public Task<T> PostAsync<T>(string path, object? body, CancellationToken ct, string? token = null) =>
        SendAsync<T>(HttpMethod.Post, path, body, token, ct);

    /// <returns>Null: the control plane is busy, and asks for a pause.</returns>
    public Task<T?> OfferAsync<T>(string path, object body, string token, CancellationToken ct) where T : class =>
        SendAsync<T>(HttpMethod.Post, path, body, token, canWait: true, ct);

    /// <exception cref="StoryException">The answer is an error that stays, or there is none in time.</exception>
    public Task<T> SendAsync<T>(HttpMethod method, string path, object? body, string? token, CancellationToken ct) =>
        SendAsync<T>(method, path, body, token, canWait: false, ct)!;

    async Task<T?> SendAsync<T>(HttpMethod method, string path, object? body, string? token, bool canWait, CancellationToken ct)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
        patience.CancelAfter(Patience);
        var name = Guid.NewGuid().ToString("N"); // by which repeats are known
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
                using var answer = await _http.SendAsync(request, patience.Token);
                if (answer.IsSuccessStatusCode) return await answer.Content.ReadFromJsonAsync<T>(EdgeJson.Options, patience.Token);
                if (canWait && answer.Headers.RetryAfter is not null) return default;
                problem = $"{answer.StatusCode} {await answer.Content.ReadAsStringAsync(patience.Token)}";
                if (answer.StatusCode < HttpStatusCode.InternalServerError) throw new StoryException($"{method} {path}: {problem}");
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !ct.IsCancellationRequested)
            {
                problem = e.Message;
            }

            if (patience.IsCancellationRequested) throw new StoryException($"{method} {path}: no answer for {Patience.TotalSeconds} s: {problem}");
            await Task.Delay(PauseAfter(failures), ct);
        }
    }

    /// <summary>By chance, as a real agent's: those who were turned away together must not come back together.</summary>
    TimeSpan PauseAfter(int failures) =>
        IsOfAgent && failures > 0 ? TimeSpan.FromSeconds(1 << Math.Min(failures - 1, 3)) * (0.5 + (Random.Shared.NextDouble() / 2)) : FirstPause;

    /// <summary>While all nodes are there.</summary>
    public Task<byte[]> DownloadAsync(string url, CancellationToken ct) => _http.GetByteArrayAsync(new Uri(nodes[0], url), ct);

    static HttpContent? ToContent(object? body) => body switch
    {
        null => null,
        byte[] bytes => new ByteArrayContent(bytes),
        _ => EdgeJson.ContentOf(body),
    };

    public void Dispose() => _http.Dispose();
}
