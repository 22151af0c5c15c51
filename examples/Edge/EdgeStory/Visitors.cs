using System.Collections.Concurrent;

namespace EdgeStory;

/// <summary>Calls a function on every agent continuously while the scenario runs.</summary>
sealed class Visitors : IAsyncDisposable
{
    static readonly TimeSpan Breath = TimeSpan.FromMilliseconds(20);

    readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(10) };
    readonly CancellationTokenSource _end = new();
    readonly ConcurrentDictionary<string, int> _answers = new();
    readonly ConcurrentQueue<string> _failures = new();
    readonly Task _all;

    public Visitors(IEnumerable<Uri> agents, string path) => _all = Task.WhenAll(agents.Select(agent => VisitAsync(new Uri(agent, path))));

    /// <summary>The number of times each response body was received.</summary>
    public IReadOnlyDictionary<string, int> Responses => _answers;

    /// <returns>The number of calls.</returns>
    /// <exception cref="StoryException">At least one call failed.</exception>
    public async Task<int> EndAsync()
    {
        await _end.CancelAsync();
        await _all;
        if (_failures.TryPeek(out var first)) throw new StoryException($"{_failures.Count} calls failed; the first: {first}");
        return _answers.Values.Sum();
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _all;
        _http.Dispose();
        _end.Dispose();
    }

    async Task VisitAsync(Uri address)
    {
        while (!_end.IsCancellationRequested)
        {
            try
            {
                using var response = await _http.GetAsync(address);
                var text = (await response.Content.ReadAsStringAsync()).Trim();
                if (response.IsSuccessStatusCode) _answers.AddOrUpdate(text, 1, (_, count) => count + 1);
                else _failures.Enqueue($"{address}: {response.StatusCode} {text}");
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                _failures.Enqueue($"{address}: {e.Message}");
            }

            await Task.Delay(Breath);
        }
    }
}
