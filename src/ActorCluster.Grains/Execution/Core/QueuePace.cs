namespace ActorCluster.Grains.Execution;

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

    /// <summary>By how many the canceled turns must outnumber the others to show that callers stop waiting.</summary>
    const int CanceledTurnsUntilLimit = 3;

    /// <summary>The last two durations of each method. The shorter one counts, so that one slow turn or commit rejects nothing.</summary>
    readonly Dictionary<string, (long Last, long Before)> _turnMs = new(StringComparer.Ordinal);

    double _averageMsPerCall;
    long? _beganMs;
    int _canceledTurns;

    /// <summary>How long a call may wait. A token states no time, so only the cancellations show how long its callers wait.</summary>
    long _longestWaitMs = long.MaxValue;

    /// <summary>Whether a call has waited for too long. Until then, no estimate rejects a call on arrival.</summary>
    bool _isOverloaded;

    /// <summary>Returns whether a waiter has used half of its time, and would probably expire during its turn.</summary>
    public static bool IsTooLate(long waitedMs, long remainingMs, long turnMs) =>
        remainingMs < waitedMs && remainingMs < (2 * turnMs) + Math.Min(MaxMarginMs, waitedMs / 8);

    /// <summary>Returns whether the oldest call, for which a caller waits, must be rejected instead of started.</summary>
    /// <param name="method">Its method.</param>
    /// <param name="waitedMs">How long it has waited.</param>
    /// <param name="remainingMs">How much longer its caller waits, or null if that is not known.</param>
    public bool RejectsNext(string method, long waitedMs, long? remainingMs)
    {
        var isLate = remainingMs is { } knownMs && IsTooLate(waitedMs, knownMs, TurnMsOf(method));
        _isOverloaded |= isLate;
        return isLate || waitedMs > _longestWaitMs;
    }

    /// <summary>Returns whether an arriving call would be too late after the calls that wait before it.</summary>
    public bool RejectsArrival(Invocation call, int waiting)
    {
        if (!_isOverloaded || call.RemainingMs(call.ArrivedMs) is not { } remainingMs) return false;
        var waitMs = (long)((waiting + 1) * _averageMsPerCall);
        return IsTooLate(waitMs, remainingMs - waitMs, TurnMsOf(call.Method));
    }

    public void Begin(long nowMs) => _beganMs = nowMs;

    public void End(Batch writer, long nowMs)
    {
        if (writer.Calls is not [var first, ..] || writer.Reached == 0 || _beganMs is not { } beganMs) return;
        NoteTurn(first.Method, waitedMs: beganMs - first.ArrivedMs, turnMs: nowMs - beganMs, first.Deadline?.IsCanceled == true);
        _averageMsPerCall += Weight * (((double)TurnMsOf(first.Method) / writer.Reached) - _averageMsPerCall);
    }

    public void NoteTurn(string method, long waitedMs, long turnMs, bool wasCanceled)
    {
        _turnMs[method] = (turnMs, _turnMs.GetValueOrDefault(method).Last);
        _canceledTurns = Math.Max(0, _canceledTurns + (wasCanceled ? 1 : -1));
        if (_canceledTurns < CanceledTurnsUntilLimit) return;
        _canceledTurns = 0;
        _longestWaitMs = Math.Min(_longestWaitMs, waitedMs / 2);
    }

    long TurnMsOf(string method) => _turnMs.TryGetValue(method, out var ms) ? Math.Min(ms.Last, ms.Before) : 0;
}
