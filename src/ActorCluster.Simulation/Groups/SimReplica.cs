using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Support;
using ActorCluster.Simulation.Histories;
using Google.Protobuf;

namespace ActorCluster.Simulation.Groups;

/// <summary>
/// The shell around one Raft core, which does what a group actor does in a real node, one step at a time. It sends, writes, applies, responds to
/// clients, and takes and transfers snapshots. It lives as long as its node's process.
/// </summary>
sealed class SimReplica
{
    readonly SimNode _node;
    readonly GroupSimulation _simulation;
    readonly SimProposals _proposals;
    readonly SimReads _reads = new();
    readonly SimSnapshotTransfer _snapshots;
    readonly SimCheck _check;

    /// <summary>The vote request that is being handled, and the replica's state before it.</summary>
    (RaftMessage Request, VoterState Voter)? _voteAsked;
    int _writes;
    bool _hasEnded;
    ulong _commitSeen;
    bool _wasAsleep;
    bool _joinedSleepers;
    Leadership _leadership;
    (bool Leads, ulong Term) _toldLeads;

    public SimReplica(SimNode node, GroupSimulation simulation, RecoveredGroup recovered)
    {
        (_node, _simulation, Group, FirstConfig) = (node, simulation, recovered.Group, recovered.InitialConfig);
        _proposals = new SimProposals(simulation.Options.Fault);
        _snapshots = new SimSnapshotTransfer(node, this);
        State = new SimState(node, simulation, this, recovered.Snapshot);
        if (simulation.Options.Fault == InjectedFault.ForgetVoteOnRestart)
            recovered = recovered with { HardState = recovered.HardState with { Vote = NodeUid.None } };
        if (simulation.Options.Fault == InjectedFault.TrustDamagedLog) recovered = recovered with { Suspicion = null };
        var config = new RaftConfig(Group, node.Uid)
        {
            HeartbeatTicks = 2,
            ElectionTicks = 10,
            SleepAfterTicks = simulation.Options.SleepAfterTicks,
            MaxAppendBytes = simulation.Options.MaxAppendBytes,
            MaxInflightMessages = simulation.Options.MaxInflightMessages,
            KeepTailEntries = simulation.Options.KeepTailEntries,
            KeepForAbsentBytes = simulation.Options.KeepForAbsentBytes,
            MaxCommittedEntriesPerReady = 16,
            LeaseReads = simulation.Options.LeaseReads,
            MaxClockDrift = simulation.Options.MaxClockDrift,
            TickMicros = simulation.Options.TickMicros,
            SupportEpochs = node.Support,
        };
        Core = new RaftNode(config, recovered, AppliedIndex, node.RandomFor($"core/{Group}")) { Now = node.ClockMicros };
        _check = new SimCheck(simulation, node, this);
        _commitSeen = Core.CommitIndex;
        _joinedSleepers = simulation.Nodes.Any(n => n.Replica(Group) is { Core: { Role: RaftRole.Leader, IsAsleep: true } });
    }

    public GroupId Group { get; }

    /// <summary>The configuration that the replica was created with.</summary>
    public GroupConfig FirstConfig { get; }

    /// <summary>The core, for inspection only. Calls that change it go through <see cref="EnterCore"/>.</summary>
    public RaftNode Core { get; }

    public SimState State { get; }

    public IStateMachine Machine => State.Machine;

    public ulong AppliedIndex => Machine.AppliedIndex;

    /// <summary>Whether the replica is the leader and has applied the first entry of its term.</summary>
    public bool LeaderReady => Core.Role == RaftRole.Leader && State.AppliedTerm == Core.Term;

    public bool IsIdle => State.IsIdle && Core.AppliedIndex == Core.CommitIndex;

    /// <summary>Whether the replica has nothing pending for its disk or its state machine.</summary>
    public bool IsAtRest => _writes == 0 && State.IsAtRest;

    /// <summary>Returns the core for a single call, and counts that call as one core step.</summary>
    public RaftNode EnterCore()
    {
        _simulation.CoreSteps++;
        return Core;
    }

    /// <summary>Updates the core's time. This happens before each step, after the step's input has arrived.</summary>
    public void ReadClock()
    {
        if (_simulation.Options.Fault != InjectedFault.LeaseCountedInTicks) Core.Now = _node.ClockMicros;
    }

    public void Tick()
    {
        if (_simulation.Options.Fault == InjectedFault.LeaseCountedInTicks) Core.Now += _simulation.Options.TickMicros;
        if (!Core.IsAsleep) EnterCore().Tick();
        _check.Tick();
        _snapshots.Tick();
    }

    /// <summary>Reports that another replica's node is silent or has restarted.</summary>
    public void PeerLost(NodeUid peer)
    {
        EnterCore().PeerLost(peer);
        if (_wasAsleep && !Core.IsAsleep) _simulation.Coverage.Count("slept and woken by peer loss");
        Pump();
    }

    /// <summary>Wakes the replica after this node was paused.</summary>
    public void Wake()
    {
        EnterCore().Wake();
        Pump();
    }

    /// <summary>Receives a message from another replica.</summary>
    public void Receive(RaftMessage message)
    {
        switch (message.BodyCase)
        {
            case RaftMessage.BodyOneofCase.InstallSnapshot:
                _snapshots.Receive(message);
                break;
            case RaftMessage.BodyOneofCase.SnapshotChunkResponse:
                _snapshots.ChunkArrived(message);
                break;
            case RaftMessage.BodyOneofCase.StateHash:
                _check.Receive(message);
                break;
            case RaftMessage.BodyOneofCase.AppendRequest when _node.IsNearlyOutOfSpace
                && message.AppendRequest.Entries.Any(e => e.Kind == EntryKind.Command):
                _simulation.Coverage.Count("append refused for want of room");
                break;
            case RaftMessage.BodyOneofCase.VoteRequest:
                _voteAsked = (message, new VoterState(Core.Term, Core.Vote, Core.Leader, new LogEnd(Core.LastTerm, Core.LastIndex), Core.IsSuspect));
                EnterCore().Step(MessageFaults.Receiving(_simulation.Options.Fault, Core, message));
                break;
            default:
                EnterCore().Step(MessageFaults.Receiving(_simulation.Options.Fault, Core, message));
                if (_simulation.Options.Fault == InjectedFault.AppendTruncatesTooMuch && message.AppendRequest is not null)
                    CoreFaults.TruncateTooMuch(Core, message);
                break;
        }

        Pump();
        _voteAsked = null;
    }

    /// <summary>Receives a client's request.</summary>
    public void Receive(ClientRequest request)
    {
        if (request.Kind == OperationKind.Get && !request.OpensSession)
        {
            var fault = _simulation.Options.Fault;
            var knowsCommit = Core.TermAt(Core.CommitIndex) == Core.Term;
            if (Core.Role == RaftRole.Leader
                && (fault == InjectedFault.ReadWithoutQuorum || (fault == InjectedFault.ReadBeforeOwnCommit && !knowsCommit)))
            {
                AnswerRead(request);
                return;
            }

            if (Core.Role != RaftRole.Leader) _simulation.Coverage.Count("read at a follower");
            if (Core.HasLease) _simulation.Coverage.Count("read by lease");
            var readId = fault == InjectedFault.ReadIdReused ? (ulong)request.Client + 1 : _node.NextReadId();
            ReadCondition? condition = null;
            var proven = request.Proof != default && Core.Support is { Needed: > 0 } support
                && _node.Support.NeedsNoPing(support, request.Proof, out condition) ? support : null;
            if (proven is not null && condition is null) _simulation.Coverage.Count("read confirmed by its stamp");
            Read(readId, End, request.Proof.Stamp, proven);

            void End(bool confirmed)
            {
                if (confirmed) AnswerRead(request, condition);
                else _node.Answer(new ClientReply(request, OperationOutcome.NotExecuted, null, 0));
            }
        }
        else if (!TryPropose(SimMachine.Encode(request), (outcome, entry, result) => _node.Answer(
            outcome != OperationOutcome.Ok || entry!.Kind != EntryKind.Command
                ? new ClientReply(request, outcome, null, 0)
                : SimMachine.Decode(request, result))))
        {
            _node.Answer(new ClientReply(request, OperationOutcome.NotExecuted, null, 0));
        }

        Pump();
    }

    /// <summary>Proposes a command. The caller must then call <see cref="Pump"/>.</summary>
    /// <param name="command">The command.</param>
    /// <param name="end">Receives the outcome and, if it is <c>Ok</c>, the entry and the result of applying it.</param>
    /// <returns>False if the proposal was not accepted.</returns>
    public bool TryPropose(ByteString command, Action<OperationOutcome, Entry?, object?> end)
    {
        if (_node.IsShortOfSpace || _hasEnded) return false;
        var receipt = EnterCore().Propose(command);
        if (receipt.Accepted) _proposals.Add(receipt, end);
        return receipt.Accepted;
    }

    /// <summary>Requests a linearizable read. The caller must then call <see cref="Pump"/>.</summary>
    /// <param name="readId">A read id that has never been used.</param>
    /// <param name="end">Receives true once the state may be read, or false if the read is rejected.</param>
    /// <param name="stamp">The stamp of the caller's node, or null.</param>
    /// <param name="proven">The support with which the read needs no ping, or null.</param>
    public void Read(ulong readId, Action<bool> end, SupportStamp? stamp = null, LeaderSupport? proven = null)
    {
        if (_hasEnded)
        {
            end(false);
            return;
        }

        _reads.Add(readId, end);
        if (proven is not null) ContinueRead(readId, proven);
        else if (Core.Support is { } support) _node.Support.Confirm(support, stamp, confirmation => ContinueRead(readId, confirmation));
        else EnterCore().ReadIndex(readId);
    }

    void ContinueRead(ulong readId, LeaderSupport? confirmation)
    {
        if (_hasEnded) return;

        var isConfirmed = confirmation is not null && Core.LeadsWith(confirmation);
        _simulation.Coverage.Count(isConfirmed ? "read confirmed by support" : "support was not enough");
        if (isConfirmed && Core.IsAsleep) _simulation.Coverage.Count("read of a sleeping group");
        if (isConfirmed) _reads.Ended(new FinishedRead(readId, Core.CommitIndex, Rejected: false));
        else EnterCore().ReadIndex(readId);
        Pump();
    }

    /// <summary>Notifies the core that a write is durable, which an injected fault may claim falsely.</summary>
    void Durable(StorageWrite write)
    {
        _writes--;
        EnterCore().Durable(write);
        Pump();
    }

    /// <summary>Processes all pending output of the core.</summary>
    public void Pump()
    {
        if (_hasEnded) return;
        CoreFaults.Commit(_simulation.Options.Fault, Core);
        while (Core.HasReady)
        {
            var ready = Core.TakeReady();
            foreach (var message in ready.Messages)
            {
                _simulation.Oracle.Sent(Group, _node.Uid, message);
                if (message.VoteResponse is { Granted: false } && _voteAsked is { } asked)
                    _simulation.Oracle.Refused(Group, _node.Uid, asked.Request, asked.Voter, message);
                _node.Send(message);
            }

            if (ready.Write is { } write)
            {
                _simulation.Oracle.Written(Group, Core, write.Log);
                CountConflict(write.Log);
                _writes++;
                _node.Write(write.Log, () => Durable(write));
            }

            State.Add(ready);
            foreach (var read in ready.Reads) _reads.Ended(read);
            foreach (var snapshot in ready.SnapshotsToSend) _snapshots.Begin(snapshot);
            if (ready.LeadershipChange is { } change) LeadershipChanged(change);
            CoreFaults.Commit(_simulation.Options.Fault, Core);
        }

        if (Core.CommitIndex > _commitSeen)
        {
            _commitSeen = Core.CommitIndex;
            _simulation.Oracle.CommitMoved(Group, Core);
            if (Core.Role == RaftRole.Leader) _simulation.Nemesis.LeaderCommitted(_node);
            _simulation.Trace("commit index term", _node, Group, Core.CommitIndex, Core.Term);
        }

        State.Schedule();
        _reads.Answer(AppliedIndex);
        CountSleep();
        ReportLeadership();
    }

    void ReportLeadership()
    {
        var now = (LeaderReady, Core.Term);
        if (now == _toldLeads || !(now.LeaderReady || _toldLeads.Leads)) return;
        _toldLeads = now;
        _simulation.LeadershipChanged(_node, this, now.LeaderReady, now.Term);
    }

    void CountSleep()
    {
        if (Core.IsAsleep && !_wasAsleep && Core.Role == RaftRole.Leader)
        {
            _simulation.Coverage.Count("group slept");
            _simulation.Trace("asleep term index", _node, Group, Core.Term, Core.LastIndex);
        }

        _wasAsleep = Core.IsAsleep;
    }

    /// <summary>Called after an entry was applied and before the next one is.</summary>
    public void Applied(Entry entry, object? result)
    {
        _check.Applied(entry, Machine);
        _proposals.Applied(entry, result);
    }

    /// <summary>Called when an installed snapshot has replaced entries.</summary>
    public void Superseded(ulong index) => _proposals.Superseded(index);

    /// <summary>Records in the log that a snapshot that this replica took is durable.</summary>
    public void Mark(SnapshotMeta snapshot)
    {
        var log = new LogWrite(Group, null, [], Snapshot: snapshot);
        _simulation.Oracle.Written(Group, Core, log);
        _writes++;
        _node.Write(log, () =>
        {
            _writes--;
            EnterCore().SnapshotTaken(snapshot);
            if (Core.KeptLogBytes > 0) _simulation.Coverage.Count("entries kept for an absent member");
            Pump();
        });
    }

    /// <summary>Shuts the replica down and completes its waiting callers.</summary>
    public void End()
    {
        _hasEnded = true;
        Core.WithdrawSupport();
        _proposals.Abandon();
        _reads.Refuse();
    }

    void LeadershipChanged(Leadership change)
    {
        _simulation.Trace($"{change.Role} term leader", _node, Group, change.Term, change.Leader.Value);
        if (_joinedSleepers && !change.Leader.IsNone)
        {
            _joinedSleepers = false;
            _simulation.Coverage.Count("restarted replica of a sleeping group found its leader");
        }

        if (change.Role == RaftRole.Leader && (_leadership.Role != RaftRole.Leader || _leadership.Term != change.Term))
        {
            _simulation.Oracle.BecameLeader(Group, Core);
            _simulation.Nemesis.LeaderElected(_node);
        }

        if (_leadership.Role == RaftRole.Leader && change.Role != RaftRole.Leader)
        {
            _simulation.Coverage.Count("leader stepped down");
            _proposals.Abandon();
        }

        _leadership = change;
    }

    void AnswerRead(ClientRequest request, ReadCondition? condition = null) =>
        _node.Answer(new ClientReply(request, OperationOutcome.Ok, ((SimMachine)Machine).Get(request.Key), 0) { Condition = condition });

    void CountConflict(LogWrite write)
    {
        if (write.Entries.Count > 0 && write.Entries[0].Index <= _simulation.Oracle.Model(_node.Uid, Group).LastIndex)
            _simulation.Coverage.Count("conflicting tail overwritten");
    }
}
