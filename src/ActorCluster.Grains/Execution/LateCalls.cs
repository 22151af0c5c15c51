using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Execution;

/// <summary>Handles the calls of an activation that are canceled or miss their deadline. It runs in the mailbox.</summary>
sealed class LateCalls(CallDispatcher calls)
{
    const string Blocked = "it blocked until its deadline, while one of its own tasks waited for its thread. Use await instead of .Result or "
        + ".Wait(), or start the task with Task.Run";

    readonly Activation _activation = calls.Activation;
    readonly TimeSpan _grace = calls.Services.Options.HandlerGrace;

    public void Cancel(GrainCall cancellation)
    {
        var call = calls.Scheduler.Find(CallKey.Of(cancellation));
        if (call is null || (cancellation.OnlyReads && !call.Handler.IsReadOnly)) return;
        if (!TryDrop(call, "its caller canceled it")) call.Deadline?.Cancel();
    }

    public void Handle(Invocation call, Lateness lateness)
    {
        if (call.HasReplied) return;
        if (TryDrop(call, "it was busy until the deadline"))
        {
            var item = calls.Runner.Context.RunningItem;
            if (item > 0) calls.PostAfter(_grace, () => EndIfStillBlocked(item));
        }
        else if (lateness == Lateness.Blocked)
        {
            if (call.TryMove(CallPhase.Running, CallPhase.Abandoned)) EndStuck(call, Blocked);
        }
        else if (lateness == Lateness.Overdue && call.Phase == CallPhase.Running)
        {
            var isSuspended = call.Segments is not null && calls.Scheduler.Writer?.Current != call;
            if (isSuspended) Interrupt(call);
            else if (call.Turn.WaitsForCluster && call.Turn.Requests.Hold != RequestHold.Rejecting) AwaitLastRequest(call);
            else if (call.TryMove(CallPhase.Running, CallPhase.Abandoned)) EndStuck(call);
        }
    }

    bool TryDrop(Invocation call, string why)
    {
        if (!call.TryDrop()) return false;
        var failure = calls.Replies.NotStarted(why);
        calls.Replies.Reject(call, failure);
        if (call.Request.Origin == CallOrigin.Lifecycle) calls.Actor.End(DeactivationReason.Failed, failure.Message, failure);
        calls.Continue();
        return true;
    }

    /// <summary>A slow cluster is not the handler's fault. It can make no further request, and has until its current one has timed out.</summary>
    void AwaitLastRequest(Invocation call)
    {
        call.Turn.Requests.Hold = RequestHold.Rejecting;
        calls.PostAfter(calls.Services.Options.RequestTimeout + _grace, () => Handle(call, Lateness.Overdue));
    }

    /// <summary>A suspended call blocks nothing, so the activation continues.</summary>
    void Interrupt(Invocation call)
    {
        var failure = Segments.Interrupted(call, $"it still awaited {_grace.TotalSeconds:0.#} s after its deadline");
        calls.Services.FaultLog.Stopped(_activation.Kind, _activation.Identity, call.Method, failure);
        calls.Interleaving.Interrupt(call, failure);
        calls.Continue();
    }

    /// <summary>A handler that runs has a deadline of its own, but a task that has outlived its turn has none.</summary>
    void EndIfStillBlocked(long item)
    {
        if (calls.Runner.Context.RunningItem != item) return;
        if (calls.Scheduler.Calls.Any(call => call.Phase == CallPhase.Running)) calls.PostAfter(_grace, () => EndIfStillBlocked(item));
        else EndStuck(null);
    }

    /// <summary>Replaces an activation whose code does not return.</summary>
    void EndStuck(Invocation? call, string? cause = null)
    {
        var method = call?.Method ?? "a task that outlived its turn";
        var reason = $"{method} was stuck: {cause ?? $"it still ran {_grace.TotalSeconds:0.#} s after its deadline"}";
        var failure = Failures.NotExecuted(ErrorCode.GrainFailed, $"{_activation.Kind}/{_activation.Identity}: {reason}");
        calls.Services.FaultLog.Stuck(_activation.Kind, _activation.Identity, method);
        calls.Scheduler.Writer?.TryDiscard();
        if (call is not null) calls.Replies.Abort(call, failure);
        calls.Actor.End(DeactivationReason.Failed, reason, call?.Request.Origin == CallOrigin.Lifecycle ? failure : null);
        calls.Runner.Context.ContinueWithout(calls.Runner.Context.RunningItem);
    }
}
