using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Execution;

/// <summary>The response to a message that was sent to a grain.</summary>
/// <param name="Reply">The response to a call that came in an envelope.</param>
/// <param name="Plain">The response to a plain message, if there is a result.</param>
readonly record struct CallResponse(GrainReply Reply, IMessage? Plain)
{
    /// <summary>Gets what the caller must verify before it uses the reply, or null.</summary>
    public ReadCondition? Condition { get; init; }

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

/// <summary>Waits for the response to a call. It gets that in the mailbox, so it must neither block nor run application code.</summary>
interface IReplyReceiver
{
    void Receive(in CallResponse response);
}

/// <summary>The sender that waits for a response. The default value stands for a message that has none.</summary>
readonly struct ReplyTarget(IReplyReceiver? receiver)
{
    /// <summary>Whether a caller waits for the response.</summary>
    public bool IsAwaited => receiver is not null;

    /// <summary>Whether the caller expects a <see cref="GrainReply"/>, because its message arrived as a <see cref="GrainCall"/>.</summary>
    public bool HasEnvelope => receiver is not ActorSender { HasEnvelope: false };

    public static ReplyTarget Of(IContext context)
    {
        if (context.Message is CheckedCall { Reply: { } direct }) return new(direct);

        var hasEnvelope = context.Message is GrainCall or CheckedCall;
        var isGenerated = context.Message is Proto.Cluster.GrainRequestMessage;
        return context.Sender is { } sender ? new(new ActorSender(context.System, context.Self, sender, hasEnvelope, isGenerated)) : default;
    }

    public static ReplyTarget Of(TaskCompletionSource<GrainReply> reply) => new(ReceiverOf(reply));

    /// <summary>Returns a receiver that completes a task, whose continuations run in the mailbox.</summary>
    public static IReplyReceiver ReceiverOf(TaskCompletionSource<GrainReply> reply) => new Completion(reply);

    public void Answer(in CallResponse answer) => receiver?.Receive(answer);

    sealed class Completion(TaskCompletionSource<GrainReply> reply) : IReplyReceiver
    {
        public void Receive(in CallResponse response) => reply.CompleteWithoutContext(response.Reply);
    }

    sealed record ActorSender(ActorSystem System, PID Activation, PID Sender, bool HasEnvelope, bool IsGeneratedClient) : IReplyReceiver
    {
        public void Receive(in CallResponse response)
        {
            if (HasEnvelope) System.Root.Send(Sender, response.Reply);
            // As for any message to a stopped actor, the sender's cluster then looks the grain up again and retries.
            else if (response.IsActivationGone) System.Root.Send(Sender, new DeadLetterResponse { Target = Activation });
            else if (IsGeneratedClient) System.Root.Send(Sender, ProtoClusterCalls.ResponseOf(System, response));
            else System.Root.Send(Sender, ProtoClusterCalls.MessageOf(System, response) ?? response.Reply);
        }
    }
}
