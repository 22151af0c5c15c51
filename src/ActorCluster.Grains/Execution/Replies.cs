using ActorCluster.Grains.Model;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Execution;

/// <summary>Ends the calls of an activation. Every reply and every rejection passes through here.</summary>
/// <remarks>It has no state of its own, so it is a struct that an idle activation does not keep.</remarks>
readonly struct Replies(CallDispatcher calls)
{
    Activation Activation => calls.Activation;

    /// <summary>Replies with the result of a call's handler, or with the response that replaces it.</summary>
    public void Send(Invocation call, CallResponse? replacement = null)
    {
        if (call.HasReplied) return;
        call.TryDrop();
        var response = call.WithAccurateOutcome(
            replacement ?? CallResponse.Of(call.Result ?? throw new InvalidOperationException($"{call.Method} has no result.")));
        response = KeepLateCalls(call, response);
        if (response.Reply.Failure is { } failure && DeliveryFailures.Restrict(call, failure) is { } restricted)
            response = CallResponse.Of(restricted);
        Record(call, response.Reply.Failure);
        if (call.ReportToCaller() is { } report) response = response with { Reply = new(response.Reply) { Nested = report } };
        if (call.Transaction is { } transaction) response = new CallResponse(transaction.Report(call, response.Reply), null);
        // Its first attempt was the first that the caller sent, so nothing of the call can have happened elsewhere.
        if (call.Request.Call is { Repeated: false } && response.Reply.Failure is not null) response.Reply.ForAllAttempts = true;

        var isCallback = calls.Scheduler.Remove(call);
        response = calls.Duplicates.Remember(call, response, isCallback);
        calls.Transfers.Release(call);
        if (call.Segments is { } segments) calls.Interleaving.End(call, segments);
        if (call is { IsPrepared: true, Turn.EndsActivation: true }) calls.Retire(Retire.OnRequest);
        else if (calls.Retirement is not null) calls.ContinueLater();
        call.Reply(replacement is null ? response with { Condition = call.Condition } : response);
    }

    public void Reject(Invocation call, Failure failure) => Send(call, CallResponse.Of(failure));

    /// <summary>Fails a call because its activation ends, and cancels its handler together with all its further calls.</summary>
    public void Abort(Invocation call, Failure failure)
    {
        if (call.HasReplied) return;
        if (!call.TryDrop()) call.TryMove(CallPhase.Running, CallPhase.Abandoned);
        call.Deadline?.Abort();
        call.Transaction?.Abandon();
        call.Transaction = null;
        // The retry of a reentrant call learns from its session whether it has committed anything.
        Reject(call, call.Segments is not null && call.HasStarted ? new Failure(failure) { Outcome = OutcomeKind.Unknown } : failure);
    }

    public void Expire(Invocation call)
    {
        var failure = Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"{Activation.Address} was busy until the deadline");
        failure.Cause = ErrorCode.Overloaded;
        Reject(call, failure);
    }

    /// <summary>The code is not <c>Overloaded</c>, because clients would retry the call and displace a newer one.</summary>
    public void Displace(Invocation call) => Reject(
        call, Failures.NotExecuted(ErrorCode.Refused, $"the queue of {Activation.Address} was full, so this message was dropped for a newer one"));

    public void RejectCallback(Invocation call) => Reject(call, Failures.NotExecuted(
        ErrorCode.Deadlock,
        $"deadlock: {Activation.Kind}/{Activation.Identity} waits for this call of {call.Method}, and its kind rejects callbacks; use Send"));

    /// <summary>The failure is transient, so a caller that still waits retries.</summary>
    public static Failure NotStarted(Activation activation, string why) =>
        Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"{activation.Kind}/{activation.Identity} did not start the call: {why}");

    public Failure NotStarted(string why) => NotStarted(Activation, why);

    public Failure QueueFull() => Failures.NotExecuted(
        ErrorCode.Overloaded, $"the queue of {Activation.Address} is full ({calls.Scheduler.Capacity} messages); retry later or raise MaxWaiting");

    public Failure CannotFinish() => Failures.NotExecuted(
        ErrorCode.Overloaded, $"{Activation.Address} is overloaded, and cannot finish the call before its deadline; retry later or reduce its load");

    public Failure TurnEnded() =>
        Failures.NotExecuted(ErrorCode.TurnEnded, $"the turn of {Activation.Kind}/{Activation.Identity} that waited for this call has ended");

    /// <summary>Passes the late calls of a failed run on to its retry, even if its handler has not ended or this reply gets lost.</summary>
    static CallResponse KeepLateCalls(Invocation call, CallResponse response)
    {
        if (response.Reply.Failure is not { } failure || call is not { IsPrepared: true, Turn.Nested: { } run }) return response;

        // After a transient failure, the caller's next attempt may already be running elsewhere. An overtaken run must not replace a newer record.
        if (call.Outcome is null && !Failures.IsTransient(failure.Code) && !run.IsOvertaken && run.ListLateCalls() is { IsEmpty: false } lateCalls)
        {
            failure = new Failure(failure) { LateCalls = lateCalls };
            response = response with { Reply = new(response.Reply) { Failure = failure } };

            // The activation may be ending, so nothing can wait. The partition gets this request before the caller gets its reply.
            _ = run.Record?.EndAsync(lateCalls);
        }

        if (call.Request.Origin.IsDelivery() && !failure.LateCalls.IsEmpty)
            call.Turn.Grain.FailedRuns = call.Turn.Grain.FailedRuns.With(run.Parent, failure.LateCalls);
        return response;
    }

    void Record(Invocation call, Failure? failure)
    {
        var log = calls.Services.FaultLog;
        var endsWithActivation = call.IsOwn && calls.HasEnded;
        if (call.Result is { Error: { } error } result && call.Transaction?.HasLost != true)
            log.Threw(Activation.Kind, Activation.Identity, call.Method, error, call.Trace, result.Failure?.Exception);
        else if (failure is not null && !call.IsAwaited && !endsWithActivation)
            log.FailedUnobserved(Activation.Kind, Activation.Identity, call.Method, failure);

        if (call is { IsPrepared: true, Turn.Nested: { } nested })
        {
            if (failure is not null && call.Request.Call?.Tick is { } tick && nested.HasUnrepeatableEffect())
                call.Turn.Grain.InterruptedUntilMs = Math.Max(call.Turn.Grain.InterruptedUntilMs, tick.DueMs);

            // A handler that has thrown has not reached all its calls, so it differs only if one of them was rejected.
            var isComplete = call.Outcome is { Error: null } || nested.Divergence is not null;
            if (nested.CompareRuns() is { } runs)
                log.RanAgain(Activation.Kind, Activation.Identity, call.Method, isComplete ? runs : new(runs.Replays, null, null));
        }

        if (call is { Request.Origin: CallOrigin.Lifecycle, HasCommitted: true, Result.ChangesSomething: true, Turn.Requests.MayHaveWritten: true })
            log.ActivationMayRepeat(Activation.Kind, Activation.Identity, call.Method);

        // The node counts all other calls when it routes them.
        if (call.Request.Origin is CallOrigin.Timer or CallOrigin.ActorMessage && !endsWithActivation)
            calls.Services.StatisticsOf?.Invoke(Activation.Kind).RecordUntimed(call.Method, failure);
    }
}
