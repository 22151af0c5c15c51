using ActorCluster.Serialization;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Type = System.Type;

namespace ActorCluster.Grains.Turns;

/// <summary>Defines how a grain's state is stored. Empty bytes are the state of a grain that has never changed it.</summary>
abstract class StateModel
{
    /// <summary>Gets the type of the state as application code sees it.</summary>
    public abstract Type ValueType { get; }

    public virtual bool IsJson => false;

    /// <summary>Gets the type of the state if it is stored as JSON, and otherwise null.</summary>
    public Type? JsonType => IsJson ? ValueType : null;

    /// <summary>Gets whether a new state usually begins with the previous bytes, so that only the remainder is logged.</summary>
    public virtual bool IsEventSourced => false;

    /// <summary>Returns a copy that shares no mutable object with anything else.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a state of this grain.</exception>
    public abstract WorkingCopy Read(ByteString bytes);

    /// <summary>Returns whether <see cref="Read"/> costs less than verifying that an earlier copy is unchanged.</summary>
    public virtual bool CopiesCheaply(ByteString bytes) => false;

    /// <summary>Returns the deserialized state for code that cannot change it, or null if there is none.</summary>
    public virtual SpareState? Peek(ByteString bytes) => null;

    /// <summary>Returns a state for inspection. The caller must not keep it while the grain runs.</summary>
    public virtual object Show(ByteString bytes) => Read(bytes).Value ?? throw new InvalidDataException("the stored state is null");

    /// <summary>Serializes a value that replaces a stored state, which may be unreadable.</summary>
    public abstract ByteString Store(object value, ByteString? replaced = null);

    /// <summary>Converts the state within the stored bytes.</summary>
    public virtual ByteString Migrate(ByteString bytes, Func<ByteString, ByteString> convert) => convert(bytes);

    /// <summary>Checks a stored state, and returns whether initializers generate members of it, which the activation must then commit.</summary>
    /// <exception cref="InvalidDataException">The bytes are not a state of this grain.</exception>
    public virtual bool Open(ByteString bytes)
    {
        Read(bytes);
        return false;
    }
}

/// <summary>A state that is a protobuf message.</summary>
sealed class ProtobufState<TState> : StateModel
    where TState : IMessage, new()
{
    public static readonly ProtobufState<TState> Instance = new();

    readonly ProtobufCodec _codec = new(new TState().Descriptor);

    public override Type ValueType => typeof(TState);

    public override WorkingCopy Read(ByteString bytes) => _codec.Read(bytes);

    public override ByteString Store(object value, ByteString? replaced = null) => ProtobufRoundTrip.Write((TState)value);
}

/// <summary>The model of a grain without a state. A state that an earlier version of its class has stored stays unchanged.</summary>
sealed class NoState : StateModel
{
    public static readonly NoState Instance = new();

    public override Type ValueType => typeof(Empty);

    public override WorkingCopy Read(ByteString bytes) => new Copy(bytes);

    public override ByteString Store(object value, ByteString? replaced = null) => ByteString.Empty;

    sealed class Copy(ByteString bytes) : WorkingCopy(new Empty(), bytes)
    {
        public override IReadOnlySet<object> Parts => System.Collections.Frozen.FrozenSet<object>.Empty;

        protected override bool MatchesBytes() => true;

        protected override ByteString Write() => Bytes;
    }
}
