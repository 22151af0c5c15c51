using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

/// <summary>The response to a message that was sent to a grain.</summary>
/// <param name="Reply">The response to a call that came in an envelope.</param>
/// <param name="Plain">The response to a plain message, if there is a result.</param>
readonly record struct CallResponse(GrainReply Reply, IMessage? Plain)
{
    public static CallResponse Of(Failure failure) => new(new GrainReply { Failure = failure }, null);

    public static CallResponse Of(TurnResult turn) =>
        (turn.Failure ?? CommittedFailure.In(turn.ReplyType, turn.ReplyBytes)) is { } failure
            ? Of(failure)
            : new(new GrainReply { MessageType = turn.ReplyType, Message = turn.ReplyBytes, WroteNothing = turn.WroteNothing }, turn.Reply);

    /// <summary>Whether the call was not executed because its activation has ended.</summary>
    public bool IsActivationGone =>
        Reply.Failure is { Outcome: OutcomeKind.NotExecuted, Code: ErrorCode.NotLeader or ErrorCode.StaleEpoch or ErrorCode.NodeStopping };

    /// <summary>The same reply for a call whose handler may have written through the runtime: a failure is then not <c>NotExecuted</c>.</summary>
    public CallResponse AfterPossibleWrites() => Reply.Failure is { Outcome: OutcomeKind.NotExecuted } failure
        ? Of(new Failure(failure)
        {
            Outcome = OutcomeKind.Unknown,
            AwaitsDeployment = false, // Retrying until a deployment would repeat those writes without end.
            Message = $"{failure.Message}; the turn was not committed, but calls that its handler made or scheduled may take effect",
        })
        : this;

    /// <summary>Creates the failure for a call whose session has ended after its handler may have written. No client retries it.</summary>
    public static CallResponse SessionEnded() => Of(Failures.Unknown(
        ErrorCode.Interrupted,
        "the caller's session ended while the handler ran; the turn was not committed, but calls that its handler made may take effect"));

    /// <summary>Creates the response from the reply that the state machine stored, or from its rejection.</summary>
    public static CallResponse Of(CommandReply stored)
    {
        if (stored.Failure is { } failure) return Of(failure);
        // Only a call in an envelope has a session, and therefore a stored reply.
        var reply = StoredGrainReply.Parser.ParseFrom(stored.PartReply.Span);
        if ((reply.Failure ?? CommittedFailure.In(reply.ReplyType, reply.Reply)) is { } partial) return Of(partial);
        return new CallResponse(new GrainReply { MessageType = reply.ReplyType, Message = reply.Reply }, null);
    }
}

/// <summary>The sender that waits for a response, and the form in which it expects the response.</summary>
/// <param name="System">This node's actor system.</param>
/// <param name="Activation">The activation that responds.</param>
/// <param name="Sender">The sender, or null if the message has none.</param>
/// <param name="HasEnvelope">Whether the message arrived as a <see cref="GrainCall"/>.</param>
readonly record struct ReplyTarget(ActorSystem System, PID Activation, PID? Sender, bool HasEnvelope)
{
    /// <inheritdoc cref="CheckedCall.Reply"/>
    TaskCompletionSource<GrainReply>? Direct { get; init; }

    /// <summary>Whether a caller waits for the response.</summary>
    public bool IsAwaited => Sender is not null || Direct is not null;

    public static ReplyTarget Of(IContext context) => new(context.System, context.Self, context.Sender, context.Message is GrainCall or CheckedCall)
    {
        Direct = (context.Message as CheckedCall)?.Reply,
    };

    public static ReplyTarget Of(TaskCompletionSource<GrainReply> reply) => new() { HasEnvelope = true, Direct = reply };

    public void Answer(in CallResponse answer)
    {
        Direct?.CompleteWithoutContext(answer.Reply);
        if (Sender is not { } sender) return;
        // A plain message that was not executed because the activation has ended is treated like any message to a stopped actor: the sender's cluster
        // looks the grain up again and retries.
        object message = HasEnvelope
            ? answer.Reply
            : answer.IsActivationGone ? new DeadLetterResponse { Target = Activation } : answer.Plain ?? answer.Reply;
        System.Root.Send(sender, message);
    }
}
