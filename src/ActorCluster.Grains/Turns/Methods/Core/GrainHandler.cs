using System.Reflection;
using ActorCluster.Serialization;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Grains.Turns;

/// <summary>A grain's handler for the messages with one key.</summary>
/// <param name="Key">
/// The name that calls use (<c>GrainCall.message_type</c>): the full name of the message, or <c>/package.Service/Method</c>.
/// </param>
/// <param name="Read">Deserializes the message. If it throws, the call is rejected.</param>
/// <param name="Write">Serializes the reply.</param>
sealed record GrainHandler(string Key, Func<ByteString, object> Read, Func<object, WrittenReply> Write)
{
    /// <summary>The synchronous handler, or null if <see cref="RunAsync"/> handles the message.</summary>
    public Func<object, object?>? Run { get; init; }

    /// <summary>The asynchronous handler.</summary>
    public Func<object, CancellationToken, ValueTask<object?>>? RunAsync { get; init; }

    /// <summary>Whether <see cref="RunAsync"/> is known to return only completed tasks, unless a filter awaits.</summary>
    public bool NeverAwaits { get; init; }

    /// <summary>Whether the handler changes nothing, so that it may run while another turn waits.</summary>
    public bool IsReadOnly { get => field || Traits.IsReadOnly; init; }

    /// <summary>Whether the handler is one of the <see cref="PureGetters"/>. That does not affect its order among other calls.</summary>
    public bool IsGetter { get; init; }

    public bool OnlyReads => IsReadOnly || IsGetter;

    public bool MayAwait => Run is null && !NeverAwaits;

    /// <summary>Whether <see cref="RunAsync"/> is known not to use its token.</summary>
    public bool IgnoresToken { get; init; }

    /// <summary>Whether <see cref="Read"/> is known to run no application code.</summary>
    public bool HasScalarArguments { get; init; }

    /// <summary>Whether <see cref="Write"/> is known to run no application code.</summary>
    public bool HasScalarReply { get; init; }

    /// <summary>Whether the handler only waits for a stream to have items, and runs no application code.</summary>
    public bool IsLongPoll { get; init; }

    /// <summary>The application's delegate, whose attributes apply, or null.</summary>
    public Delegate? Declared { get; init; }

    /// <summary>The application's method that handles the message, or null if the runtime does.</summary>
    public MethodInfo? Implementation { get => field ?? Declared?.Method; init; }

    /// <summary>The interface method that the handler serves, followed by those that redeclare it or that it hides.</summary>
    public MethodInfo[] Declarations { get; init; } = [];

    /// <summary>Finding the method of a delegate is slow, and an activation uses few of its handlers, so this reads it on demand.</summary>
    public MethodTraits Traits { get => field ?? (Declared is null ? MethodTraits.None : field = MethodTraits.Of(Declared)); init; }

    /// <summary>The interface whose method the handler calls, which a redeclaration can hide. Null for other handlers.</summary>
    public Type? CalledInterface { get; init; }

    /// <summary>Selects another handler for a deserialized message, or null to use this one.</summary>
    public Func<object, GrainHandler?>? Select { get; init; }

    /// <summary>The handler's parameter and return types, or null if it cannot be called from outside.</summary>
    public MethodShape? Shape { get; init; }

    /// <summary>The protobuf files of the handler's messages, for the remote's serializer.</summary>
    public IReadOnlyList<FileDescriptor> Files => Shape?.Files ?? [];

    /// <summary>Returns whether no call could choose between two handlers.</summary>
    public bool CollidesWith(GrainHandler other) => Key == other.Key && !Calls.AcceptedEvent.CanShareName(Shape?.Event, other.Shape?.Event);

    /// <summary>Returns a handler template whose message and reply are protobuf messages.</summary>
    public static GrainHandler Of<TMessage>(string? key = null) where TMessage : class, IMessage<TMessage>, new() =>
        key is null ? Defaults<TMessage>.Handler : Defaults<TMessage>.Handler with { Key = key };

    /// <summary>
    /// Caches what all handlers of a message type share, because each grain has its own handlers and there may be a million grains.
    /// </summary>
    static class Defaults<TMessage> where TMessage : class, IMessage<TMessage>, new()
    {
        public static readonly GrainHandler Handler = Make(new TMessage().Descriptor);

        static GrainHandler Make(MessageDescriptor descriptor) => new(descriptor.FullName, GrainFormat.Protobuf<TMessage>().Read, Written)
        {
            Shape = new MethodShape(typeof(TMessage)) { Files = [descriptor.File] },
        };
    }

    static WrittenReply Written(object reply)
    {
        var message = (IMessage)reply;
        return new WrittenReply(message.Descriptor.FullName, ProtobufRoundTrip.Write(message));
    }
}

/// <summary>A serialized reply.</summary>
/// <param name="Type">The type of the reply (<c>GrainReply.message_type</c>).</param>
/// <param name="Bytes">The bytes of the reply.</param>
readonly record struct WrittenReply(string Type, ByteString Bytes)
{
    public bool IsUtf8Json { get; init; }

    /// <summary>Returns the reply for a calling handler, whose next run compares its hash, possibly on a node of another release.</summary>
    public WrittenReply ForHandler() => IsUtf8Json ? new(Type, JsonEscapes.Escape(Bytes, Protocol.Limits.MaxValueBytes)) : this;
}
