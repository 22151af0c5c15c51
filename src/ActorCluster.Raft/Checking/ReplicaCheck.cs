using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Checking;
using Google.Protobuf;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Raft.Actors.Replicas;

/// <summary>
/// Runs the background consistency check (docs/internals/consensus.md). A check entry makes every replica hash its state at that index,
/// and the leader compares the hashes. This class tracks the check in progress and executes the decisions of the types in Checking/.
/// </summary>
sealed class ReplicaCheck(
    RaftHost host,
    RaftNode core,
    IStateMachine stateMachine,
    ReplicaContext surroundings,
    OwnDivergence divergence,
    SnapshotWork snapshots,
    Proposals proposals,
    ReadBatches reads,
    ILogger logger)
{
    /// <summary>
    /// The timeout of a check. If some replicas have not responded by then, a difference without a majority is reported, and the captured state is
    /// released.
    /// </summary>
    const int TimeoutTicks = 600;

    static readonly ByteString Payload = ByteString.CopyFrom([StateHasher.Version]);

    readonly CheckSchedule _schedule = new(host.Options.ReplicaCheckInterval, core.Group, host.Time.GetElapsedTime(0));

    /// <summary>The hashes that the leader has collected.</summary>
    ReplicaComparison? _comparison;

    /// <summary>This replica's hash.</summary>
    StateHashed? _hashed;

    bool _isHashing;
    int _reportedOdd = -1;
    long _overAtTick = long.MaxValue;

    /// <summary>
    /// Gets a value that indicates whether a check is waiting for a response. Its timeout keeps running even if the group goes to sleep.
    /// </summary>
    public bool IsOpen => _overAtTick != long.MaxValue;

    TimeSpan Now => host.Time.GetElapsedTime(0);

    /// <summary>Restores, at startup, a divergence that an earlier process detected.</summary>
    public void Recover()
    {
        if (!host.Snapshots.IsMarkedDiverged(core.Group)) return;
        divergence.Become(new Divergence(Index: 0, Agreed: null, [core.Self], new Dictionary<NodeUid, ulong>()));
        core.BarFromLeading();
        RaftLogging.StillDiverged(logger, core.Group);
    }

    public void Tick()
    {
        if (core.Role == RaftRole.Leader && !core.IsAsleep && _schedule.IsDue(Now)
            && !host.Log.IsCongested && !host.Log.IsShortOfSpace && core.ProposeCheck(Payload))
            _schedule.Checked(Now);
        if (surroundings.Ticks >= _overAtTick) End();
    }

    /// <summary>Handles an applied entry. Must be called before the next entry is applied.</summary>
    public void Applied(Entry entry)
    {
        if (entry.Kind == EntryKind.Command) _schedule.Changed();
        else if (entry.Kind == EntryKind.Check) Begin(entry);
    }

    /// <summary>Handles the completed hash of this replica's state.</summary>
    public void Answer(StateHashed hashed)
    {
        _isHashing = false;
        _hashed = hashed;
        if (_comparison?.Index == hashed.Index) Compare(core.Self, hashed.Hash);
        else if (!core.Leader.IsNone && core.Leader != core.Self) Send(core.Leader, hashed.Index, hashed.Hash, agreed: false);
    }

    /// <summary>
    /// Handles a replica's hash on the leader, or the agreed hash from the leader. Both are valid regardless of the term in which they were sent.
    /// </summary>
    public void Receive(RaftMessage message)
    {
        if (message.To != core.Self.Value) return;
        var said = message.StateHash;
        if (said.Agreed) Judge(said.Index, said.Hash);
        else if (_comparison?.Index == said.Index) Compare(new NodeUid(message.From), said.Hash);
    }

    void Begin(Entry entry)
    {
        _schedule.Checked(Now);
        if (entry.Payload is not { Length: 1 } || entry.Payload[0] != StateHasher.Version) return; // proposed by a different version
        End();
        if (core.Role == RaftRole.Leader) _comparison = new ReplicaComparison(entry.Index, core.Config);
        _overAtTick = surroundings.Ticks + TimeoutTicks;

        // Skip this check if the previous one is still being hashed.
        if (_isHashing) return;
        _isHashing = true;
        var captured = stateMachine.Capture();
        Invariant.Check(captured.AppliedIndex == entry.Index, $"the state was captured at index {captured.AppliedIndex} instead of {entry.Index}");
        surroundings.RunCheck(() => new StateHashed(entry.Index, entry.Term, StateHasher.Of(captured), captured));
    }

    void End()
    {
        if (_comparison is { Agreed: null, Finding: { } finding }) Report(finding);
        (_comparison, _hashed, _reportedOdd, _overAtTick) = (null, null, -1, long.MaxValue);
    }

    void Compare(NodeUid from, ulong hash)
    {
        var comparison = _comparison!;
        if (!comparison.Add(from, hash)) return;
        if (comparison.Agreed is { } agreed)
        {
            foreach (var member in comparison.TakeUntold())
            {
                if (member != core.Self) Send(member, comparison.Index, agreed, agreed: true);
                else Judge(comparison.Index, agreed, comparison.Finding);
            }
        }

        if (comparison.Finding is { } finding && (comparison.Agreed is not null || comparison.AllAnswered)) Report(finding);
        else if (comparison.AllAnswered && !divergence.IsOwn) divergence.Clear();
        if (comparison.AllAnswered) End();
    }

    /// <summary>
    /// Compares the local hash with the hash that a majority of the voters has at a check entry. If they differ, the local state is wrong.
    /// </summary>
    void Judge(ulong index, ulong agreed, Divergence? finding = null)
    {
        if (_hashed is not { } own || own.Index != index) return;
        if (own.Hash == agreed) Heal(index);
        else Diverge(own, agreed, finding);
        if (_comparison is null) End();
    }

    void Diverge(StateHashed own, ulong agreed, Divergence? finding)
    {
        finding ??= new Divergence(own.Index, agreed, [core.Self], new Dictionary<NodeUid, ulong> { [core.Self] = own.Hash });
        divergence.Become(finding);
        Report(finding);
        core.BarFromLeading();
        reads.Refuse(ErrorCode.NotLeader, Refusals.Diverged);
        proposals.Abandon(ErrorCode.NotLeader, Refusals.Diverged); // their results would be computed from the diverged state
        snapshots.KeepEvidence(own);
    }

    /// <summary>
    /// Clears the divergence. The whole state equals the majority's at the same index, so any earlier corruption is gone: a restart replayed the log,
    /// or a snapshot from the leader replaced the state.
    /// </summary>
    void Heal(ulong index)
    {
        if (!divergence.IsOwn)
        {
            // A finding from this replica's time as leader is out of date. The leader of this check reports the current result.
            if (_comparison is null) divergence.Clear();
            return;
        }

        divergence.Clear();
        core.AllowLeading();
        snapshots.DropEvidence();
        RaftLogging.Healed(logger, core.Group, index);
    }

    void Report(Divergence finding)
    {
        if (!divergence.IsOwn || finding.OddOnes.Contains(core.Self)) divergence.Become(finding);
        if (finding.OddOnes.Count <= _reportedOdd) return;
        _reportedOdd = finding.OddOnes.Count;
        RaftLogging.Diverged(logger, core.Group, finding);
        RaftMetrics.Divergences.Add(1);

        // The actor publishes the event after it has updated the status, which subscribers may read.
        surroundings.SendSelf(new ReplicaDiverged(core.Group, finding));
    }

    void Send(NodeUid to, ulong index, ulong hash, bool agreed) => host.Links.Send(new RaftMessage
    {
        Group = core.Group.Value,
        From = core.Self.Value,
        To = to.Value,
        Term = core.Term,
        StateHash = new StateHash { Index = index, Hash = hash, Agreed = agreed },
    });
}
