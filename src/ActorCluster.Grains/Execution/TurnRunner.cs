using ActorCluster.Calls;
using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Runs handlers in the activation's context, and serializes their replies and state there too, because that also executes application code.
/// Invariant: a turn ends when its handler and all calls that joined it have returned, so none of them is committed halfway.
/// </summary>
static class TurnRunner
{
    /// <summary>Queues the handler of a call that has its turn. <see cref="GrainTurnCall.Result"/> reports how it ended.</summary>
    public static void Post(ActivationContext context, GrainTurns turns, GrainTurnCall call) => context.Post(_ => _ = RunAsync(turns, call), null);

    /// <summary>The failure is transient, so a caller that still waits retries.</summary>
    public static Failure NotStarted(GrainTurns turns, string why) =>
        Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"{turns.Grain.Kind}/{turns.Grain.Identity} did not start the call: {why}");

    /// <summary>Runs a turn of a batch, from within the activation's context.</summary>
    /// <param name="turns">The activation's turns.</param>
    /// <param name="call">The call, whose phase is <see cref="CallPhase.Running"/>.</param>
    /// <param name="hold">The hold on the turn's requests.</param>
    /// <returns>The result, or null if the handler awaited after all.</returns>
    public static TurnResult? RunHeld(GrainTurns turns, GrainTurnCall call, RequestHold hold)
    {
        call.Turn!.Requests.Hold = hold;
        var handler = ActivationContext.Run(call.Handler, call.Request.Argument, call.Turn, call.Trace);
        if (!handler.IsCompleted)
        {
            call.Turn.Work.Seal();
            return null;
        }

        try
        {
            call.Returned = (handler.GetAwaiter().GetResult(), null);
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            call.Returned = (null, e);
        }

        return EndTurn(turns, call);
    }

    static async Task RunAsync(GrainTurns turns, GrainTurnCall call)
    {
        var outermost = (GrainTurnCall)call.Outermost;
        if (outermost.Turn!.HasEnded) call.TryDrop(NotStarted(turns, "the turn that it was to join has ended"));
        if (!call.TryMove(CallPhase.Queued, CallPhase.Running)) return;
        try
        {
            outermost.RunningHandlers++;
            var before = default((ByteString, int));
            try
            {
                if (call != outermost && call.Handler.IsReadOnly) call.Turn!.Work.Basis = outermost.Turn.Work.Snapshot();
                else if (call != outermost) before = outermost.Turn.Work.Mark();
                call.Returned = (await ActivationContext.Run(call.Handler, call.Request.Argument, call.Turn!, call.Trace), null);
            }
            catch (Exception e) when (e is not Raft.InvariantViolationException)
            {
                call.Returned = (null, e);
            }

            if (call != outermost) Finish(call, EndPart(turns, call, before));
            if (--outermost.RunningHandlers == 0) Finish(outermost, EndTurn(turns, outermost));
        }
        catch (Exception e)
        {
            // The actor rethrows it, and its supervisor ends the activation.
            call.Complete(null, e);
            outermost.Complete(null, e);
        }
    }

    static void Finish(GrainTurnCall call, TurnResult result)
    {
        call.TryMove(CallPhase.Running, CallPhase.Returned);
        call.Complete(result);
    }

    /// <summary>Computes the result of a turn whose handler has returned or thrown.</summary>
    public static TurnResult EndTurn(GrainTurns turns, GrainTurnCall call)
    {
        if (call.Returned.Error is not { } error) return turns.End(call.Request, call.Turn!, call.Returned.Reply);
        call.Turn!.Work.Seal();
        // A handler that obeys its caller's cancellation has not failed.
        return error is OperationCanceledException && call.Deadline!.IsCanceled
            ? TurnResult.Of(Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"the call of {turns.Grain.Kind}/{turns.Grain.Identity} was canceled"))
            : turns.Failed(call.Request, error);
    }

    /// <summary>The reply to a call within a turn leaves immediately, because only the turn's own chain sees it.</summary>
    static TurnResult EndPart(GrainTurns turns, GrainTurnCall call, (ByteString, int) before)
    {
        if (call.Handler.IsReadOnly) return EndTurn(turns, call);
        // The transaction runs again, so its caller never sees this exception, and its stack trace need not be formatted.
        if (call.Returned.Error is GrainCallException { Failure: { Code: ErrorCode.Conflict } conflict }
            && call.Turn!.Requests.Transaction is Transactions.TransactionScope { HasLost: true })
            return TurnResult.Of(conflict);
        var work = call.Turn!.Work;
        var result = call.Returned.Error is { } error
            ? turns.Failed(call.Request, error)
            : turns.EndPart(call.Request, call.Turn, call.Returned.Reply);
        // Its caller may catch the failure and continue, but what the call changed before it failed must not be committed.
        if (result.Failure is { } failure && HasChanged(work, before)) work.Fault = result.Error ?? new InvalidOperationException(failure.Message);
        return result;
    }

    /// <summary>Returns whether a turn has changed anything since a <see cref="TurnWork.Mark"/>.</summary>
    public static bool HasChanged(TurnWork work, (ByteString, int) before)
    {
        try
        {
            return work.Mark() != before;
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return true; // The state cannot be serialized as it is now.
        }
    }
}
