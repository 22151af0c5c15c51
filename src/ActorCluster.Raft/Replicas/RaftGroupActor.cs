using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Replicas;
using ActorCluster.Raft.Snapshots;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Mailbox;

namespace ActorCluster.Raft;

/// <summary>
/// The actor of one replica, named raft/{group}. It steps the Raft core with the messages in its mailbox and processes the core's output. The receive
/// behavior follows the core's role, which is the single source of truth.
/// </summary>
/// <remarks>
/// This class only orders the steps. Its components (in Replicas/) hold the state, and each component modifies only its own. The constructor passes
/// each component the others that it reads or notifies, so it shows the dependency graph. No two components depend on each other.
/// </remarks>
sealed class RaftGroupActor : IActor
{
    readonly RaftHost _host;
    readonly RaftNode _core;
    readonly ReplicaGroup _handle;
    readonly ReplicaContext _surroundings;
    readonly NextFlush _flush;
    readonly Proposals _proposals;
    readonly ReadBatches _reads;
    readonly SnapshotWork _snapshots;
    readonly OutgoingSnapshots _sendings;
    readonly ReplicaCheck _check;
    readonly EntryApplier _applying;
    readonly ApplyPace _pace = new();
    readonly HandoverWaiters _handingOver;
    readonly FirstElection _firstElection;
    readonly StatusReport _status;
    readonly ReplicaLock _lock;
    readonly Behavior _behavior = new();

    /// <summary>The pending shutdown request, if this replica was removed from its group.</summary>
    ReleaseReplica? _lettingGo;

    public RaftGroupActor(
        RaftHost host, RaftNode core, IStateMachine stateMachine, ReplicaGroup handle, IMailboxQueue mailbox, ILoggerFactory loggers,
        ulong firstReadId)
    {
        var logger = loggers.CreateLogger<RaftGroupActor>();
        _host = host;
        _core = core;
        _handle = handle;
        _surroundings = new ReplicaContext(host);
        _flush = new NextFlush(_surroundings, mailbox);

        // State that the other components read.
        var divergence = new OwnDivergence(core);
        var growth = new SnapshotGrowth(host.Options, core.Snapshot, core.Group, core.Self, stateMachine as ISizedState);
        var refusals = new Refusals(core, handle);

        // Pending and in-flight work.
        _proposals = new Proposals(host, core, handle, _surroundings, refusals);
        _reads = new ReadBatches(core, stateMachine, handle, divergence, refusals, firstReadId);
        _handingOver = new HandoverWaiters(host.Options, core, _proposals);
        _firstElection = new FirstElection(core);
        _sendings = new OutgoingSnapshots(core, _surroundings);
        _snapshots = new SnapshotWork(host, core, stateMachine, _surroundings, divergence, growth, logger);
        _check = new ReplicaCheck(host, core, handle, stateMachine, _surroundings, divergence, _snapshots, _proposals, _reads, logger);

        // Applying the results and reporting the status.
        _applying = new EntryApplier(
            host.Options, core, stateMachine, growth, _snapshots, _proposals, _check, loggers.CreateLogger(RaftLogging.ApplyCategory));
        _status = new StatusReport(host, core, handle, _surroundings, divergence, growth, _applying, logger);
        _behavior.Become(AsFollower);
        _check.Recover();
        if (core.Suspicion is { IsForgotten: true, TermIsLost: false }) RaftLogging.Rejoining(logger, core.Group);
        else if (core.Suspicion is { } suspicion) RaftLogging.Suspect(logger, core.Group, suspicion);
        handle.Lock = _lock = new ReplicaLock(core, stateMachine, () => !divergence.IsOwn && IsCurrent());
    }

    /// <summary>Gets a value that indicates whether the actor has work that needs ticks even while the core is asleep.</summary>
    bool NeedsTicks => _proposals.HaveOrphans || _handingOver.IsInProgress || _sendings.AreInProgress || _snapshots.IsPaused || _check.IsOpen;

    bool NeedsFlush => !_handle.IsClosed && (_core.HasReady || _reads.AreOpen || _core.IsAsleep != _handle.Status.IsAsleep);

    public Task ReceiveAsync(IContext context)
    {
        lock (_lock.Owner) return HandleAsync(context);
    }

    bool IsCurrent()
    {
        ReadClock();
        return !_handle.IsClosed && _core.AppliedIndex == _core.CommitIndex && !_snapshots.IsRestoring;
    }

    Task HandleAsync(IContext context)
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
            if (NeedsFlush && _flush.WouldBeNext)
            {
                ReadClock(); // reads may have arrived since this turn began
                FlushNow();
            }

            _handle.Support = _core.Support;
            _handle.SetAsleep(_core.IsAsleep, NeedsTicks);
            if (NeedsFlush) _flush.Post();
            return handled;
        }
        catch (Exception e)
        {
            // Do not leave this to the supervisor: an actor restarted without its core would forget its votes and acknowledgments.
            End($"group {_core.Group} failed: {e.Message}");
            _host.Fail(e, $"group {_core.Group}");
            return Task.CompletedTask;
        }
    }

    Task AsLeader(IContext context) => Receive(context.Message, static (actor, proposal) => actor.NoteTaken(actor._proposals.PutIntoLog(proposal)));

    Task AsFollower(IContext context) => Receive(context.Message, static (actor, proposal) => actor._proposals.RefuseForLeader(proposal));

    Task AsCandidate(IContext context) => Receive(context.Message, static (actor, proposal) => actor._proposals.RefuseForElection(proposal));

    /// <summary>
    /// Dispatches a message. The behaviors differ only in how they handle proposals; the core handles all other differences between roles.
    /// </summary>
    Task Receive(object? message, Action<RaftGroupActor, PendingProposal> take)
    {
        switch (message)
        {
            // Messages from other replicas. Snapshots use a separate transport. Entries for which there is no capacity are dropped as if they were
            // lost in transit; the leader resends them.
            case RaftMessage { BodyCase: RaftMessage.BodyOneofCase.InstallSnapshot or RaftMessage.BodyOneofCase.SnapshotChunkResponse }: break;
            case RaftMessage { AppendRequest.Entries.Count: > 0 } append when HasNoRoomFor(append.AppendRequest): break;
            case RaftMessage { BodyCase: RaftMessage.BodyOneofCase.StateHash } hash: _check.Receive(hash); _status.Update(); break;
            case RaftMessage raft: Step(raft); break;

            // The path of every proposal and read.
            case WorkSubmitted: TakeSubmitted(take); break;
            case Flush: FlushNow(); break;
            case WriteDurable durable: _core.Durable(durable.Write); break;

            // Time and peers.
            case TickPassed: Tick(); break;
            case WakeUp: _core.Wake(); break;
            case PeerLost lost: LosePeer(lost.Address); break;
            case PeerSilent silent: _core.PeerLost(silent.Peer); break;

            // Snapshots: local ones, those received from a leader, and those sent to followers.
            case SnapshotWanted: _snapshots.TakeWanted(); break;
            case KeptEntriesUnwanted: _core.ReleaseKeptEntries(); _status.Update(); break;
            case TailLimited limit: _core.LimitTail(limit.Bytes); _status.Update(); break;
            case SnapshotSaved saved: _snapshots.Mark(saved.Meta); break;
            case SnapshotMarked marked: _snapshots.FinishTaking(marked.Meta); _status.Update(); break;
            case SnapshotOffered offered: _snapshots.Judge(offered); break;
            case SnapshotArrived arrived: _snapshots.Receive(arrived); break;
            case SnapshotReceived received: _snapshots.HandToCore(received.Meta); break;
            case SnapshotRead read: FinishRestoring(read); break;
            case SnapshotRefused refused: _snapshots.GiveUp(refused.Reason); break;
            case SnapshotSendEnded ended: _sendings.End(ended); break;

            // The replica consistency check.
            case CheckTurn: _check.TakeTurn(); break;
            case StateHashed hashed: _check.Answer(hashed); _status.Update(); break;
            case ReplicaDiverged diverged: _status.Update(); _surroundings.Publish(diverged); break;
            case EvidenceKept: _snapshots.FinishKeepingEvidence(); break;

            case DescribeLog describe: describe.Answer.TrySetResult(_core.DescribeLog()); break;

            // Leadership and membership.
            case HandoverRequest request: _handingOver.Begin(request); break;
            case StandFirst: _core.StandFirst(); break;
            case ChangePriority change: _core.ChangePriority(change.Priority, change.Yields); break;
            case ChangeMembers change: Change(change); break;
            case NoteLeftOut leftOut: _core.NoteLeftOut(leftOut.Index); _status.Update(); break;

            // Startup and shutdown.
            case Started: _core.StandIfAlone(); _flush.Post(); break;
            case ReleaseReplica request: BeginLettingGo(request); break;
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

        _reads.RunSupported();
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
        ReadClock(); // reads may have arrived since this turn began
        FlushNow();
    }

    /// <summary>
    /// Returns whether an append must be dropped for lack of capacity. A nearly full disk still accepts what a new leader needs: the no-op entry of
    /// its term and configuration entries.
    /// </summary>
    bool HasNoRoomFor(AppendRequest append) =>
        _host.Log.IsFull || _applying.HoldsBackTooMuch
        || (_host.HasNoSpaceFor(_core.Group) && append.Entries.Any(e => e.Kind == EntryKind.Command));

    void Tick()
    {
        _handle.TickTaken();
        _surroundings.PassTick();
        _core.Tick();
        _firstElection.Tick(_handle.GoesFirst);
        _proposals.Tick();
        _sendings.Tick();
        _handingOver.Tick();
        _check.Tick();
    }

    /// <summary>
    /// Updates the core's clock. Leases require that the clock is read after the input has arrived and before the core processes it.
    /// </summary>
    void ReadClock()
    {
        if (!_host.Options.LeaseReads) return;
        _core.Now = _host.ClockMicros;
        _core.SetWallClock(_host.Time.GetUtcNow().UtcTicks / TimeSpan.TicksPerMicrosecond);
    }

    /// <summary>Processes all output accumulated since the last flush as one Ready, which gives one write and one message per follower.</summary>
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
        // There is no way to determine whether the snapshot includes the pending proposals.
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
        if (answer == MembershipChange.Done) _status.Update(); // the caller may read the commit index as soon as it gets the reply
        change.Answer.TrySetResult(answer);
    }

    void BeginLettingGo(ReleaseReplica request)
    {
        if (!_core.IsLeftOut)
        {
            request.Done.TrySetException(new InvalidOperationException($"group {_core.Group} has added this replica again"));
            return;
        }

        _lettingGo = request;
        End(request.Reason);
        FinishLettingGoAtRest();
    }

    /// <summary>
    /// Completes the shutdown request once no snapshot work is in flight. After that, this replica cannot write again or send a completion message to
    /// a replica that replaces it.
    /// </summary>
    void FinishLettingGoAtRest()
    {
        if (_snapshots.IsAtRest) _lettingGo?.Done.TrySetResult(new HardState(_core.Term, _core.Vote, Commit: 0));
    }

    /// <summary>Stops the replica and completes all pending requests with the outcome known so far.</summary>
    void End(string reason)
    {
        _handle.Close(reason);
        // A replica that replaces this one can vote, and would not know of the support.
        _core.WithdrawSupport();
        _proposals.Abandon(ErrorCode.NodeStopping, reason);
        _reads.Refuse(ErrorCode.NodeStopping, reason);
        _sendings.Stop();
        _handingOver.End();
    }

    /// <summary>
    /// Handles messages after the replica has stopped. Rejects requests and waits for background work to finish, because that work reads or writes
    /// files that are about to be deleted.
    /// </summary>
    void ReceiveLate(object? message)
    {
        var stopping = SnapshotAnswers.Of(SnapshotVerdict.Stopping, $"the replica of group {_core.Group} has stopped");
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

    string TextOf(WorkFailed failed) => $"background work of group {_core.Group} failed: {failed.Error.Message}";
}
