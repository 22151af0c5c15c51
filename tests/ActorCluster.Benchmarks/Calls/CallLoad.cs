using System.Diagnostics;
using ActorCluster.Benchmarks.Groups;

namespace ActorCluster.Benchmarks.Calls;

/// <summary>A load. By default, each caller starts its next call when the previous one returns. A failed call ends the benchmark.</summary>
/// <param name="name">The name in progress messages.</param>
/// <param name="callers">The number of concurrent callers.</param>
/// <param name="call">Performs one call. The argument is the caller's number, and increases by the number of callers with each call.</param>
/// <param name="verify">Throws unless the stored data reflects the given number of calls. It is null if each call checks its own result.</param>
sealed class CallLoad(string name, int callers, Func<long, Task> call, Func<long, Task>? verify = null)
{
    long _completed;

    public string Name => name;

    /// <summary>Gets the fixed number of calls per second, or null for a closed loop.</summary>
    public int? Rate { get; init; }

    /// <summary>Gets the number of items in each call, such as the events of a batch. Each item counts as a call in all results.</summary>
    public int ItemsPerCall { get; init; } = 1;

    /// <summary>Gets a function that waits for the background work that the calls have started, or null. The wait is part of each run.</summary>
    public Func<Task>? Drain { get; init; }

    /// <summary>Gets the latencies of the last run, if the load has a fixed rate.</summary>
    public LatencyHistogram? Latencies { get; private set; }

    /// <summary>Starts calls for the given time, and then waits for those that are in flight.</summary>
    /// <returns>The number of calls, and the time until the last one returned.</returns>
    public async Task<(long Calls, TimeSpan Elapsed)> RunAsync(TimeSpan duration, CancellationToken ct)
    {
        var clock = Stopwatch.StartNew();
        if (Rate is { } rate) Latencies = await FixedRate.RunAsync(rate, callers, call, duration, ct);
        var calls = ItemsPerCall * (Latencies?.Total ?? await RunClosedLoopAsync(clock, duration, ct));
        if (Drain is not null) await Drain();
        _completed += calls;
        return (calls, clock.Elapsed);
    }

    /// <summary>Checks that every call so far took effect exactly once.</summary>
    public Task VerifyAsync() => verify?.Invoke(_completed) ?? Task.CompletedTask;

    /// <summary>Performs the calls with the numbers from 0 to <paramref name="count"/> - 1, at most 16 at a time.</summary>
    public static Task ForEachAsync(int count, Func<int, Task> action, CancellationToken ct) => Parallel.ForAsync(
        0, count, new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = ct }, (i, _) => new ValueTask(action(i)));

    async Task<long> RunClosedLoopAsync(Stopwatch clock, TimeSpan duration, CancellationToken ct)
    {
        var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => Task.Run(async () =>
        {
            var count = 0L;
            do
            {
                ct.ThrowIfCancellationRequested();
                await call(caller + (count++ * callers));
            }
            while (clock.Elapsed < duration);

            return count;
        }, ct)));
        return counts.Sum();
    }
}
