using ActorCluster.Protocol;

namespace ActorCluster.Raft.Replicas;

/// <summary>Tracks pending linearizable reads. Those that no support has confirmed share one ReadIndex round per flush.</summary>
/// <param name="core">Confirms the reads.</param>
/// <param name="stateMachine">Serves the reads.</param>
/// <param name="handle">Counts the pending reads.</param>
/// <param name="divergence">Indicates whether the local state may serve reads.</param>
/// <param name="refusals">Rejects the reads that cannot be served.</param>
/// <param name="firstId">
/// The first read id. It is random, so that a response to a read from an earlier incarnation of this node does not match a current read.
/// </param>
sealed class ReadBatches(
    RaftNode core, IStateMachine stateMachine, ReplicaGroup handle, OwnDivergence divergence, Refusals refusals, ulong firstId)
{
    readonly Dictionary<ulong, List<PendingRead>> _confirming = [];
    readonly List<(ulong Index, List<PendingRead> Reads)> _confirmed = [];
    readonly Stack<List<PendingRead>> _spareLists = new();
    List<PendingRead> _open = [];
    List<PendingRead> _supported = [];
    ulong _nextId = firstId;

    /// <summary>Gets a value that indicates whether any reads are waiting for the next flush.</summary>
    public bool AreOpen => _open.Count > 0;

    public void Add(PendingRead read)
    {
        if (divergence.IsOwn) refusals.Refuse(read, ErrorCode.NotLeader, Refusals.Diverged);
        else if (read.Confirmation is { } support && core.LeadsWith(support)) _supported.Add(read);
        else _open.Add(read);
    }

    /// <summary>Runs the reads that were added with a confirmation, as soon as the current commit index is applied.</summary>
    public void RunSupported()
    {
        if (_supported.Count == 0) return;

        _confirmed.Add((core.CommitIndex, _supported));
        _supported = NewList();
        Run();
    }

    /// <summary>Requests a confirmation from the core for the open batch of reads.</summary>
    public void Begin()
    {
        if (_open.Count == 0) return;
        var id = _nextId++;
        _confirming.Add(id, _open);
        _open = NewList();
        core.ReadIndex(id);
    }

    /// <summary>Handles the core's confirmation or rejection of a batch.</summary>
    public void Finish(FinishedRead finished)
    {
        if (!_confirming.Remove(finished.ReadId, out var reads)) return;
        if (!finished.Rejected)
        {
            _confirmed.Add((finished.Index, reads));
            return;
        }

        foreach (var read in reads) refusals.RefuseForLeader(read, "the leader did not confirm the read");
        Recycle(reads);
    }

    /// <summary>Runs the confirmed reads whose index has been applied.</summary>
    public void Run()
    {
        for (var i = 0; i < _confirmed.Count; i++)
        {
            var (index, reads) = _confirmed[i];
            if (index > core.AppliedIndex) continue;
            foreach (var read in reads)
            {
                handle.Release(read);
                read.Run(stateMachine, index);
                read.Resume(mayRunInline: false);
            }

            Recycle(reads);
            _confirmed.RemoveAt(i--);
        }
    }

    /// <summary>Rejects all pending reads.</summary>
    public void Refuse(ErrorCode error, string message)
    {
        Refuse(_open, error, message);
        Refuse(_supported, error, message);
        foreach (var reads in _confirming.Values) Refuse(reads, error, message);
        foreach (var (_, reads) in _confirmed) Refuse(reads, error, message);
        _confirming.Clear();
        _confirmed.Clear();
    }

    void Refuse(List<PendingRead> reads, ErrorCode error, string message)
    {
        foreach (var read in reads) refusals.Refuse(read, error, message);
        reads.Clear();
    }

    List<PendingRead> NewList() => _spareLists.TryPop(out var spare) ? spare : [];

    void Recycle(List<PendingRead> reads)
    {
        reads.Clear();
        if (_spareLists.Count < 4) _spareLists.Push(reads);
    }
}
