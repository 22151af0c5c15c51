using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorCluster.Grains.Model;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>Reads and writes the states and the collection values of one type, without loss and with their unknown properties.</summary>
abstract class ValueCodec
{
    /// <summary>Gets whether a value may refer to something that can be changed in place.</summary>
    public bool IsMutable { get; init; } = true;

    /// <summary>Returns the codec for values of a type in a grain class.</summary>
    public static ValueCodec Of<T>(Type grain) => Known<T>.OfClasses.GetOrAdd(grain, static grain => IsProtobuf(typeof(T))
        ? new ProtobufCodec(((IMessage)Activator.CreateInstance<T>()!).Descriptor)
        : new JsonCodec(typeof(T), grain) { IsMutable = RuntimeHelpers.IsReferenceOrContainsReferences<T>() && typeof(T) != typeof(string) });

    /// <summary>Returns the name of the format of a type, which is stored with a collection.</summary>
    public static string NameOf<T>() => IsProtobuf(typeof(T)) ? "protobuf" : "JSON";

    public WorkingCopy Read(ByteString bytes) => Track(Decode(bytes), bytes);

    /// <exception cref="InvalidDataException">The bytes are not a value of the type.</exception>
    public abstract Decoded Decode(ByteString bytes);

    /// <summary>Serializes a value and verifies that it can be read back.</summary>
    /// <exception cref="NotSupportedException">The value does not round-trip.</exception>
    public abstract ByteString Write(Decoded value);

    /// <summary>Returns null if a value that was read cannot be stored as it is.</summary>
    public ByteString? TryWrite(Decoded value)
    {
        try
        {
            return Write(value) is { Length: <= GrainLimits.CollectionValueBytes } bytes ? bytes : null;
        }
        catch (NotSupportedException)
        {
            return null; // A turn that leaves the value like this fails with the same exception.
        }
    }

    /// <summary>Returns the working copy of a value that was read from some bytes or written to them.</summary>
    public abstract WorkingCopy Track(Decoded value, ByteString bytes);

    /// <summary>Returns the stored data of any part of a value, for comparisons, or null if the part cannot be serialized on its own.</summary>
    public abstract byte[]? FingerprintOf(object part);

    /// <summary>Returns the values of the stored members of an object, by which a copy of it is recognized.</summary>
    public virtual object?[] MembersOf(object value) => [];

    static bool IsProtobuf(Type type) => type.IsAssignableTo(typeof(IMessage)) && !type.IsAbstract;

    static class Known<T>
    {
        public static readonly ConcurrentDictionary<Type, ValueCodec> OfClasses = new();
    }
}
