namespace ActorCluster.Keyspace;

/// <summary>
/// The partition's clock, by which keys expire. Entries record its value, and each replica advances it from there with its node's monotonic clock.
/// Wall clocks are not involved, so one that is ahead expires nothing. Invariant: the clock is never ahead of that of the leader that wrote the
/// latest entry, so a key lives at least as long as the TTL that this leader gave it, under any later leader. For that reason, a new leader's first
/// value is adopted even if it is behind: that leader has missed time, and sets deadlines by its own count.
/// </summary>
sealed class KeyClock
{
    ulong _term;
    long _aheadMs;
    bool _runs;

    /// <summary>
    /// Records that this replica leads in a term, so that its own entries do not set the clock back. The replica must have applied all entries
    /// of earlier terms (<see cref="LeaderClock"/>).
    /// </summary>
    public void Lead(ulong term) => _term = Math.Max(_term, term);

    /// <summary>Updates the clock from the value in an applied entry.</summary>
    /// <param name="term">The entry's term.</param>
    /// <param name="clockMs">The partition's clock after the entry.</param>
    /// <param name="nowMs">The node's monotonic clock when the entry is applied.</param>
    public void Hear(ulong term, ulong clockMs, long nowMs)
    {
        var ahead = (long)clockMs - nowMs;
        if (_runs && term == _term) _aheadMs = Math.Max(_aheadMs, ahead); // the value applied with the least delay is closest to the leader's
        else (_runs, _term, _aheadMs) = (true, term, ahead);
    }

    /// <summary>Sets the clock to the value in a snapshot. A value of 0 means that the clock has not started.</summary>
    public void Restore(ulong clockMs, long nowMs) => (_runs, _term, _aheadMs) = (clockMs > 0, 0, (long)clockMs - nowMs);

    /// <summary>Returns the current value, which is 1 until an entry has set the clock.</summary>
    public ulong Read(long nowMs) => _runs ? (ulong)Math.Max(1, nowMs + _aheadMs) : 1;
}
