namespace ActorCluster.Keyspace;

/// <summary>
/// Measures how long sessions have been idle by the node's monotonic clock. The partition's time is not enough: it comes from leaders, and one whose
/// clock is ahead can advance it by any amount at once, which would make every session look idle.
/// </summary>
sealed class SessionWatch(TimeSpan idle)
{
    readonly Queue<Sight> _seen = [];
    Sight? _old;

    /// <summary>Records the partition's progress.</summary>
    /// <param name="now">The monotonic time.</param>
    /// <param name="timeMs">The partition's time.</param>
    /// <param name="index">The index of the last applied entry.</param>
    public void Look(TimeSpan now, ulong timeMs, ulong index)
    {
        _seen.Enqueue(new Sight(now, timeMs, index));
        while (_seen.TryPeek(out var next) && now - next.At >= idle) _old = _seen.Dequeue();
    }

    /// <summary>
    /// Returns the partition time before which a session's last activity makes it idle for long enough, or null if the partition has not been
    /// observed for that long.
    /// </summary>
    /// <param name="index">The index of the last applied entry. If nothing was applied in the meantime, no session was active.</param>
    public ulong? IdleBefore(ulong index) => _old is { } old ? old.Index == index ? ulong.MaxValue : old.TimeMs : null;

    readonly record struct Sight(TimeSpan At, ulong TimeMs, ulong Index);
}
