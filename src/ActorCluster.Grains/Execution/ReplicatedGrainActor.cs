using System.Runtime.ExceptionServices;
using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Proto;
using Proto.Mailbox;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// One activation of a replicated grain. The actor turns messages into calls for its <see cref="CallDispatcher"/>, and begins and ends the
/// activation. After a turn that cannot be committed or confirmed, the next request gets a new activation, built from the applied state.
/// </summary>
/// <remarks>
/// The lock of this object orders all its work, and code that holds it is said to run in the mailbox. Only the mailbox's own thread waits for the
/// lock, so activations cannot deadlock.
/// </remarks>
sealed class ReplicatedGrainActor : IActor, IActivationActor, IGrainActivation
{
    const int LongQueue = 16;

    /// <summary>A larger message is deserialized in the mailbox, so that the calls behind it on its link need not wait.</summary>
    const int MaxInlineBytes = 1024;

    static readonly MessageEnvelope Nothing = new(new object(), null);

    readonly CallDispatcher _calls;
    readonly IRootContext _root;
    readonly PID _self;
    readonly PID _host;
    readonly ActivationMailbox _mailbox;
    Deactivation? _deactivation;

    /// <summary>Why <c>OnActivateAsync</c> failed, until the call that caused the activation has arrived to get that failure.</summary>
    Failure? _unreportedFailure;

    bool _hasBegun;

    /// <summary>Whether a message has thrown an exception, so that the supervisor is about to end the activation.</summary>
    bool _hasThrown;

    ReplicatedGrainActor(
        IContext context, ActivationMailbox mailbox, Activation activation, GrainTurns turns, IGrainLog log, ExecutionServices services, PID host)
    {
        var survivor = activation.Survives ? NewSurvivor(turns.Grain, activation, log, services) : null;
        log = InMemoryLog.For(turns.Grain, survivor?.Log ?? log);
        _calls = new CallDispatcher(activation, turns, log, this, services) { Survivor = survivor };
        _root = context.System.Root;
        _self = context.Self;
        _host = host;
        _mailbox = mailbox;
        Grain.Host = this;
    }

    Activation Activation => _calls.Activation;

    ReplicatedGrain Grain => _calls.Turns.Grain;

    ExecutionServices Services => _calls.Services;

    /// <summary>Gets whether it has timers, streams or background work, which end with it. An open stream has a timer.</summary>
    bool HasOngoingWork => Grain.Timers.HasAny || Grain.Timers.IsKeptLoaded || _calls.Background is { IsRunning: true };

    public static Props PropsOf(Activation activation, GrainTurns turns, IGrainLog log, ExecutionServices services, PID host)
    {
        var mailbox = new ActivationMailbox();
        return Props.Empty
            .WithProducer((_, context) => new ReplicatedGrainActor(context, mailbox, activation, turns, log, services, host))
            .WithMailbox(() => mailbox.Mailbox);
    }

    public Task ReceiveAsync(IContext context)
    {
        lock (this)
        {
            try
            {
                return Handle(context);
            }
            catch
            {
                _hasThrown = true;
                throw;
            }
        }
    }

    public bool TryReceive(object message) => TryInMailbox(message, static (actor, message) => actor.TryHandle(message));

    public bool TryAnswer(object call) => call is CheckedCall { Proof.CallerConfirms: true } && _calls.KeptReplies is not null
        && TryInMailbox(call, static (actor, call) => actor.TryReplyKept((CheckedCall)call, isLocal: true));

    bool TryInMailbox(object message, Func<ReplicatedGrainActor, object, bool> handle)
    {
        // An await in the mailbox would resume in the scheduler of the calling grain.
        if (TaskScheduler.Current != TaskScheduler.Default) return false;

        // No message may overtake another one, or enter in the middle of one that this thread is handling.
        if (!_mailbox.IsIdle || Monitor.IsEntered(this) || !Monitor.TryEnter(this)) return false;

        // An await in the mailbox must not resume in a grain's context.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return !_calls.HasEnded && !_hasThrown && handle(this, message);
        }
        catch (Exception e)
        {
            // Only an exception in the mailbox reaches the supervisor.
            _hasThrown = true;
            Post(new MailboxAction(ExceptionDispatchInfo.Capture(e).Throw));
            return true;
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
            Monitor.Exit(this);
        }
    }

    bool TryHandle(object message)
    {
        if (message is CheckedCall getter && TryReplyKept(getter, isLocal: false)) return true;

        if (message is Batch batch) _calls.Conclude(batch);
        else if (message is CheckedCall call && IsQuickToRead(call.Call)) Receive(call.Call, new ReplyTarget(call.Reply), call);
        else return false;

        EndMessage();
        return true;
    }

    /// <summary>Without a condition, a local call would complete synchronously, so a caller that polls would never yield its thread.</summary>
    bool TryReplyKept(CheckedCall call, bool isLocal)
    {
        if (_calls.KeptReplies is not { } kept || !kept.MayHave(call.Call) || Read(call.Call).Request is not { } request) return false;
        if (kept.Find(request, call.Proof, _calls) is not { } response || (isLocal && response.Condition is null)) return false;

        Activation.Used(Services.NowMs);
        call.Reply?.Receive(response);
        return true;
    }

    /// <summary>The thread may be the reader of a link, which no constructor or converter of the application must hold up.</summary>
    bool IsQuickToRead(GrainCall call) =>
        call is { Message.Length: <= MaxInlineBytes, UsesNumber: false } && Grain.Find(call.MessageType) is { HasScalarArguments: true };

    Task Handle(IContext context)
    {
        switch (context.Message)
        {
            case ForwardedCall { OnlyAttaches: true } retry when _calls.Scheduler.Find(CallKey.Of(retry.Call)) is null:
                break;
            case CheckedCall call:
                Receive(call.Call, ReplyTarget.Of(context), call);
                break;
            case Batch or MailboxAction or Orphaned or Adopted when _calls.HasEnded:
                break;
            case Batch batch:
                _calls.Conclude(batch);
                break;
            case MailboxAction action:
                action.Run();
                break;
            case Started when Activation.HasFailed:
                _calls.HasEnded = true;
                context.Stop(_self);
                break;
            case Started:
                Grain.IsActive = true;
                Activation.Inbox = this;
                // OnActivateAsync must not store a deleted grain again for an event that no longer concerns it.
                if (!TopicSubscriptions.HaveEnded(_calls.Turns) || Grain.Options.IsSingleton) Begin();
                break;
            case Restarting:
                Activation.HasFailed = true;
                End(DeactivationReason.Failed, "it failed");
                return StopAsync();
            case Stopping when !Activation.HasFailed:
                return StopAsync();
            case SystemMessage:
                break;
            case NoCallArrived:
                RejectAfterEnd();
                break;
            case Passivate passivate:
                PassivateIfIdle(passivate);
                break;
            case Orphaned:
                _calls.Survivor?.Orphan();
                break;
            case Adopted leader:
                _calls.Survivor?.Adopt(leader).ForEach(Tick);
                _calls.Continue();
                break;
            case Retire retire when retire == Retire.ToBalance && (HasOngoingWork || !_calls.Scheduler.IsIdle):
            case Retire evacuate when evacuate == Retire.ToEvacuate && (HasOngoingWork || _calls.Scheduler.Interleaved is not null):
                // New calls would have to wait for all calls in progress.
                break;
            case Retire retire:
                _calls.Retire(retire);
                break;
            case Proto.Cluster.GrainRequestMessage request:
                Receive(ProtoClusterCalls.CallOf(request), ReplyTarget.Of(context), null);
                break;
            case IMessage message:
                Receive(message is GrainCall claimed ? CheckedCall.Strip(claimed, context.Headers) : message, ReplyTarget.Of(context), null);
                break;
            default:
                var wrong = Failures.NotExecuted(ErrorCode.InvalidArgument, $"{context.Message?.GetType().Name} is not a protobuf message");
                ReplyTarget.Of(context).Answer(CallResponse.Of(wrong));
                break;
        }

        EndMessage();

        // Proto.Actor keeps an actor's last message until the next one arrives, which for an idle grain takes long.
        context.Apply(new CapturedContext(Nothing, context));
        return Task.CompletedTask;
    }

    public void Post(object message) => _root.Send(_self, message);

    public void StartInBackground(Func<BackgroundWork, Task> work, CapturedObjects? captured)
    {
        if (!_calls.HasEnded) (_calls.Background ??= new BackgroundTasks(_calls)).Start(work, captured);
    }

    public void NoteExpiredWait() => Services.WaitExpired?.Invoke();

    public void End(DeactivationReason why, string reason, Failure? activationFailure = null)
    {
        if (_calls.HasEnded) return;
        Activation.Reason = why;
        var code = activationFailure is null ? ErrorCode.StaleEpoch : ErrorCode.ActivationFailed;
        var failure = Failures.NotExecuted(code, $"{Activation.Address} has ended: {reason}");
        failure.Exception = activationFailure?.Exception;
        failure.AwaitsDeployment = activationFailure?.AwaitsDeployment ?? false;

        // Without this wait, the call would find the activation gone, and each of its retries could meet the same fate until its deadline.
        var awaitsCall = activationFailure is not null && _calls.Scheduler.Calls.All(call => call.IsOwn) && !Grain.Options.IsSingleton;
        _deactivation = new Deactivation(_calls, failure);
        _unreportedFailure = awaitsCall ? failure : null;
        if (awaitsCall) Services.After(Services.Options.ActivationTimeout, () => Post(new NoCallArrived()));
        else Stop(reason);
    }

    void EndMessage()
    {
        _calls.EndMessage();
        CountMemory();
        Activation.HasLongQueue = _calls.Scheduler.Waiting >= LongQueue;
        if (_calls.Scheduler.IsIdle) Activation.AwaitsOverloaded = false;
    }

    /// <summary>Starts the timers of the constructor, and runs <c>OnActivateAsync</c> as the first turn.</summary>
    void Begin()
    {
        _hasBegun = true;
        Grain.Timers.Start(timer => timer.Start(Services.Time, due => _calls.Post(() => Tick(due))));
        var isWorker = Grain.Form == GrainForm.Worker;
        var storesState = _calls.Turns.HasGeneratedState && !isWorker;
        if (Grain.Methods.Activate is null && !storesState) return;

        var timeout = Grain.Methods.Activate?.Timeout ?? Services.Options.ActivationTimeout;
        var request = HandlerDelegates.RequestOf("OnActivateAsync", ct => Grain.RunActivationAsync(storesState, ct));
        var work = new RetriedCall(RetriedWork.OfActivation(Activation, RetriedWork.ActivationHook));
        _calls.Admit(new Invocation(request, default, DeadlineAfter(timeout)) { Timeout = timeout, DiscardsChanges = isWorker, Retried = work });
    }

    Survivor NewSurvivor(ReplicatedGrain grain, Activation activation, IGrainLog log, ExecutionServices services)
    {
        var survivor = new Survivor(grain, activation, new MovableLog(log, activation, services, LookUp), this, services.Time);
        grain.LocateCollections = survivor.Locate;
        if (log is not LocalGrainLog) survivor.ReadThroughLog();
        return survivor;
    }

    void LookUp() => _root.Send(_host, new LeaderMissing(Activation));

    void Receive(IMessage message, ReplyTarget caller, CheckedCall? local)
    {
        if (_calls.Survivor?.Check((local as ForwardedCall)?.AdoptedId) is { } moved)
        {
            caller.Answer(CallResponse.Of(moved));
            return;
        }

        Activation.Used(Services.NowMs);
        if (message is GrainCall envelope && HandleControl(envelope) is { } done)
        {
            caller.Answer(new CallResponse(done, null));
            return;
        }

        if (!_hasBegun && !_calls.HasEnded && !TopicSubscriptions.IsOrphaned(_calls.Turns, message as GrainCall)) Begin();
        if (message is GrainCall { LeadsMessageBatch: true } first && TryAdmitBatch(first, caller)) return;
        var (request, rejection) = _calls.HasEnded ? (null, RejectAfterEnd()) : Read(message);
        if (rejection is not null)
        {
            if (!caller.IsAwaited) Services.FaultLog.FailedUnobserved(Grain.Kind, Grain.Identity, message.Descriptor.FullName, rejection);
            caller.Answer(CallResponse.Of(rejection));
        }
        else if (request is not null)
        {
            if (local is not null && _calls.KeptReplies?.Find(request, local.Proof, _calls) is { } kept) caller.Answer(kept);
            else _calls.Admit(NewCall(request, caller, local));
        }
    }

    bool TryAdmitBatch(GrainCall first, ReplyTarget sender) =>
        !_calls.HasEnded
        && new MessageBatch(_calls).TryAdmit(first, sender, (call, to) => Read(call).Request is { } request ? NewCall(request, to, null) : null);

    (GrainRequest? Request, Failure? Rejection) Read(IMessage message)
    {
        var (request, rejection) = RequestReader.Read(_calls.Turns, message);

        // Reminders and timers bypass filters.
        if (request is null || Grain.Filters.Count == 0 || request.Call?.Tick is not null) return (request, rejection);
        return (FilteredCall.Wrap(request, Grain.Filters), null);
    }

    /// <summary>Executes a request of the runtime itself, or returns null for a call of the application.</summary>
    GrainReply? HandleControl(GrainCall call)
    {
        if (call is { ListsWaiters: true, Chain: [var turn] }) return WaitForGraph.ListWaiters(_calls, turn, call.BlockingAttempt);
        if (call.Session is not null && call.IsCancellation()) new LateCalls(_calls).Cancel(call);
        else if (call.Transaction is { Abort: true } aborted) Services.Transactions.Abort(aborted.Attempt);
        else return null;
        return new GrainReply();
    }

    void Tick(GrainTimer timer)
    {
        if (timer.IsOver) return;
        if (_calls.Survivor is { IsOrphaned: true } orphan)
        {
            orphan.Defer(timer);
            return;
        }

        // A timer could call external systems from a restored copy that an operator only inspects.
        if (Services.AreEffectsHeld(Grain.Identity))
        {
            timer.Postpone();
            return;
        }

        var (request, rejection) = timer.Request(_calls.Turns);
        if (rejection is not null) Services.FaultLog.FailedUnobserved(Grain.Kind, Grain.Identity, "a timer", rejection);
        if (request is not null) _calls.Admit(NewCall(request, default, null, timer));
    }

    Invocation NewCall(GrainRequest request, ReplyTarget caller, CheckedCall? local, GrainTimer? timer = null)
    {
        var isBackground = request.Origin.IsBackground() || !caller.IsAwaited;
        var isWorkerInTransaction = request.Mode == CallMode.JoinsTransaction && Grain.Form == GrainForm.Worker;
        // A tick can seem not to be due because the leader has moved its reminder, which only the stored version shows.
        var checksVersion = _calls.Commits.Log.NeedsConfirmation || request.Call?.Tick is not null;
        return new Invocation(request, caller, DeadlineAfter(Services.CallTimeouts.Of(request.Call)))
        {
            Mode = isWorkerInTransaction ? CallMode.Turn : request.Mode,
            Transaction = isWorkerInTransaction ? Services.Transactions.NewWorkerPart() : null,
            Timeout = request.Handler.Traits.Timeout ?? (isBackground ? BackgroundTimeoutOf(request.Handler) : null),
            NeedsConfirmation = checksVersion && local?.IsConfirmed(_calls.Turns.Version, request.Handler, Grain.Form) != true,
            Proof = local?.Proof ?? default,
            Cancellation = (local as ForwardedCall)?.Cancellation ?? default,
            Timer = timer,
            Retried = IsRetriedByRuntime(request) ? new(WorkOf(request)) : null,
        };
    }

    RetriedWork WorkOf(GrainRequest request) =>
        new(request.Hash | 1, Grain.Kind, Grain.Identity, request.MessageType) { IsDelivery = request.Origin.IsDelivery() };

    TimeSpan BackgroundTimeoutOf(GrainHandler handler) =>
        handler.Traits.IsAtMostOnce && Services.Options.BackgroundTimeout > GrainLimits.LongestAtMostOnce
            ? GrainLimits.LongestAtMostOnce
            : Services.Options.BackgroundTimeout;

    /// <summary>The call of a handler may stem from a delivery. A long poll is always in progress, so it says nothing about a crash.</summary>
    static bool IsRetriedByRuntime(GrainRequest request) =>
        request.Call is { IsFromCluster: true } && !request.Handler.IsLongPoll;

    void CountMemory()
    {
        var bytes = ActivationMemory.OverheadBytes + Grain.Committed.State.Length + (int)Grain.Committed.Reminders.Bytes;
        Services.Memory.Resize(Activation, _calls.HasEnded ? 0 : bytes);
    }

    long DeadlineAfter(TimeSpan time) => Services.NowMs + (long)time.TotalMilliseconds;

    void PassivateIfIdle(Passivate passivate)
    {
        if (Grain.Timers.HasKeepAliveTimer || _calls.Background is { IsRunning: true }) Activation.Used(Services.NowMs);
        else if (_calls.Scheduler.IsIdle && !Grain.Timers.IsKeptLoaded && Services.NowMs - Activation.LastUsedMs >= passivate.IdleMs)
            End(DeactivationReason.Idle, passivate.Reason);
    }

    /// <summary>Returns the failure for a call that arrives after the end.</summary>
    Failure RejectAfterEnd()
    {
        if (_unreportedFailure is not { } failure) return Failures.NotExecuted(ErrorCode.StaleEpoch, $"{Activation.Address} has ended");
        _unreportedFailure = null;
        Stop(failure.Message);
        return failure;
    }

    void Stop(string reason)
    {
        var what = Activation.Reason == DeactivationReason.Idle ? GrainEventKind.Passivated : GrainEventKind.Deactivated;
        _root.Send(_host, new ActivationEnded(Activation, what, reason));
        _root.Stop(_self);
    }

    Task StopAsync()
    {
        Activation.Inbox = null;
        if (_deactivation is null)
        {
            _deactivation = new Deactivation(_calls, Failures.NotExecuted(ErrorCode.StaleEpoch, $"{Activation.Address} has ended: it was stopped"));
            _root.Send(_host, new ActivationEnded(Activation, GrainEventKind.Deactivated, "it stopped"));
        }

        CountMemory();
        return _deactivation.FinishAsync();
    }

    sealed class NoCallArrived : IIgnoreDeadLetterLogging;
}
