using System.Collections.Concurrent;

namespace ActorCluster.Links;

/// <summary>
/// Provides tokens that are canceled at a deadline, or up to <see cref="GranularityMs"/> after it. All requests whose deadlines fall in the same time
/// slice share a token, so there is one timer per slice instead of one per request. Thread-safe.
/// </summary>
sealed class DeadlineTokens(TimeProvider time)
{
    /// <summary>Length of a slice, in milliseconds.</summary>
    public const int GranularityMs = 50;

    readonly Lock _gate = new();
    readonly ConcurrentDictionary<long, CancellationTokenSource> _slices = new(concurrencyLevel: 1, capacity: 7);
    readonly long _start = time.GetTimestamp();

    /// <summary>Returns a token that is canceled after a delay.</summary>
    public CancellationToken After(TimeSpan delay)
    {
        var nowMs = (long)time.GetElapsedTime(_start).TotalMilliseconds;
        var slice = (nowMs + (long)delay.TotalMilliseconds + GranularityMs - 1) / GranularityMs;
        if (_slices.TryGetValue(slice, out var source)) return source.Token;
        lock (_gate)
        {
            if (_slices.TryGetValue(slice, out source)) return source.Token;
            source = new CancellationTokenSource(TimeSpan.FromMilliseconds(Math.Max(1, (slice * GranularityMs) - nowMs)), time);
            _slices[slice] = source;
            source.Token.UnsafeRegister(
                static state =>
                {
                    var (tokens, slice) = ((DeadlineTokens, long))state!;
                    tokens._slices.TryRemove(slice, out _);
                },
                (this, slice));
            return source.Token;
        }
    }
}
