using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Replicas;

/// <summary>Tracks the proposals that are in the log and have no outcome yet (guarantee G6).</summary>
sealed class Proposals(RaftHost host, RaftNode core, ReplicaGroup handle, ReplicaContext surroundings, Refusals refusals)
{
    /// <summary>The proposals of the term that this replica currently leads, in ascending index order.</summary>
    readonly Queue<PendingProposal> _current = new();

    /// <summary>
    /// The proposals of terms that this replica led earlier. Their entries may still be committed, or may be replaced by other entries.
    /// </summary>
    readonly List<PendingProposal> _orphans = [];

    long _abandonAtTick;

    public bool HaveOrphans => _orphans.Count > 0;

    /// <summary>Gets a value that indicates whether every proposal has an outcome.</summary>
    public bool AreDone => _current.Count == 0 && _orphans.Count == 0;

    /// <summary>Appends a proposal to the leader's log, or rejects it.</summary>
    /// <returns>The number of payload bytes appended.</returns>
    public int PutIntoLog(PendingProposal proposal)
    {
        if (proposal.RequiredTerm is { } term && term != core.Term) refusals.Refuse(proposal, ErrorCode.NotLeader, $"term {term} has ended");
        else if (host.Log.IsCongested) refusals.Refuse(proposal, ErrorCode.Overloaded, "the node's disk cannot keep up with log writes");
        else if (host.HasNoSpaceFor(core.Group)) refusals.Refuse(proposal, ErrorCode.Overloaded, "the disk of this node is full");
        else if (proposal.TrySubmit()) return Append(proposal);
        else handle.Release(proposal); // the caller canceled it
        return 0;
    }

    /// <summary>Rejects a proposal on a follower, because only the leader accepts proposals.</summary>
    public void RefuseForLeader(PendingProposal proposal) => refusals.RefuseForLeader(proposal, "this replica is not the leader");

    /// <summary>Rejects a proposal on a candidate, because no leader is known.</summary>
    public void RefuseForElection(PendingProposal proposal) => refusals.Refuse(proposal, ErrorCode.NoQuorum, "an election is in progress");

    /// <summary>
    /// Completes the local proposals at the index of a committed and applied entry. If the terms match, the entry is that proposal. Otherwise a
    /// different entry was committed at the index, so the proposal never will be (state machine safety, Raft paper, section 5.4.3).
    /// </summary>
    public void EndAt(Entry entry, object? value)
    {
        while (_current.TryPeek(out var proposal) && proposal.Index <= entry.Index)
        {
            _current.Dequeue();
            Invariant.Check(proposal.Index == entry.Index, $"entry {proposal.Index} was skipped: entry {entry.Index} is being applied");
            End(proposal, entry, value);
        }

        for (var i = _orphans.Count - 1; i >= 0; i--)
        {
            var proposal = _orphans[i];
            if (proposal.Index != entry.Index) continue;
            _orphans.RemoveAt(i);
            End(proposal, entry, value);
        }
    }

    /// <summary>
    /// Moves the current proposals to the orphan list after leadership is lost. The removal of an entry from the local log does not determine its
    /// outcome (Raft paper, figure 8); only the entry committed at that index does. A replica that hears from the new leader learns this soon, so the
    /// proposals wait for two election timeouts before they complete as Unknown.
    /// </summary>
    public void Orphan()
    {
        if (_current.Count == 0) return;
        _orphans.AddRange(_current);
        _current.Clear();
        _abandonAtTick = surroundings.Ticks + 2 * host.Options.ElectionTicks;
    }

    public void Tick()
    {
        if (HaveOrphans && surroundings.Ticks >= _abandonAtTick)
            Abandon(_orphans, ErrorCode.NoQuorum, "leadership was lost before the proposal was known to be committed");
    }

    /// <summary>Completes all proposals as Unknown, because this replica will not learn whether they are committed.</summary>
    public void Abandon(ErrorCode error, string message)
    {
        Orphan();
        Abandon(_orphans, error, message);
    }

    int Append(PendingProposal proposal)
    {
        var receipt = core.Propose(proposal.Command);
        switch (receipt.Refusal)
        {
            case ProposalRefusal.None:
                proposal.PlacedAt(receipt.Index, receipt.Term);
                _current.Enqueue(proposal);
                return proposal.Command.Length;
            case ProposalRefusal.Overloaded:
                refusals.Refuse(
                    proposal,
                    ErrorCode.Overloaded,
                    $"group {core.Group} has reached its limit of {host.Options.MaxUncommittedBytes} uncommitted bytes");
                return 0;
            case ProposalRefusal.Transferring:
                refusals.Refuse(proposal, ErrorCode.NotLeader, "the leader is transferring leadership");
                return 0;
            default:
                RefuseForLeader(proposal);
                return 0;
        }
    }

    void End(PendingProposal proposal, Entry entry, object? value)
    {
        handle.Release(proposal);
        if (proposal.Term == entry.Term) proposal.Commit(value);
        else proposal.Refuse(ErrorCode.NotLeader, core.Leader, "leadership was lost and another entry was committed in its place");
    }

    void Abandon(List<PendingProposal> proposals, ErrorCode error, string message)
    {
        foreach (var proposal in proposals)
        {
            handle.Release(proposal);
            proposal.Abandon(error, core.Leader, message);
        }

        proposals.Clear();
    }
}
