namespace ActorCluster.Grains.Actors;

/// <summary>
/// Decides which calls a node rejects while its threads cannot keep up. Each call would otherwise get its thread just before its deadline, so that
/// the node would stay busy without replying in time. This class is thread-safe.
/// </summary>
sealed class Saturation
{
    /// <summary>The node is saturated until it has rejected nothing for this long.</summary>
    const long LastsMs = 1000;

    long _untilMs;

    /// <summary>Returns whether a call that has got its thread must not start.</summary>
    /// <param name="waitedMs">How long it has waited for the thread.</param>
    /// <param name="remainingMs">How much longer its caller waits.</param>
    /// <param name="nowMs">The current time.</param>
    public bool Rejects(long waitedMs, long remainingMs, long nowMs)
    {
        // A burst may take most of the deadline. After a call was too late, the queue must stay short, because each await waits in it again.
        var isLate = nowMs < Volatile.Read(ref _untilMs) ? 6 * waitedMs > remainingMs : waitedMs > 3 * remainingMs;
        if (isLate) Volatile.Write(ref _untilMs, nowMs + LastsMs);
        return isLate;
    }
}
