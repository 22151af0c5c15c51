using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster;

/// <summary>The message of every call that belongs to a stream.</summary>
/// <param name="Step">The step, which includes the serialized arguments.</param>
/// <param name="Arguments">The method's arguments as filters see them.</param>
sealed record StreamCall(StreamStep Step, object? Arguments)
{
    const byte Marker = (byte)'~';

    static readonly ByteString WaitPrefix = Write(new StreamStep { Operation = StreamStep.Types.Operation.Wait });

    public static readonly GrainFormat<StreamCall> Format = new(
        StreamStep.Descriptor.FullName, call => Write(call.Step), bytes => new(Read(bytes), null));

    bool _hasWritten;

    /// <summary>Returns the reply to a step as the consumer must see it, for whom the whole stream is one call.</summary>
    public GrainReply Account(GrainReply reply)
    {
        _hasWritten |= reply is { Failure: null, WroteNothing: false };
        if (!_hasWritten || reply.Failure is not { Outcome: OutcomeKind.NotExecuted } failure) return reply;
        var message = $"{failure.Message}; the stream's earlier changes stay committed";
        return new GrainReply(reply) { Failure = new Failure(failure) { Outcome = OutcomeKind.Unknown, Message = message } };
    }

    /// <summary>Returns whether the message of a call is the long poll of a stream.</summary>
    public static bool IsWait(ByteString message) => message.Span.StartsWith(WaitPrefix.Span);

    public static ByteString Write(StreamStep step) => UnsafeByteOperations.UnsafeWrap((byte[])[Marker, .. step.ToByteArray()]);

    /// <exception cref="InvalidDataException">The message is that of an ordinary call.</exception>
    public static StreamStep Read(ByteString message) => message.Span is [Marker, .. var step]
        ? StreamStep.Parser.ParseFrom(step)
        : throw new InvalidDataException("the method returns a stream, but the caller expects a single reply");
}
