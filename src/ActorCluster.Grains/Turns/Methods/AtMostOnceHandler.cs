using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Turns;

/// <summary>Has the partition of a grain record the start of an <see cref="AtMostOnceAttribute"/> handler, and runs it only the first time.</summary>
static class AtMostOnceHandler
{
    /// <summary>Returns why a call of such a handler is rejected, or null.</summary>
    public static Failure? Check(GrainHandler handler, CallMode mode)
    {
        var conflict = mode == CallMode.JoinsTransaction ? "be part of a transaction, whose code runs again after a conflict; Send to it instead"
            : handler.IsReadOnly ? "be read-only, because its reply must be stored"
            : handler.Shape is { IsStream: true } ? "return a stream; return a list instead"
            : null;
        return conflict is null ? null : Failures.NotExecuted(ErrorCode.InvalidArgument, $"{handler.Key} has [AtMostOnce], so it cannot {conflict}");
    }

    /// <summary>Returns the handler for one request.</summary>
    public static GrainHandler Wrap(GrainHandler handler)
    {
        var hasStarted = false;
        return handler with { Run = null, NeverAwaits = false, RunAsync = RunAsync };

        async ValueTask<object?> RunAsync(object argument, CancellationToken ct)
        {
            var turn = Turn.Required;

            // The retry of a filter belongs to the same run, which the partition accepts again.
            if (hasStarted) throw new StartedBeforeException(turn);
            await RecordStartAsync(turn);
            hasStarted = true;
            ((ICallingTurn)turn).Nested?.NoteAtMostOnce();
            return handler.RunAsync is { } run ? await run(argument, ct) : handler.Run?.Invoke(argument);
        }
    }

    static async Task RecordStartAsync(Turn turn)
    {
        // Nothing retries a call without a name.
        if (TurnIds.StartOf(turn) is not { } start || turn.Grain.Client is not { } client) return;

        // The record of an earlier start may have expired. The window of any other call includes the time of its handler.
        var runMs = turn.Request.Origin.IsDelivery() ? GrainLimits.LongestAtMostOnce.TotalMilliseconds : 0;
        if (((ICallingTurn)turn).Nested?.RetryWindowMs + runMs > KeyspaceLimits.IdempotencyRetentionMs)
            throw new StartedBeforeException(turn, isCertain: false);
        var failure = await client.Caller.RecordStartAsync(start, turn.Expired);
        if (failure is { Code: ErrorCode.Conflict }) throw new StartedBeforeException(turn);
        if (failure is not null) throw new GrainCallException(failure);
    }
}

/// <summary>An earlier run of an <see cref="AtMostOnceAttribute"/> handler has started, and has left no reply.</summary>
sealed class StartedBeforeException(string method, string kind, string identity, bool isCertain = true) : Exception(
    $"{method} of {kind}/{identity} has [AtMostOnce] and {(isCertain ? "has" : "may have")} started before, so it does not run again. "
        + "Find out whether its effect has happened")
{
    public StartedBeforeException(Turn turn, bool isCertain = true) : this(turn.Request.MessageType, turn.Grain.Kind, turn.Grain.Identity, isCertain)
    {
    }

    public Failure ToFailure() => new(Failures.Unknown(ErrorCode.GrainFailed, Message)) { WouldRepeat = true };
}
