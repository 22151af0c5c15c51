namespace ActorCluster.Grains.Execution;

/// <summary>
/// Remembers the latest calls that ran as a part of another turn. No session records such a call, so a retry that arrives after that turn
/// must be rejected: as a turn of its own it would take effect a second time.
/// </summary>
sealed class EndedParts
{
    const int Capacity = 64;

    readonly Queue<(ulong Turn, CallKey? Key)> _latest = new();

    /// <summary>Parts of turns up to this one may have been forgotten.</summary>
    ulong _forgottenUpTo;

    public void Add(ulong turn, CallKey? key)
    {
        _latest.Enqueue((turn, key));
        if (_latest.Count > Capacity) _forgottenUpTo = Math.Max(_forgottenUpTo, _latest.Dequeue().Turn);
    }

    public bool Contains(ulong turn, CallKey? key) => _latest.Contains((turn, key));

    public bool HasForgotten(ulong turn) => turn <= _forgottenUpTo;
}
