using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Checking;
using Google.Protobuf;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Raft.Replicas;

/// <summary>
/// Runs the background consistency check (docs/internals/consensus.md). A check entry makes every replica hash its state at that index,
/// and the leader compares the hashes. This class tracks the check in progress and executes the decisions of the types in Checking/.
/// </summary>
sealed partial class ReplicaCheck(
    RaftHost host,
    RaftNode core,
    ReplicaGroup handle,
    IStateMachine stateMachine,
    ReplicaContext surroundings,
    OwnDivergence divergence,
    SnapshotWork snapshots,
    Proposals proposals,
    ReadBatches reads,
    ILogger logger)
{
    /// <summary>The number of checks for which a leader accepts the hash of a replica that is slower than the others.</summary>
    const int MaxComparisons = 8;

    static readonly ByteString Payload = ByteString.CopyFrom([StateHasher.Version]);

    readonly CheckSchedule _schedule = new(host.Options.ReplicaCheckInterval, core.Group, host.Time.GetElapsedTime(0));
    readonly UncheckedChanges _unchecked = new();

    /// <summary>The end of the log at startup. Repeating the checks up to it would make every start read the whole state.</summary>
    readonly ulong _recoveredIndex = core.LastIndex;

    /// <summary>The hashes that this replica has collected as a leader, for the checks that some member has not responded to, oldest first.</summary>
    readonly List<ReplicaComparison> _comparisons = [];

    /// <summary>This replica's hash, until it has been compared with the agreed one.</summary>
    (ulong Index, ulong Hash)? _own;

    /// <summary>The state that has that hash, until the check times out.</summary>
    StateHashed? _hashed;

    ulong _index;
    bool _isHashing;
    bool _wantsTurn;
    bool _hasTurn;
    int _reportedOdd = -1;
    long _beganAtTick;
    long _turnEndsAtTick;
    long _overAtTick = long.MaxValue;

    /// <summary>Gets a value that indicates whether a check is in progress. Its timeouts keep running even if the group goes to sleep.</summary>
    public bool IsOpen => _isHashing || _hasTurn || _overAtTick != long.MaxValue;

    /// <summary>How long a check waits for the other replicas, in addition to a multiple of the time that this one has needed.</summary>
    int TimeoutTicks => 60 * host.Options.ElectionTicks;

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
        if (_hasTurn && (core.Role != RaftRole.Leader || surroundings.Ticks >= _turnEndsAtTick)) EndTurn();
        if (surroundings.Ticks >= _overAtTick) TimeOut();
        if (_wantsTurn || _hasTurn || _isHashing || core.Role != RaftRole.Leader || core.IsAsleep || !_schedule.IsDue(Now)) return;
        _wantsTurn = true;
        host.CheckTurns.Request(core.Group);
    }

    /// <summary>Proposes the check that was waiting for the node's other checks. If that is impossible now, a later tick queues it again.</summary>
    public void TakeTurn()
    {
        (_wantsTurn, _hasTurn, _turnEndsAtTick) = (false, true, surroundings.Ticks + TimeoutTicks);
        if (!_schedule.IsDue(Now) || host.Log.IsCongested || host.Log.IsShortOfSpace || !core.ProposeCheck(Payload)) EndTurn();
    }

    /// <summary>Handles an applied entry. Must be called before the next entry is applied.</summary>
    public void Applied(Entry entry)
    {
        if (entry.Kind == EntryKind.Check) Begin(entry);
        if (entry.Kind != EntryKind.Command) return;
        _schedule.Changed();
        if (_unchecked.IsRecorded || host.Options.ReplicaCheckInterval <= TimeSpan.Zero) return;
        _unchecked.Changed(Now);
        handle.UncheckedSince = _unchecked.Since;
    }

    /// <summary>Handles the completed hash of this replica's state.</summary>
    public void Answer(StateHashed hashed)
    {
        var took = surroundings.Ticks - _beganAtTick;
        (_isHashing, _hashed, _own) = (false, hashed, (hashed.Index, hashed.Hash));
        _overAtTick = surroundings.Ticks + TimeoutTicks + (4 * took);

        // The next check waits for slower replicas, so that their queues stay short, but not for long for one that is down.
        _turnEndsAtTick = surroundings.Ticks + (2 * host.Options.ElectionTicks) + (2 * took);
        if (ComparisonAt(hashed.Index) is { } comparison) Compare(comparison, core.Self, hashed.Hash);
        else SendToLeader(hashed.Index, hashed.Hash);
    }

    /// <summary>
    /// Handles a replica's hash on the leader, or the agreed hash from the leader. Both are valid regardless of the term in which they were sent, and
    /// however late they arrive.
    /// </summary>
    public void Receive(RaftMessage message)
    {
        if (message.To != core.Self.Value) return;
        var said = message.StateHash;
        if (said.Agreed) Judge(said.Index, said.Hash);
        else if (ComparisonAt(said.Index) is { } comparison) Compare(comparison, new NodeUid(message.From), said.Hash);
        else _schedule.Changed(); // Another leader has the other hashes, so only a new check can cover this replica.
    }

    ReplicaComparison? ComparisonAt(ulong index) => _comparisons.Find(comparison => comparison.Index == index);

    void Begin(Entry entry)
    {
        _schedule.Checked(Now);
        if (entry.Payload is not { Length: 1 } || entry.Payload[0] != StateHasher.Version) return; // proposed by a different version
        if (entry.Index <= _recoveredIndex)
        {
            _unchecked.Began(entry.Index);
            Complete(entry.Index);
            return;
        }

        End();
        (_index, _reportedOdd, _turnEndsAtTick) = (entry.Index, -1, long.MaxValue);
        if (core.Role == RaftRole.Leader) _comparisons.Add(new ReplicaComparison(entry.Index, core.Config));
        if (_comparisons.Count > MaxComparisons) _comparisons.RemoveAt(0);
        if (_isHashing)
        {
            Repeat(LogLevel.Warning, "this replica is still hashing its state for an earlier check; raise ReplicaCheckMegabytesPerSecond");
            return;
        }

        (_isHashing, _beganAtTick) = (true, surroundings.Ticks);
        _unchecked.Began(entry.Index);
        var captured = stateMachine.Capture();
        Invariant.Check(captured.AppliedIndex == entry.Index, $"the state was captured at index {captured.AppliedIndex} instead of {entry.Index}");
        surroundings.RunCheck(() => host.Hash(captured) is { } hash ? new StateHashed(entry.Index, entry.Term, hash, captured) : null);
    }

    void TimeOut()
    {
        if (ComparisonAt(_index) is { } comparison)
            Repeat(LogLevel.Warning, $"it has no hash from {string.Join(", ", comparison.Missing)} yet; a hash that arrives later still counts");
        else if (_own is { } own)
        {
            Repeat(LogLevel.Information, "no leader has sent the majority's hash yet");
            SendToLeader(own.Index, own.Hash);
        }

        End();
    }

    /// <summary>Reports a check that is incomplete, and makes the next one due after the interval even without a write.</summary>
    void Repeat(LogLevel level, string reason)
    {
        _schedule.Changed();
        RaftMetrics.IncompleteChecks.Add(1);
        LogIncomplete(logger, level, core.Group, _index, reason);
    }

    /// <summary>Reports a difference without a majority, and releases the captured state.</summary>
    void End()
    {
        if (ComparisonAt(_index) is { Agreed: null, Finding: { } finding }) Report(finding);
        (_hashed, _overAtTick) = (null, long.MaxValue);
    }

    void EndTurn()
    {
        _hasTurn = false;
        host.CheckTurns.End(core.Group);
    }

    void Complete(ulong index)
    {
        _unchecked.Completed(index);
        handle.UncheckedSince = _unchecked.Since;
    }

    void Compare(ReplicaComparison comparison, NodeUid from, ulong hash)
    {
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
        if (!comparison.AllAnswered) return;
        _comparisons.Remove(comparison);
        if (comparison.Index != _index) return;
        if (comparison.Finding is null && !divergence.IsOwn) divergence.Clear();
        End();
        if (_hasTurn) EndTurn();
    }

    /// <summary>
    /// Compares the local hash with the hash that a majority of the voters has at a check entry. If they differ, the local state is wrong.
    /// </summary>
    void Judge(ulong index, ulong agreed, Divergence? finding = null)
    {
        if (_own is not { } own || own.Index != index) return;
        _own = null;
        Complete(index);
        if (own.Hash == agreed) Heal(index);
        else Diverge(_hashed ?? CaptureLate(own.Hash), own.Index, agreed, finding);
        if (ComparisonAt(index) is null) End();
    }

    /// <summary>Returns the current state as evidence, because the one that was hashed has been released.</summary>
    StateHashed CaptureLate(ulong hash) => new(core.AppliedIndex, core.TermAt(core.AppliedIndex) ?? core.Term, hash, stateMachine.Capture());

    void Diverge(StateHashed own, ulong index, ulong agreed, Divergence? finding)
    {
        finding ??= new Divergence(index, agreed, [core.Self], new Dictionary<NodeUid, ulong> { [core.Self] = own.Hash });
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
            if (ComparisonAt(index) is null) divergence.Clear();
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

    void SendToLeader(ulong index, ulong hash)
    {
        if (!core.Leader.IsNone && core.Leader != core.Self) Send(core.Leader, index, hash, agreed: false);
    }

    void Send(NodeUid to, ulong index, ulong hash, bool agreed) => host.Links.Send(new RaftMessage
    {
        Group = core.Group.Value,
        From = core.Self.Value,
        To = to.Value,
        Term = core.Term,
        StateHash = new StateHash { Index = index, Hash = hash, Agreed = agreed },
    });

    [LoggerMessage(Message = "group {Group}: the check of the replicas at index {Index} is incomplete and will be repeated: {Reason}")]
    static partial void LogIncomplete(ILogger logger, LogLevel level, GroupId group, ulong index, string reason);
}
