using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors.Replicas;
using ActorCluster.Raft.Snapshots;
using Microsoft.Extensions.Logging;
using Proto;

namespace ActorCluster.Raft.Actors;

/// <summary>
/// One replica as an actor, named raft/{group}: steps its core in its mailbox and acts on what the core puts out. The receive
/// behaviour is the role's; the core's role is the only truth, and the behaviour follows it.
/// </summary>
/// <remarks>
/// This class says what happens in which order. Its parts (Replicas/) own the state, and each part alone changes what it owns. The constructor gives
/// each part the others that it reads or tells something, so it shows who depends on whom. No two parts depend on each other.
/// </remarks>
sealed class RaftGroupActor : IActor
{
    readonly RaftHost _host;
    readonly RaftNode _core;
    readonly ReplicaGroup _handle;
    readonly Surroundings _surroundings;
    readonly NextFlush _flush;
    readonly Proposals _proposals;
    readonly ReadBatches _reads;
    readonly SnapshotWork _snapshots;
    readonly SnapshotSendings _sendings;
    readonly ReplicaCheck _check;
    readonly Applying _applying;
    readonly ApplyPace _pace = new();
    readonly HandingOver _handingOver;
    readonly StatusReport _status;
    readonly Behavior _behavior = new();

    /// <summary>The group has left this replica out, and somebody waits for its end.</summary>
    LetGo? _lettingGo;

    public RaftGroupActor(RaftHost host, RaftNode core, IStateMachine stateMachine, ReplicaGroup handle, ILoggerFactory loggers, ulong firstReadId)
    {
        var logger = loggers.CreateLogger<RaftGroupActor>();
        _host = host;
        _core = core;
        _handle = handle;
        _surroundings = new Surroundings(host);
        _flush = new NextFlush(_surroundings);

        // What everybody reads.
        var divergence = new OwnDivergence(core);
        var growth = new SnapshotGrowth(host.Options, core.Snapshot, core.Group, core.Self);
        var refusals = new Refusals(core, handle);

        // What waits or is under way.
        _proposals = new Proposals(host, core, handle, _surroundings, refusals);
        _reads = new ReadBatches(core, stateMachine, handle, divergence, refusals, firstReadId);
        _handingOver = new HandingOver(host.Options, core, _proposals);
        _sendings = new SnapshotSendings(core, _surroundings);
        _snapshots = new SnapshotWork(host, core, stateMachine, _surroundings, divergence, growth, logger);
        _check = new ReplicaCheck(host, core, stateMachine, _surroundings, divergence, _snapshots, _proposals, _reads, logger);

        // What becomes of it.
        _applying = new Applying(
            host.Options, core, stateMachine, growth, _snapshots, _proposals, _check, loggers.CreateLogger(RaftLogging.ApplyCategory));
        _status = new StatusReport(host, core, handle, _surroundings, divergence, growth, _applying, logger);
        _behavior.Become(AsFollower);
        _check.Recover();
        if (core.Suspicion is { } suspicion) RaftLogging.Suspect(logger, core.Group, suspicion);
    }

    /// <summary>Work of this actor goes by its ticks, although the core sleeps.</summary>
    bool NeedsTicks => _proposals.HaveOrphans || _handingOver.IsUnderWay || _sendings.AreUnderWay || _snapshots.IsPaused || _check.IsOpen;

    public Task ReceiveAsync(IContext context)
    {
        if (_handle.IsClosed)
        {
            ReceiveLate(context.Message);
            return Task.CompletedTask;
        }

        try
        {
            _surroundings.Enter(context);
            ReadClock();
            var handled = _behavior.ReceiveAsync(context);
            _handle.SetAsleep(_core.IsAsleep, NeedsTicks);
            if (!_handle.IsClosed && (_core.HasReady || _reads.AreOpen || _core.IsAsleep != _handle.Status.IsAsleep)) _flush.Post();
            return handled;
        }
        catch (Exception e)
        {
            // Not the supervisor's business: an actor restarted without its core would forget what it promised.
            End($"group {_core.Group} failed: {e.Message}");
            _host.Fail(e, $"group {_core.Group}");
            return Task.CompletedTask;
        }
    }

    Task AsLeader(IContext context) => Receive(context.Message, static (actor, proposal) => actor.NoteTaken(actor._proposals.PutIntoLog(proposal)));

    Task AsFollower(IContext context) => Receive(context.Message, static (actor, proposal) => actor._proposals.RefuseForLeader(proposal));

    Task AsCandidate(IContext context) => Receive(context.Message, static (actor, proposal) => actor._proposals.RefuseForElection(proposal));

    /// <summary>Roles differ in what becomes of proposals. Of everything else the core knows the difference.</summary>
    Task Receive(object? message, Action<RaftGroupActor, PendingProposal> take)
    {
        switch (message)
        {
            // From other replicas. Snapshots do not come this way. Entries without room are as good as lost: they come again.
            case RaftMessage { BodyCase: RaftMessage.BodyOneofCase.InstallSnapshot or RaftMessage.BodyOneofCase.SnapshotChunkResponse }: break;
            case RaftMessage { AppendRequest.Entries.Count: > 0 } append when HasNoRoomFor(append.AppendRequest): break;
            case RaftMessage { BodyCase: RaftMessage.BodyOneofCase.StateHash } hash: _check.Receive(hash); _status.Update(); break;
            case RaftMessage raft: Step(raft); break;

            // The way of every proposal and read.
            case WorkSubmitted: TakeSubmitted(take); break;
            case Flush: FlushNow(); break;
            case WriteDurable durable: _core.Durable(durable.Write); break;

            // Time and peers.
            case TickPassed: Tick(); break;
            case WakeUp: _core.Wake(); break;
            case PeerLost lost: LosePeer(lost.Address); break;
            case PeerSilent silent: _core.PeerLost(silent.Peer); break;

            // Snapshots of the own state, those that a leader sends here, and those that go to followers.
            case SnapshotWanted: _snapshots.TakeWanted(); break;
            case SnapshotSaved saved: _snapshots.Mark(saved.Meta); break;
            case SnapshotMarked marked: _snapshots.FinishTaking(marked.Meta); _status.Update(); break;
            case SnapshotOffered offered: _snapshots.Judge(offered); break;
            case SnapshotArrived arrived: _snapshots.Receive(arrived); break;
            case SnapshotReceived received: _snapshots.HandToCore(received.Meta); break;
            case SnapshotRead read: FinishRestoring(read); break;
            case SnapshotRefused refused: _snapshots.GiveUp(refused.Reason); break;
            case SnapshotSendEnded ended: _sendings.End(ended); break;

            // The check of the replicas' states.
            case StateHashed hashed: _check.Answer(hashed); _status.Update(); break;
            case EvidenceKept: _snapshots.FinishKeepingEvidence(); break;

            case DescribeLog describe: describe.Answer.TrySetResult(_core.DescribeLog()); break;

            // Who leads, and who belongs to the group.
            case HandOver request: _handingOver.Begin(request); break;
            case StandFirst: _core.StandFirst(); break;
            case HandLeadershipTo transfer: _core.TransferIfCaughtUp(transfer.Voter); break;
            case ChangePriority change: _core.ChangePriority(change.Priority); break;
            case ChangeMembers change: Change(change); break;
            case NoteLeftOut leftOut: _core.NoteLeftOut(leftOut.Index); _status.Update(); break;

            // The beginning and the end.
            case Started: _flush.Post(); break;
            case LetGo request: BeginLettingGo(request); break;
            case WorkFailed failed: throw new IOException(TextOf(failed), failed.Error);
            case HostFailed failed: End(failed.Reason); break;
            case Stopping: End("the node is stopping"); break;
        }

        return Task.CompletedTask;
    }

    void TakeSubmitted(Action<RaftGroupActor, PendingProposal> take)
    {
        _handle.BeginTaking();
        while (_handle.TryTake(out var pending))
        {
            if (pending is PendingRead read) _reads.Add(read);
            else take(this, (PendingProposal)pending!);
        }
    }

    void Step(RaftMessage message)
    {
        _core.Step(message);
        if (message.AppendRequest is not { Entries.Count: > 0 } append) return;
        var bytes = 0;
        foreach (var entry in append.Entries) bytes += entry.Payload.Length;
        NoteTaken(bytes);
    }

    void NoteTaken(int bytes)
    {
        _flush.Add(bytes);
        if (!_flush.IsOverdue) return;
        ReadClock(); // reads may have come since this turn began
        FlushNow();
    }

    /// <summary>Where the disk is full what a new leader needs still goes in: the entry that opens its term, and configurations.</summary>
    bool HasNoRoomFor(AppendRequest append) =>
        _host.Log.IsFull || _applying.HoldsBackTooMuch || (_host.Log.IsNearlyOutOfSpace && append.Entries.Any(e => e.Kind == EntryKind.Command));

    void Tick()
    {
        _handle.TickTaken();
        _surroundings.PassTick();
        _core.Tick();
        _proposals.Tick();
        _sendings.Tick();
        _handingOver.Tick();
        _check.Tick();
    }

    /// <summary>After what the core is stepped with arrived, before anything is made of it: what leases depend on.</summary>
    void ReadClock()
    {
        if (_host.Options.LeaseReads) _core.Now = _host.ClockMicros;
    }

    /// <summary>Everything that came in since the first output arose goes out in one Ready: one write, one message per follower.</summary>
    void FlushNow()
    {
        _flush.Begin();
        _reads.Begin();
        if (!_core.HasReady)
        {
            if (_core.IsAsleep != _handle.Status.IsAsleep) _status.Update();
            return;
        }

        var ready = _core.TakeReady(_pace.Entries);
        foreach (var message in ready.Messages) _host.Links.Send(message);
        if (ready.Write is { } write) _surroundings.Submit(write.Log, new WriteDurable(write));
        Install(ready.SnapshotToInstall);
        Apply(ready.Committed);
        foreach (var read in ready.Reads) _reads.Finish(read);
        foreach (var snapshot in ready.SnapshotsToSend) _sendings.Begin(snapshot);
        _reads.Run();
        if (ready.LeadershipChange is not null) NoteLeadership();
        _status.Update();
        _snapshots.TakeIfDue();
        _handingOver.EndIfDone();
    }

    void Apply(IReadOnlyList<Entry> committed)
    {
        if (committed.Count == 0) return;
        var began = _host.Time.GetTimestamp();
        _applying.Take(committed);
        _pace.Applied(committed.Count, _host.Time.GetElapsedTime(began));
        if (committed[^1].Index < _core.CommitIndex) _flush.PostBehindOthers();
    }

    void Install(SnapshotMeta? snapshot)
    {
        // Whether the proposals are in the snapshot cannot be told.
        if (snapshot is not null) _proposals.Abandon(ErrorCode.NotLeader, "leadership was lost before the proposal was known to be committed");
        _snapshots.Install(snapshot);
    }

    void FinishRestoring(SnapshotRead read)
    {
        _snapshots.FinishRestoring(read);
        _applying.GoOn();
        _reads.Run();
        _status.Update();
        _snapshots.TakeIfDue();
        _handingOver.EndIfDone();
    }

    void NoteLeadership()
    {
        _behavior.Become(_core.Role switch
        {
            RaftRole.Leader => AsLeader,
            RaftRole.PreCandidate or RaftRole.Candidate => AsCandidate,
            _ => AsFollower,
        });
        _status.LogLeadership();
        if (_core.Role == RaftRole.Leader) return;
        _sendings.Stop();
        _proposals.Orphan();
    }

    void LosePeer(string address)
    {
        if (!_core.Leader.IsNone && _host.Directory.AddressOf(_core.Leader) == address) _core.LeaderLost(_core.Leader);
    }

    void Change(ChangeMembers change)
    {
        _handle.Answered(change.Answer);
        var answer = _core.ChangeMembers(change.Voters, change.Learners, change.Plan);
        if (answer == MembershipChange.Done) _status.Update(); // whoever hears of it may look how far the log is committed
        change.Answer.TrySetResult(answer);
    }

    void BeginLettingGo(LetGo request)
    {
        if (!_core.IsLeftOut)
        {
            request.Done.TrySetException(new InvalidOperationException($"group {_core.Group} has asked this replica back"));
            return;
        }

        _lettingGo = request;
        End(request.Reason);
        FinishLettingGoAtRest();
    }

    /// <summary>
    /// No snapshot is under way any more: nothing of this replica will write again, nor report to another that is started in its place.
    /// </summary>
    void FinishLettingGoAtRest()
    {
        if (_snapshots.IsAtRest) _lettingGo?.Done.TrySetResult(new HardState(_core.Term, _core.Vote, Commit: 0));
    }

    /// <summary>The replica does nothing more; whoever waits is told what is known.</summary>
    void End(string reason)
    {
        _handle.Close(reason);
        _proposals.Abandon(ErrorCode.NodeStopping, reason);
        _reads.Refuse(ErrorCode.NodeStopping, reason);
        _sendings.Stop();
        _handingOver.End();
    }

    /// <summary>
    /// After the end: whoever asks is refused, and what is under way beside the actor is waited for, because it reads or writes what is to go.
    /// </summary>
    void ReceiveLate(object? message)
    {
        var stopping = SnapshotAnswers.Of(SnapshotVerdict.Stopping, $"the replica of group {_core.Group} has ended");
        switch (message)
        {
            case SnapshotOffered offered: offered.Answer.TrySetResult(stopping); break;
            case SnapshotArrived arrived: arrived.Answer.TrySetResult(stopping); break;
            case SnapshotSaved or SnapshotMarked or SnapshotReceived or SnapshotRefused or SnapshotRead or EvidenceKept:
                _snapshots.EndLate(stopping);
                FinishLettingGoAtRest();
                break;
            case DescribeLog describe: describe.Answer.TrySetResult(null); break;
            case WorkFailed failed when _lettingGo is not null:
                _host.Fail(new IOException(TextOf(failed), failed.Error), $"group {_core.Group}");
                break;
        }
    }

    string TextOf(WorkFailed failed) => $"work of group {_core.Group} failed: {failed.Error.Message}";
}
