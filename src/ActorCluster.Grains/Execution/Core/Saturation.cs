namespace ActorCluster.Grains.Execution;

/// <summary>
/// Decides which calls a node starts during one period in which its threads cannot keep up. It limits how many run at a time, so that the threads
/// stay busy and their queue stays short, and rejects those that would start just before their deadline.
/// </summary>
sealed class Saturation
{
    const int InitialLimit = 8, LowestLimit = 2;

    /// <summary>The threads could do more if work waits for less than this time.</summary>
    const int ShortWaitMs = 80;

    /// <summary>A handler waits for a thread after each await, so a longer wait than this soon adds up to its deadline.</summary>
    const int LongWaitMs = 250;

    /// <summary>The limit doubles from this many short waits in a row. Fewer also occur while all running handlers happen to await.</summary>
    const int ShortWaitsUntilDoubling = 3;

    int _limit = InitialLimit;
    int _running;
    int _shortWaits;
    bool _hasRejected;

    /// <summary>Returns whether a call must not start.</summary>
    /// <param name="waitedMs">How long it has waited for a thread.</param>
    /// <param name="remainingMs">How much longer its caller waits.</param>
    public bool Rejects(long waitedMs, long remainingMs)
    {
        // A burst may take most of the deadline. After a call was too late, the others must keep enough time to finish.
        var isLate = _hasRejected ? 6 * waitedMs > remainingMs : waitedMs > 3 * remainingMs;
        _hasRejected |= isLate;
        return isLate;
    }

    public bool TryEnter()
    {
        if (_running >= _limit) return false;
        _running++;
        return true;
    }

    public void Leave() => _running--;

    /// <summary>Takes the time that a work item has just waited for a thread.</summary>
    public void Adjust(long waitMs)
    {
        _shortWaits = waitMs < ShortWaitMs ? _shortWaits + 1 : 0;
        if (waitMs > LongWaitMs) _limit = Math.Max(LowestLimit, (int)(_limit * Math.Max(0.5, (double)LongWaitMs / waitMs)));
        else if (_shortWaits > 0 && _running >= _limit) _limit += _shortWaits < ShortWaitsUntilDoubling ? 1 : _limit;
    }
}
