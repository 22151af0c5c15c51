using ActorCluster.Protocol;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

// How an activation begins and ends.
sealed partial class ReplicatedGrainActor
{
    /// <summary>The call or batch whose log entry was in flight when the activation ended. Only its report says whether it took effect.</summary>
    object? _lastCommit;

    /// <summary>The handlers that still ran when the activation ended.</summary>
    List<Task>? _outliving;

    /// <summary>Why <c>OnActivateAsync</c> failed, until the call that caused the activation has arrived to get that failure.</summary>
    Failure? _unreportedFailure;

    /// <summary>Ends the wait for that call.</summary>
    sealed class NoCallArrived;

    void StartLife(IContext context)
    {
        var (root, self) = (context.System.Root, context.Self);
        turns.Grain.IsActive = true;
        turns.Grain.Timers.Start(timer => timer.Start(shared.Time, tick => root.Send(self, tick)));
        if (turns.Grain.ActivateHook is not { } hook) return;
        var request = HookRequest("OnActivateAsync", hook);
        Begin(context, new GrainTurnCall(request, request.Handler!, null, shared.NowMs, shared.Options.ActivationTimeout) { IsExclusive = true });
    }

    async Task EndLifeAsync(IContext context)
    {
        if (!_ended)
        {
            AbortCalls(Failures.NotExecuted(ErrorCode.StaleEpoch, $"{activation.Address} has ended: it was stopped"));
            context.Send(host, new GrainHost.Ended(activation, GrainEventKind.Deactivated, "it stopped"));
        }

        if (_lastCommit is GrainTurnCall call) Reply(call, await call.Execution!.WaitAsync());
        if (_lastCommit is GrainBatch batch)
        {
            _lastCommit = null;
            await batch.Execution!.WaitAsync();
            foreach (var (member, result) in batch.End(Commits.Conclude(batch).Answer.Reply.Failure)) Reply(member, CallResponse.Of(result), result);
        }

        turns.Grain.IsActive = false;
        if (activation.HasDeactivationWork) shared.PendingDeactivations.Add(FinishDeactivationAsync());
    }

    /// <summary>Runs <c>OnDeactivateAsync</c> and disposes the grain's services, once its handlers have returned or had their grace period.</summary>
    async Task FinishDeactivationAsync()
    {
        await Task.WhenAll(_outliving ?? []).WaitAsync(shared.Options.HandlerGrace, shared.Time).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing);
        if (turns.Grain.DeactivateHook is { } hook) await DeactivateAsync(hook).ConfigureAwait(false);
        if (turns.Grain.Lease is { } lease) await lease.DisposeAsync().ConfigureAwait(false);
    }

    async Task DeactivateAsync(Func<DeactivationReason, CancellationToken, Task> hook)
    {
        const string Name = "OnDeactivateAsync";
        var request = HookRequest(Name, async ct =>
        {
            await hook(activation.Reason, ct);
            var work = Turn.Current!.Work;
            if (!work.Save().Equals(work.Applied)) shared.FaultLog.ChangeDiscarded(activation.Kind, activation.Identity, Name);
        });
        var deadline = new CallDeadline(shared, shared.NowMs + (long)shared.Options.ActivationTimeout.TotalMilliseconds, static _ => { });
        var turn = turns.Begin(request, shared.Time.GetUtcNow(), deadline.Signal);
        turn.Work.HasEnded = true; // Nothing of it is committed.
        try
        {
            await _context.RunLater(request.Handler!, request.Argument, turn)
                .WaitAsync(shared.Options.ActivationTimeout, shared.Time).ConfigureAwait(false);
            deadline.Stop();
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            shared.FaultLog.Threw(activation.Kind, activation.Identity, Name, e);
            deadline.Abort();
            _context.ContinueWithout(_context.RunningItem);
        }
    }

    static GrainRequest HookRequest(string name, Func<CancellationToken, Task> hook) => new(new Empty(), name, null, 0)
    {
        Handler = GrainHandler.Of<Empty>(name) with { RunAsync = Waiting.ForTask<Empty>((_, ct) => hook(ct)) },
    };

    /// <summary>Replaces an activation whose code does not return.</summary>
    /// <param name="context">The actor's context.</param>
    /// <param name="call">The call whose handler is overdue, or null if code outside any turn blocks the activation.</param>
    void EndStuck(IContext context, GrainTurnCall? call)
    {
        if (_ended || call?.TryMove(CallPhase.Running, CallPhase.Abandoned) == false) return;
        var method = call?.Request.MessageType ?? "a task that outlived its turn";
        var reason = $"{method} was stuck: it still ran {shared.Options.HandlerGrace.TotalSeconds:0.#} s after the caller's deadline";
        var failure = Failures.NotExecuted(ErrorCode.GrainFailed, $"{activation.Kind}/{activation.Identity}: {reason}");
        shared.FaultLog.Stuck(activation.Kind, activation.Identity, method);
        call?.Abort(failure);
        End(context, DeactivationReason.Failed, reason, call is { IsExclusive: true } ? failure : null);
        _context.ContinueWithout(_context.RunningItem);
    }

    /// <param name="context">The actor's context.</param>
    /// <param name="why">The reason that the grain's own code sees.</param>
    /// <param name="reason">The reason for callers and operators.</param>
    /// <param name="activationFailure">Why <c>OnActivateAsync</c> failed, if it did. The waiting calls are then not retried.</param>
    void End(IContext context, DeactivationReason why, string reason, Failure? activationFailure = null)
    {
        if (_ended) return;
        activation.Reason = why;
        var failure = Failures.NotExecuted(
            activationFailure is null ? ErrorCode.StaleEpoch : ErrorCode.ActivationFailed, $"{activation.Address} has ended: {reason}");
        (failure.Exception, failure.AwaitsDeployment) = (activationFailure?.Exception, activationFailure?.AwaitsDeployment ?? false);
        // Without this wait, the call would find the activation gone, and each of its retries could meet the same fate until its deadline.
        var awaitsCall = activationFailure is not null && _order.Waiting == 0 && _reentrant is not { Calls.Count: > 0 }
            && !shared.Kinds.OptionsOf(activation.Kind).IsSingleton;
        AbortCalls(failure);
        if (awaitsCall)
        {
            var (root, self) = (context.System.Root, context.Self);
            _unreportedFailure = failure;
            After(shared.Options.ActivationTimeout, () =>
            {
                if (_unreportedFailure is not null) root.Send(self, new NoCallArrived());
            });
        }
        else
        {
            Stop(context, reason);
        }
    }

    /// <summary>Returns the failure for a call that arrives after the end.</summary>
    Failure RejectAfterEnd(IContext context)
    {
        if (_unreportedFailure is not { } failure) return Failures.NotExecuted(ErrorCode.StaleEpoch, $"{activation.Address} has ended");
        _unreportedFailure = null;
        Stop(context, failure.Message);
        return failure;
    }

    void Stop(IContext context, string reason)
    {
        var what = activation.Reason == DeactivationReason.Idle ? GrainEventKind.Passivated : GrainEventKind.Deactivated;
        context.Send(host, new GrainHost.Ended(activation, what, reason));
        context.Stop(context.Self);
    }

    /// <summary>Fails all calls that run or wait. No turn is proposed from here on.</summary>
    void AbortCalls(Failure failure)
    {
        _ended = true;
        turns.Grain.Timers.Stop();
        _holds?.EndAll(failure);
        _holds = null;
        _outliving = _reentrant?.EndAll(failure);
        _reentrant = null;
        var batch = _groupCommit?.Current;
        var writer = batch is null ? _order.Writer : null;
        if (batch?.TryDiscard() == false && !batch.Execution!.IsFaulted) _lastCommit = batch;
        foreach (var call in _order.EndAll().Cast<GrainTurnCall>())
        {
            if (_lastCommit is GrainBatch && call.Tentative is not null) continue;
            if (!call.TryDrop(failure) && call.TryMove(CallPhase.Running, CallPhase.Abandoned)) (_outliving ??= []).Add(call.WaitForResultAsync());
            if (call == writer && call.Phase == CallPhase.Returned && !call.Execution!.IsFaulted) _lastCommit = call;
            // A call that ran within the last turn takes effect if that turn commits.
            else if (call.Outermost == _lastCommit && _lastCommit is not null)
                call.Abort(CallResponse.Of(failure).AfterPossibleWrites().Reply.Failure);
            else call.Abort(failure);
            if (!call.IsAwaited && !call.IsOwn && call != _lastCommit)
                shared.FaultLog.FailedUnobserved(activation.Kind, activation.Identity, call.Request.MessageType, failure);
        }

        if (_context.RunningItem is > 0 and var item) After(shared.Options.HandlerGrace, () => _context.ContinueWithout(item));
    }
}
