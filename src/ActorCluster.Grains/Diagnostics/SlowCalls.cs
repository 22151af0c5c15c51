using System.Collections.Concurrent;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Diagnostics;

/// <summary>
/// Joins the attempts of calls that take longer than one attempt. Without it, a call that succeeds after three seconds would count as two
/// timeouts and a success of one second. This class is thread-safe.
/// </summary>
sealed class SlowCalls(TimeProvider time)
{
    const int Capacity = 4096;

    /// <summary>How long after the next attempt should have ended the caller is taken to have stopped waiting.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(3);

    readonly ConcurrentDictionary<Key, (long Began, long LastEnded)> _calls = new();
    int _waits;

    /// <summary>Postpones the count of an attempt that timed out. Returns false if the attempt must be counted now.</summary>
    /// <param name="request">The attempt.</param>
    /// <param name="began">The timestamp of its start.</param>
    /// <param name="now">The timestamp of its end.</param>
    /// <param name="abandoned">Receives the duration of all attempts if no other one follows.</param>
    public bool TryPostpone(CallGrain request, long began, long now, Action<TimeSpan> abandoned)
    {
        if (request.Call.Session is null || Volatile.Read(ref _waits) >= Capacity) return false;
        var key = KeyOf(request);
        var attempts = _calls.AddOrUpdate(key, (began, now), (_, earlier) => (earlier.Began, now));
        _ = WaitAsync(TimeSpan.FromMilliseconds(Math.Min(request.Call.TimeLeftMs, 60_000)) + Grace);
        return true;

        async Task WaitAsync(TimeSpan delay)
        {
            Interlocked.Increment(ref _waits);
            await Task.Delay(delay, time).ConfigureAwait(false);
            Interlocked.Decrement(ref _waits);
            if (_calls.TryRemove(KeyValuePair.Create(key, attempts))) abandoned(time.GetElapsedTime(attempts.Began, attempts.LastEnded));
        }
    }

    /// <summary>Forgets a call that has ended. Returns the start of its first attempt, or null if none was postponed.</summary>
    public long? End(CallGrain request) =>
        Volatile.Read(ref _waits) > 0 && request.Call.Session is not null && _calls.TryRemove(KeyOf(request), out var call) ? call.Began : null;

    static Key KeyOf(CallGrain request) =>
        new(request.Call.Session.SessionId, request.Call.Session.Sequence, request.Identity, request.Call.Session.IdempotencyKey);

    readonly record struct Key(ulong Session, ulong Sequence, string Identity, string IdempotencyKey);
}
