using ActorCluster.Calls;
using ActorCluster.Grains.Deployments;
using ActorCluster.Grains.InMemory;
using ActorCluster.Grains.Reentrancy;
using ActorCluster.Grains.Transactions;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Proto;
using Proto.Mailbox;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// One activation of a replicated grain. The actor accepts messages, lets <see cref="TurnOrder"/> decide which may run, and replies when
/// <see cref="GrainCommits"/> has committed or confirmed a turn.
/// Invariant: the mailbox waits neither for application code nor for the log. So retries join their originals, and limits, deadlines and
/// cancellations apply, however slow a handler or a commit is.
/// A turn that cannot be committed or confirmed ends the activation, and the next request gets a new one, built from the applied state.
/// </summary>
sealed partial class ReplicatedGrainActor(Activation activation, GrainTurns turns, IGrainLog log, GrainHost.Shared shared, PID host)
    : IActor, IHeldActivation
{
    static readonly MailboxProducer SmallMailbox = static () => new DefaultMailbox(new SmallQueue(), new SmallQueue());

    static readonly MessageEnvelope Nothing = new(new object(), null);

    readonly TurnOrder _order = new(
        activation.Kind, activation.Identity, activation.Epoch, MaxWaiting(shared, activation), shared.Kinds.OptionsOf(activation.Kind).WhenFull);

    readonly ActivationContext _context = new(activation, shared);
    readonly IncomingFilters? _filters = shared.Kinds.FiltersOf(activation.Kind);

    /// <summary>Reads whose confirmation saw a version that the writing turn may be about to report as its own.</summary>
    List<GrainTurnCall>? _unconfirmed;

    /// <summary>Null until several calls have had to wait.</summary>
    GroupCommit? _groupCommit;

    /// <summary>Null unless a transaction holds the grain or waits for it.</summary>
    ActivationHolds? _holds;

    bool _ended;

    /// <summary>Whether the activation ends after the writing turn that is running.</summary>
    bool _isMoving;

    GrainCommits Commits => new(activation, turns, log, shared);

    /// <summary>Ends the activation if it is still idle by then.</summary>
    internal sealed record Passivate(long IdleMs, string Reason);

    sealed record Late(GrainTurnCall Call, Lateness Lateness);

    /// <summary>Checks whether a work item that kept a call from starting still runs.</summary>
    sealed record StuckCheck(long Item);

    public static Props PropsOf(Activation activation, GrainTurns turns, IGrainLog log, GrainHost.Shared shared, PID host) =>
        Props.Empty.WithProducer((_, _) => new ReplicatedGrainActor(activation, turns, InMemoryLog.For(turns.Grain, log), shared, host))
            .WithMailbox(SmallMailbox);

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case CheckedCall call:
                Take(context, call.Call, isConfirmed: call.ConfirmedVersion <= turns.Version);
                break;
            case TurnExecution when _ended:
                break;
            case TurnExecution reported:
                ReleaseMessage(context);
                if (reported.Subject is GrainBatch batch) Conclude(context, batch);
                else if (reported.Subject is GrainTurnCall executed) Conclude(context, executed);
                else ConcludeReentrant(context, reported);
                break;
            case ReentrantCalls.Ready:
                BeginSegments(context);
                break;
            case DeadlockCheck deadlock:
                ReleaseMessage(context);
                CheckForDeadlock(context, deadlock);
                break;
            case Started when activation.HasFailed:
                _ended = true;
                context.Stop(context.Self);
                break;
            case Started:
                StartLife(context);
                break;
            case Restarting:
                activation.HasFailed = true;
                End(context, DeactivationReason.Failed, "it failed");
                return EndLifeAsync(context);
            case Stopping when !activation.HasFailed:
                return EndLifeAsync(context);
            case SystemMessage:
                break;
            case ActivationHolds.Changed changed:
                ReleaseMessage(context);
                if (changed.Returned is { } returned) _holds?.Reply(returned);
                _holds?.Advance(context);
                if (_holds is { IsIdle: true }) _holds = null;
                break;
            case Late late:
                OnLate(context, late.Call, late.Lateness);
                break;
            case StuckCheck check:
                // A handler that runs has a deadline of its own.
                if (_context.RunningItem == check.Item && !_order.InTurn.Any(call => ((GrainTurnCall)call).Phase == CallPhase.Running))
                    EndStuck(context, null);
                break;
            case NoCallArrived:
                RejectAfterEnd(context);
                break;
            case Passivate passivate:
                if (turns.Grain.Timers.HasKeepAliveTimer) activation.Used(shared.NowMs);
                else if (_order.IsIdle && _reentrant is null && shared.NowMs - activation.LastUsedMs >= passivate.IdleMs)
                    End(context, DeactivationReason.Idle, passivate.Reason);
                break;
            case MoveGrain:
                _isMoving = true;
                if (_order is { Writer: null, MayBeCommitting: false }) Continue(context);
                break;
            case GrainTimer timer:
                Tick(context, timer);
                break;
            case IMessage message:
                Take(context, message is GrainCall claimed ? CheckedCall.Strip(claimed, context.Headers) : message);
                break;
            default:
                var wrong = Failures.NotExecuted(ErrorCode.InvalidArgument, $"{context.Message?.GetType().Name} is not a protobuf message");
                ReplyTarget.Of(context).Answer(CallResponse.Of(wrong));
                break;
        }

        return Task.CompletedTask;
    }

    void IHeldActivation.Admit(IContext context, GrainTurnCall call, ReplyTarget asker) => Admit(context, call, asker);

    void IHeldActivation.Join(IContext context, GrainTurnCall call, GrainTurnCall turn, TransactionScope scope)
    {
        _order.Begin(call, NewTurn(context, call, turn), turn);
        call.Turn!.Requests.Transaction = scope;
        TurnRunner.Post(_context, turns, call);
    }

    void IHeldActivation.Continue(IContext context, TurnOutcome outcome)
    {
        if (outcome.Ends is { } reason) End(context, outcome.Why, reason);
        Continue(context);
    }

    ActivationHolds NewHolds(IRootContext root, PID self) => new(this, _order, turns, Commits, _context, shared, message => root.Send(self, message));

    static int MaxWaiting(GrainHost.Shared shared, Activation activation) =>
        shared.Kinds.OptionsOf(activation.Kind).MaxWaiting ?? shared.Options.MaxWaiting;

    /// <summary>Proto.Actor keeps an actor's last message until the next one arrives, which for an idle grain takes long.</summary>
    static void ReleaseMessage(IContext context) => context.Apply(new CapturedContext(Nothing, context));

    void Take(IContext context, IMessage message, bool isConfirmed = false)
    {
        var (asker, nowMs) = (ReplyTarget.Of(context), shared.NowMs);
        activation.Used(nowMs);
        ReleaseMessage(context);
        if (message is GrainCall { Session: not null } cancellation && cancellation.IsCancellation())
        {
            Cancel(cancellation);
            asker.Answer(new CallResponse(new GrainReply(), null));
            return;
        }

        if (message is GrainCall { ListsWaiters: true, Chain: [var waitedFor] })
        {
            asker.Answer(new CallResponse(Deadlocks.ListWaiters(waitedFor), null));
            return;
        }

        if (message is GrainCall { Transaction: { Abort: true } aborted })
        {
            shared.Transactions!.Attempts.Abort(aborted.Attempt);
            asker.Answer(new CallResponse(new GrainReply(), null));
            return;
        }

        var (request, rejection) = _ended ? (null, RejectAfterEnd(context)) : turns.Read(message);
        if (request is null)
        {
            if (!asker.IsAwaited) shared.FaultLog.FailedUnobserved(activation.Kind, activation.Identity, message.Descriptor.FullName, rejection!);
            asker.Answer(CallResponse.Of(rejection!));
            return;
        }

        var interleaves = ReentrancyRules.Interleaves(turns.Grain, request, turns.Find(request)!);
        if (_filters is not null && request.Call?.Tick is null) request = _filters.Around(request, turns.Find(request)!);
        var call = new GrainTurnCall(request, turns.Find(request)!, asker, nowMs, shared.CallTimeouts.Of(request.Call));
        call.Interleaves = interleaves;
        if ((log as InMemoryLog)?.Accept(call, isConfirmed) is { } known) asker.Answer(known);
        else Admit(context, call, asker);
    }

    void Tick(IContext context, GrainTimer timer)
    {
        if (_ended || timer.IsOver) return;
        var (request, rejection) = turns.Read(timer.Message);
        if (request is null)
        {
            shared.FaultLog.FailedUnobserved(activation.Kind, activation.Identity, "a timer", rejection!);
            return;
        }

        var call = new GrainTurnCall(request, turns.Find(request)!, null, shared.NowMs, shared.Options.RequestTimeout) { Answered = timer.Again };
        call.Interleaves = ReentrancyRules.Interleaves(turns.Grain, request, call.Handler);
        Admit(context, call, default);
    }

    void Admit(IContext context, GrainTurnCall call, ReplyTarget asker)
    {
        if (call.Request.Call?.Transaction is not null)
        {
            if (_reentrant?.WhyNotHold(call.Request.Call) is { } ownBlock) Reject(call, ownBlock);
            else (_holds ??= NewHolds(context.System.Root, context.Self)).Take(context, call, asker);
            return;
        }

        if (_holds?.TryDefer(call, asker) == true) return;
        while (_order.OldestWhenFull is GrainTurnCall oldest && oldest.HasExpired(shared.NowMs) && _order.Remove(oldest)) Expire(oldest);
        var admission = _order.Admit(call, out var other);
        if (admission is Admission.Wait or Admission.Displace or Admission.Interleave && call.Request.Call is { Chain.Count: > 0 })
            WatchForDeadlock(context);
        switch (admission)
        {
            case Admission.Start or Admission.Read:
                Begin(context, call);
                break;
            case Admission.Interleave:
                Interleave(context, call);
                break;
            case Admission.Join:
                Join(context, call, (GrainTurnCall)other!);
                break;
            case Admission.Repeat:
                ((GrainTurnCall)other!).Repeat(asker, call);
                break;
            case Admission.TurnEnded:
                Reject(call, turns.Ended());
                break;
            case Admission.Displace:
                // Not as Overloaded: clients would retry it, and displace a newer one.
                Reject(
                    (GrainTurnCall)other!,
                    Failures.NotExecuted(
                        ErrorCode.Refused,
                        $"the queue of {activation.Address} was full, so this message was dropped for a newer one"));
                break;
            case Admission.Full:
                var full = $"the queue of {activation.Address} is full ({MaxWaiting(shared, activation)} messages); retry later or raise MaxWaiting";
                Reject(call, Failures.NotExecuted(ErrorCode.Overloaded, full));
                break;
        }
    }

    void Cancel(GrainCall cancellation)
    {
        var key = new CallKey(cancellation.Session.SessionId, cancellation.Session.Sequence, null, cancellation.Session.Principal);
        if (_order.Find(key) is not GrainTurnCall call || (cancellation.OnlyReads && !call.Handler.IsReadOnly)) return;
        var dropped = TurnRunner.NotStarted(turns, "its caller canceled it");
        if (_order.Remove(call)) Reject(call, dropped);
        else if (!call.TryDrop(dropped)) call.Deadline!.Cancel();
    }

    void Expire(GrainTurnCall call) =>
        Reject(call, Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"{activation.Address} was busy until the deadline"));

    void Reject(GrainTurnCall call, Failure failure)
    {
        if (!call.IsAwaited) shared.FaultLog.FailedUnobserved(activation.Kind, activation.Identity, call.Request.MessageType, failure);
        call.Answer(CallResponse.Of(failure));
    }

    /// <summary>Starts a turn.</summary>
    void Begin(IContext context, GrainTurnCall call)
    {
        if (call == _holds?.Turn)
        {
            _holds.Grant(context);
            return;
        }

        _order.Begin(call, NewTurn(context, call, null));
        call.Execution = NewExecution(context, call);
        Commits.Start(_context, call);
    }

    /// <summary>Starts the waiting calls as a batch, if they qualify.</summary>
    bool TryBeginBatch(IContext context)
    {
        if (_order.Waiting < 2 || log is not LocalGrainLog || !shared.Kinds.OptionsOf(activation.Kind).GroupCommit) return false;
        if ((_groupCommit ??= new GroupCommit(activation, turns, _order, shared)).TryBegin() is not { } batch) return false;
        foreach (var call in batch.Calls) call.Begin(NewTurn(context, call, null), null);
        batch.Execution = NewExecution(context, batch);
        batch.Execution.FinishAfter(Commits.ExecuteAsync(_context, batch));
        return true;
    }

    /// <remarks><c>ReenterAfter</c> needs a task, and would leave a cancellation source in the context of every idle activation.</remarks>
    TurnExecution NewExecution(IContext context, object subject)
    {
        var execution = new TurnExecution(subject, Commits, context.System.Root, context.Self);
        shared.Awaiting?.Invoke(execution.WaitAsync());
        return execution;
    }

    /// <summary>Starts a call for which a running turn waits, as a part of that turn.</summary>
    void Join(IContext context, GrainTurnCall call, GrainTurnCall outermost)
    {
        _order.Begin(call, NewTurn(context, call, outermost), outermost);
        TurnRunner.Post(_context, turns, call);
        context.ReenterAfter(call.WaitForResultAsync(), async ended =>
        {
            var result = await ended;
            LogError(call, result);
            call.Answer(CallResponse.Of(result));
        });
    }

    Turn NewTurn(IContext context, GrainTurnCall call, GrainTurnCall? outermost)
    {
        var (root, self) = (context.System.Root, context.Self);
        var deadline = call.StartDeadline(shared, lateness =>
        {
            if (call.Phase is CallPhase.Queued or CallPhase.Running) root.Send(self, new Late(call, lateness));
        });
        var turn = turns.Begin(call.Request, shared.Time.GetUtcNow(), deadline.Signal, outermost?.Turn);
        turn.Expired = deadline.Expired;
        if (_reentrant is not null && !turn.Work.IsReadOnly) turn.Work.Pinned = _reentrant.State;
        call.Seen = turns.Version;
        call.Trace ??= GrainTracing.Turn(activation.Kind, activation.Identity, call.Request.MessageType, call.Request.Call);
        return turn;
    }

    /// <summary>Replies to a call whose report is complete, and starts the calls that waited for it.</summary>
    void Conclude(IContext context, GrainTurnCall call)
    {
        var report = call.Execution!.Report;
        if (call.Handler.IsReadOnly && report.GrainVersionRead?.Version > turns.Version && _order.MayBeCommitting)
        {
            (_unconfirmed ??= []).Add(call);
            return;
        }

        if (!call.IsOwn) activation.Used(shared.NowMs);
        _order.End(call);
        var outcome = Reply(call, report);
        if (call.IsExclusive && report.Turn?.Failure is { } cause) End(context, DeactivationReason.Failed, cause.Message, cause);
        // A read that could not be confirmed in time says nothing about the other turns.
        else if (outcome.Ends is { } reason && (!call.Handler.IsReadOnly || outcome.Answer.Reply.Failure?.Code == ErrorCode.StaleEpoch))
            End(context, outcome.Why, reason);
        if (!call.Handler.IsReadOnly) Continue(context);
    }

    /// <summary>Replies to the calls of a batch whose report is complete, and starts the calls that waited for it.</summary>
    void Conclude(IContext context, GrainBatch batch)
    {
        var outcome = Commits.Conclude(batch);
        activation.Used(shared.NowMs);
        foreach (var (call, result) in _groupCommit!.End(outcome.Answer.Reply.Failure)) Reply(call, CallResponse.Of(result), result);
        if (outcome.Ends is { } reason) End(context, outcome.Why, reason);
        Continue(context);
    }

    /// <summary>Concludes the reads that waited for the writing turn, and starts the next one. Segments and queued calls alternate.</summary>
    void Continue(IContext context, bool segmentsFirst = true)
    {
        var reads = _unconfirmed;
        _unconfirmed = null;
        for (var i = 0; i < reads?.Count && !_ended; i++) Conclude(context, reads[i]);
        if (_isMoving && _reentrant is not { Calls.Count: > 0 }) End(context, DeactivationReason.Moved, MoveGrain.Reason);
        if (segmentsFirst) BeginSegments(context);
        while (!TryBeginBatch(context) && _order.Next() is GrainTurnCall next)
        {
            if (next.HasExpired(shared.NowMs)) Expire(next);
            else Begin(context, next);
        }

        BeginSegments(context);
    }

    TurnOutcome Reply(GrainTurnCall call, TurnReport report)
    {
        var outcome = Commits.Conclude(report, call.Seen);
        // A retry of a committed call runs on a later state. The stored reply replaces the result of that run.
        Reply(call, outcome.Answer, report.GrainVersionRead?.Stored is null ? report.Turn : null);
        return outcome;
    }

    void Reply(GrainTurnCall call, CallResponse answer, TurnResult? turn)
    {
        if (!LogError(call, turn) && !call.IsAwaited && answer.Reply.Failure is { } failure)
            shared.FaultLog.FailedUnobserved(activation.Kind, activation.Identity, call.Request.MessageType, failure);
        // Timers and plain messages do not pass through GrainService, which counts all other calls.
        if ((call.IsOwn || call.Request.Call is null) && !call.IsExclusive)
            shared.Statistics.Of(activation.Kind).RecordUntimed(call.Request.MessageType, answer.Reply.Failure);
        call.Answer(answer);
    }

    bool LogError(GrainTurnCall call, TurnResult? result)
    {
        if (result?.Error is not { } error) return false;
        shared.FaultLog.Threw(activation.Kind, activation.Identity, call.Request.MessageType, error, call.Trace, result.Failure?.Exception);
        return true;
    }

    void OnLate(IContext context, GrainTurnCall call, Lateness lateness)
    {
        if (_ended) return;
        if (lateness == Lateness.Overdue && call.Phase == CallPhase.Running)
        {
            if (!TryInterruptOverdue(context, call)) EndStuck(context, call);
        }
        else if (call.TryDrop(TurnRunner.NotStarted(turns, "it was busy until the deadline")) && _context.RunningItem is > 0 and var item)
        {
            var (root, self) = (context.System.Root, context.Self);
            After(shared.Options.HandlerGrace, () => root.Send(self, new StuckCheck(item)));
        }
    }

    void After(TimeSpan delay, Action action) => _ = Task.Delay(delay, shared.Time)
        .ContinueWith(_ => action(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
}
