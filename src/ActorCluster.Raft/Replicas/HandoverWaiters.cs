using ActorCluster.Raft.Actors;

namespace ActorCluster.Raft.Replicas;

/// <summary>Tracks the pending leadership transfer requests and their timeout.</summary>
sealed class HandoverWaiters(RaftOptions options, RaftNode core, Proposals proposals)
{
    readonly List<TaskCompletionSource> _waiting = [];
    int _ticks;

    public bool IsInProgress => _waiting.Count > 0;

    /// <summary>
    /// Starts a leadership transfer. The request completes when this replica is no longer the leader and all local proposals have an outcome, or when
    /// it times out.
    /// </summary>
    public void Begin(HandoverRequest request)
    {
        if (!TryBegin(request))
        {
            request.Done.TrySetResult();
            return;
        }

        _ticks = 0;
        _waiting.Add(request.Done);
        EndIfDone();
    }

    public void EndIfDone()
    {
        if (core.Role != RaftRole.Leader && proposals.AreDone) End();
    }

    public void Tick()
    {
        if (IsInProgress && ++_ticks >= options.ElectionTicks) End();
    }

    public void End()
    {
        foreach (var done in _waiting) done.TrySetResult();
        _waiting.Clear();
    }

    bool TryBegin(HandoverRequest request) =>
        request.To.IsNone ? core.Role != RaftRole.Leader || core.TransferLeadership(request.To) : core.TransferIfCaughtUp(request.To);
}
