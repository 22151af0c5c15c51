using System.Diagnostics;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>What a handler has returned or thrown.</summary>
readonly record struct HandlerOutcome(object? Reply, Exception? Error)
{
    /// <summary>Runs the handler of a turn until it ends.</summary>
    public static async ValueTask<HandlerOutcome> OfAsync(Turn turn, Activity? trace)
    {
        try
        {
            RequestContext.Current = turn.Request.Call?.Context ?? ByteString.Empty;
            var strayUses = turn.Grain.StrayUses;
            var reply = await (NeedsScheduler(turn) ? InvokeScheduledAsync(turn, trace) : InvokeAsync(turn, trace));
            if (turn.AwaitedCommits is { } commits) await CommitSignal.WaitBrieflyAsync(turn, Task.WhenAll(commits), CancellationToken.None);
            var misuse = turn.Misuse ?? (turn.Request.Handler.OnlyReads ? null : turn.Grain.LossSince(strayUses));
            return misuse is null ? new HandlerOutcome(reply, null) : new HandlerOutcome(null, misuse);
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return new HandlerOutcome(null, e);
        }
        finally
        {
            turn.Stop();
        }
    }

    /// <summary>Runs a handler that cannot await.</summary>
    public static HandlerOutcome OfSynchronous(Turn turn) => OfAsync(turn, null).AsTask().GetAwaiter().GetResult();

    /// <summary>The iterator of a stream outlives the handlers of its steps, so it has its own scheduler. A pure getter starts no task.</summary>
    static bool NeedsScheduler(Turn turn) => turn.Grain.Methods.UsesScheduler
        && turn.Request.Handler is { Shape: not { IsStream: true } } handler && (!handler.IsGetter || turn.Grain.Filters.Count > 0);

    static ValueTask<object?> InvokeAsync(Turn turn, Activity? trace) => turn.InvokeAsync(turn.Request.Handler, turn.Request.Argument, trace);

    static ValueTask<object?> InvokeScheduledAsync(Turn turn, Activity? trace) =>
        ScheduledCode.RunAsync(static call => InvokeAsync(call.turn, call.trace), (turn, trace));
}
