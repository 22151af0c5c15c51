namespace ActorCluster.Grains.Actors;

/// <summary>
/// Measures the turns of a slow queue, and decides which calls cannot finish in time. Under overload, the oldest call is always about to expire, so a
/// grain that started it would keep committing without ever replying in time.
/// </summary>
sealed class QueuePace
{
    /// <summary>The wait from which a queue is measured, so that an ordinary one costs nothing.</summary>
    public const int SlowWaitMs = 100;

    /// <summary>The most time that is left for the reply to reach its caller.</summary>
    const int MaxMarginMs = 250;

    /// <summary>The weight of the latest turn in the average.</summary>
    const double Weight = 0.125;

    /// <summary>The last two durations of each method. The shorter one counts, so that one slow turn or commit rejects nothing.</summary>
    readonly Dictionary<GrainHandler, (long Last, long Before)> _turnMs = new(ReferenceEqualityComparer.Instance);

    double _averageMsPerCall;
    long _beganMs;

    /// <summary>Whether a call has waited for too long. Until then, no estimate rejects a call on arrival.</summary>
    bool _isOverloaded;

    /// <summary>Returns whether a waiter has used half of its time, and would probably expire during its turn.</summary>
    public static bool IsTooLate(long waitedMs, long remainingMs, long turnMs) =>
        remainingMs < waitedMs && remainingMs < (2 * turnMs) + Math.Min(MaxMarginMs, waitedMs / 8);

    /// <summary>Returns whether the oldest call must be rejected instead of started.</summary>
    public bool RejectsNext(Invocation call, long nowMs)
    {
        if (call.RemainingMs(nowMs) is not { } remainingMs) return false;
        var isLate = IsTooLate(nowMs - call.ArrivedMs, remainingMs, TurnMsOf(call));
        _isOverloaded |= isLate;
        return isLate;
    }

    /// <summary>Returns whether an arriving call would be too late after the calls that wait before it.</summary>
    public bool RejectsArrival(Invocation call, int waiting)
    {
        if (!_isOverloaded || call.RemainingMs(call.ArrivedMs) is not { } remainingMs) return false;
        var waitMs = (long)((waiting + 1) * _averageMsPerCall);
        return IsTooLate(waitMs, remainingMs - waitMs, TurnMsOf(call));
    }

    public void Begin(long nowMs) => _beganMs = nowMs;

    public void End(Batch writer, long nowMs)
    {
        if (writer.Calls is not [var first, ..] || writer.Reached == 0) return;
        _turnMs[first.Handler] = (nowMs - _beganMs, _turnMs.GetValueOrDefault(first.Handler).Last);
        _averageMsPerCall += Weight * (((double)TurnMsOf(first) / writer.Reached) - _averageMsPerCall);
    }

    long TurnMsOf(Invocation call) => _turnMs.TryGetValue(call.Handler, out var ms) ? Math.Min(ms.Last, ms.Before) : 0;
}
