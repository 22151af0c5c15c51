using ActorCluster.Grains.Reentrancy;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

// How the actor drives reentrant calls and the search for deadlocks.
sealed partial class ReplicatedGrainActor
{
    /// <summary>Null unless a reentrant call is in progress.</summary>
    ReentrantCalls? _reentrant;

    /// <summary>Whether a <see cref="DeadlockCheck"/> is scheduled.</summary>
    bool _watchesForDeadlock;

    public bool HasReadySegments => _reentrant is { HasReadySegments: true };

    DeadlockDetector Deadlocks => new(_order, _reentrant, shared);

    void Interleave(IContext context, GrainTurnCall call)
    {
        if (WhyNotInterleave(call) is { } failure)
        {
            Reject(call, failure);
            return;
        }

        var (root, self) = (context.System.Root, context.Self);
        _reentrant ??= new(_order, turns, Commits, _context, shared, () => root.Send(self, ReentrantCalls.Ready.Instance), Reply);
        shared.State.Handovers.Enter(call, activation.Partition);
        _reentrant.Add(call, NewTurn(context, call, null), subject => NewExecution(context, subject));
    }

    Failure? WhyNotInterleave(GrainTurnCall call)
    {
        if (shared.State.Members.Capability is < Capabilities.Reentrancy and var level)
            return Failures.NotExecuted(
                ErrorCode.Refused,
                $"{call.Handler.Key} is reentrant, which needs capability level {Capabilities.Reentrancy}; "
                    + $"the cluster has level {level} until all members are upgraded");
        if (_reentrant is { IsFull: true })
            return Failures.NotExecuted(
                ErrorCode.Overloaded,
                $"{activation.Address} has reached its limit of {_order.Capacity} reentrant calls or {GrainLimits.ReentrantBytes} bytes of their "
                    + "arguments; retry later or raise MaxWaiting");
        // A call from another turn is not deferred, because the transfer may be waiting for that turn.
        if (call.Request.Call is { Session: not null, Chain.Count: 0 } && shared.State.Handovers.IsClosed(activation.Partition, shared.Time))
            return TurnRunner.NotStarted(turns, "its partition is getting another leader");
        // A grain that moves lets its calls finish, and one of them may be waiting for this one.
        return _isMoving && !_order.IsInChainOf(call) ? TurnRunner.NotStarted(turns, "it is moving to another node") : null;
    }

    /// <summary>Starts the segments that are ready, unless another writing turn is running.</summary>
    void BeginSegments(IContext context)
    {
        if (_reentrant is null || _order.Writer is not null) return;
        if (_reentrant.TryClose()) _reentrant = null;
        else if (_reentrant.TryBegin() is { } batch) NewExecution(context, batch).FinishAfter(_reentrant.ExecuteAsync(batch));
    }

    /// <summary>Handles the report about a batch of segments, or about the session of a reentrant call.</summary>
    void ConcludeReentrant(IContext context, TurnExecution reported)
    {
        if (reported.Subject is ReentrantCall call)
        {
            _reentrant?.Start(call, reported.Report);
            if (_order.Writer is null) Continue(context);
            return;
        }

        var outcome = _reentrant!.Conclude(reported.Report);
        if (((SegmentBatch)reported.Subject).Calls.Any(ran => !ran.Call.IsOwn)) activation.Used(shared.NowMs);
        if (outcome.Ends is { } reason) End(context, outcome.Why, reason);
        Continue(context, segmentsFirst: false);
    }

    /// <summary>Fails an overdue call that is suspended. It blocks nothing, so the activation continues.</summary>
    bool TryInterruptOverdue(IContext context, GrainTurnCall call)
    {
        if (call.Turn is not { RunsInSegments: true } || _reentrant?.Running == call) return false;
        var why = $"it still awaited {shared.Options.HandlerGrace.TotalSeconds:0.#} s after the caller's deadline";
        var failure = ReentrancyRules.Interrupted(turns.Grain, call.Request.MessageType, why);
        shared.FaultLog.Stopped(activation.Kind, activation.Identity, call.Request.MessageType, failure);
        _reentrant?.Interrupt(call, failure);
        if (_order.Writer is null) Continue(context);
        return true;
    }

    /// <summary>One timer serves all calls that wait, and a search starts only if one turn lasts from one check to the next.</summary>
    void WatchForDeadlock(IContext context)
    {
        if (_watchesForDeadlock || shared.State.Members.Capability < Capabilities.Reentrancy) return;
        _watchesForDeadlock = true;
        ScheduleCheck(context.System.Root, context.Self, new DeadlockCheck(_order.Writer?.Turn?.Number));
    }

    void ScheduleCheck(IRootContext root, PID self, DeadlockCheck check) => After(DeadlockDetector.Interval, () => root.Send(self, check));

    void CheckForDeadlock(IContext context, DeadlockCheck check)
    {
        var writer = _order.Writer?.Turn is { IsRunning: true } turn && turn.Number == check.Writer ? turn : null;
        if (writer is not null && check.Victim is var (victim, failure))
        {
            shared.FaultLog.Stopped(activation.Kind, activation.Identity, victim.Request.MessageType, failure);
            if (_order.Remove(victim)) Reject(victim, failure);
            else _reentrant?.Interrupt(victim, failure);
        }

        if (!Deadlocks.Blocked().Any()) _watchesForDeadlock = false;
        else if (writer is null || !Deadlocks.IsSearchDue)
            ScheduleCheck(context.System.Root, context.Self, new DeadlockCheck(_order.Writer?.Turn?.Number));
        else _ = SearchAsync(context.System.Root, context.Self, writer);
    }

    async Task SearchAsync(IRootContext root, PID self, Turn writer)
    {
        var next = await Deadlocks.SearchAsync(writer).ConfigureAwait(false);
        if (next.Victim is null) ScheduleCheck(root, self, next);
        else root.Send(self, next);
    }
}
