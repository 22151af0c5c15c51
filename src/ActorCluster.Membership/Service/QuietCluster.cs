namespace ActorCluster.Membership;

/// <summary>
/// Decides when the membership actor may tick and gossip less often, which is most of an idle node's work. Probes detect failures and changes are
/// pushed immediately, so neither depends on these rates. A cluster is quiet if it has been settled, without any change, for some time.
/// </summary>
sealed class QuietCluster
{
    /// <summary>How long a cluster must be settled before it counts as quiet.</summary>
    public const long AfterMs = 5000;

    /// <summary>A quiet cluster gossips this many times less often.</summary>
    const int GossipSlowdown = 5;

    /// <summary>The longest slowed interval, at which gossip alone still keeps members in contact with the coordinator.</summary>
    const long LongestGossipMs = CoordinatorDriver.ContactMs / 2;

    /// <summary>The actor of a quiet cluster gets one of this many ticks.</summary>
    const int TickSlowdown = 4;

    long? _settledSinceMs;
    volatile bool _isQuiet;
    int _ticks;

    /// <summary>Records whether the cluster is settled now.</summary>
    public void Observe(bool isSettled, long nowMs)
    {
        _settledSinceMs = isSettled ? _settledSinceMs ?? nowMs : null;
        _isQuiet = nowMs - _settledSinceMs >= AfterMs;
    }

    /// <summary>Restores the full rates.</summary>
    public void Disturb() => (_settledSinceMs, _isQuiet) = (null, false);

    /// <summary>Returns the interval between gossip rounds, given the configured one.</summary>
    public long GossipIntervalMs(long configuredMs) =>
        _isQuiet ? Math.Max(configuredMs, Math.Min(GossipSlowdown * configuredMs, LongestGossipMs)) : configuredMs;

    /// <summary>Returns whether the actor gets the current tick. The timer calls this method, from any thread.</summary>
    public bool TakesTick() => !_isQuiet || Interlocked.Increment(ref _ticks) % TickSlowdown == 0;
}
