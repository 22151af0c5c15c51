using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Turns;

/// <summary>A grain call that has been parsed and validated.</summary>
/// <param name="Message">The message, or its bytes if the handler does not take protobuf messages.</param>
/// <param name="MessageType">The key of the handler, which is the message's full name or a method.</param>
/// <param name="Session">The call's session, or null.</param>
/// <param name="Hash">The request hash that a retry must match.</param>
sealed record GrainRequest(IMessage Message, string MessageType, SessionRef? Session, ulong Hash)
{
    readonly object? _argument;
    readonly IMessage? _message = Message;

    /// <summary>Gets the message, or its bytes if the handler does not take protobuf messages.</summary>
    public IMessage Message
    {
        get => _message ?? new BytesValue { Value = Call!.Message };
        init => _message = value;
    }

    /// <summary>The argument that the handler receives.</summary>
    internal object Argument
    {
        get => _argument ?? Message;
        init => _argument = value;
    }

    /// <summary>The handler to run. A request that was not read by a grain has only a placeholder.</summary>
    internal GrainHandler Handler { get; init; } = GrainHandler.Of<Empty>();

    internal CallOrigin Origin { get; init; }

    internal CallMode Mode { get; init; }

    /// <summary>What the delegate of a timer or of background work has captured, or null.</summary>
    internal CapturedObjects? Captured { get; init; }

    /// <summary>The envelope, if the message arrived in one.</summary>
    internal GrainCall? Call { get; init; }
}
