using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Collections;

/// <summary>Serializes the values of a collection as a grain's state is serialized: without loss, and with their unknown properties.</summary>
abstract class ValueCodec
{
    /// <summary>Gets whether a value may refer to something that can be changed in place.</summary>
    public abstract bool IsMutable { get; }

    /// <summary>Returns the codec for values of a type in the collections of a grain class.</summary>
    public static ValueCodec Of<T>(Type grain) => Known<T>.OfClasses.GetOrAdd(grain, static grain =>
        IsProtobuf(typeof(T))
            ? new Protobuf(((IMessage)Activator.CreateInstance<T>()!).Descriptor.Parser)
            : new Json(typeof(T), grain, RuntimeHelpers.IsReferenceOrContainsReferences<T>() && typeof(T) != typeof(string)));

    /// <summary>Returns the name of the format of a type, which is stored with the collection.</summary>
    public static string NameOf<T>() => IsProtobuf(typeof(T)) ? "protobuf" : "JSON";

    /// <exception cref="InvalidDataException">The bytes are not a value of the type.</exception>
    public abstract Decoded Read(ByteString bytes);

    /// <summary>Serializes a value and verifies that it can be read back.</summary>
    /// <exception cref="NotSupportedException">The value does not round-trip.</exception>
    public abstract ByteString Write(Decoded value);

    /// <summary>Returns whether a value serializes as it did when it was read from the bytes or written to them.</summary>
    public abstract bool IsUnchanged(Decoded value, ByteString bytes);

    /// <summary>Like <see cref="IsUnchanged"/>, but ignores private caches and values that initializers generate.</summary>
    public virtual bool LooksUnchanged(Decoded value, ByteString bytes) => IsUnchanged(value, bytes);

    /// <summary>Returns the mutable objects of which a value consists.</summary>
    public abstract IEnumerable<object> PartsOf(Decoded value);

    /// <summary>Returns the values of the stored members of an object, by which a copy of it is recognized.</summary>
    public virtual object?[] MembersOf(object value) => [];

    static bool IsProtobuf(Type type) => type.IsAssignableTo(typeof(IMessage)) && !type.IsAbstract;

    static class Known<T>
    {
        public static readonly ConcurrentDictionary<Type, ValueCodec> OfClasses = new();
    }

    sealed class Protobuf(MessageParser parser) : ValueCodec
    {
        public override bool IsMutable => true;

        public override Decoded Read(ByteString bytes)
        {
            try
            {
                return new(parser.ParseFrom(bytes), null);
            }
            catch (InvalidProtocolBufferException e)
            {
                throw new InvalidDataException("A value in a durable collection is not a message of the expected type.", e);
            }
        }

        public override ByteString Write(Decoded value) =>
            ProtobufRoundTrip.Write((IMessage?)value.Value ?? throw new NotSupportedException("A collection of protobuf messages cannot hold null."));

        public override bool IsUnchanged(Decoded value, ByteString bytes)
        {
            var current = ((IMessage)value.Value!).ToByteString();
            return current.Equals(bytes) || current.Equals(parser.ParseFrom(bytes).ToByteString());
        }

        public override IEnumerable<object> PartsOf(Decoded value) => ObjectsIn(value.Value);

        static IEnumerable<object> ObjectsIn(object? value) => value switch
        {
            IMessage message =>
                message.Descriptor.Fields.InDeclarationOrder().SelectMany(field => ObjectsIn(field.Accessor.GetValue(message))).Append(message),
            System.Collections.IDictionary map => map.Values.Cast<object>().SelectMany(ObjectsIn).Append(map),
            System.Collections.IList list => list.Cast<object>().SelectMany(ObjectsIn).Append(list),
            _ => [],
        };
    }

    sealed class Json(Type type, Type grain, bool isMutable) : ValueCodec
    {
        readonly GraphSerializer _serializer = GrainJsonAttribute.SerializerOf(grain, Purpose.State);

        public override bool IsMutable => isMutable;

        public override Decoded Read(ByteString bytes) => GrainFormat.Decode(_serializer, type, bytes);

        public override ByteString Write(Decoded value)
        {
            var encoded = Encode(value);
            _serializer.Verify(encoded, encoded.Json);
            return UnsafeByteOperations.UnsafeWrap(encoded.Json);
        }

        /// <remarks>Bytes can differ without a change, because another version of the type wrote them.</remarks>
        public override bool IsUnchanged(Decoded value, ByteString bytes)
        {
            var current = Encode(value).Json;
            return bytes.Span.SequenceEqual(current) || Encode(Read(bytes)).Json.AsSpan().SequenceEqual(current);
        }

        public override bool LooksUnchanged(Decoded value, ByteString bytes)
        {
            if (IsUnchanged(value, bytes)) return true;
            try
            {
                var stored = PublicJson(Read(bytes));
                return stored.SequenceEqual(PublicJson(value)) || !stored.SequenceEqual(PublicJson(Read(bytes)));
            }
            catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException or ArgumentException)
            {
                return false; // JsonSerializer cannot write this value, so the first comparison decides.
            }
        }

        public override IEnumerable<object> PartsOf(Decoded value) => Encode(value).Findings.Seen;

        public override object?[] MembersOf(object value) =>
            _serializer.Catalog.For(value.GetType()) is ObjectCodec objects ? objects.Contract.ValuesOf(value) : [];

        Encoded Encode(Decoded value) => _serializer.Encode(type, value.Value, value.Unknown);

        ReadOnlySpan<byte> PublicJson(Decoded value) => JsonSerializer.SerializeToUtf8Bytes(value.Value, type, GrainJsonAttribute.OptionsOf(grain));
    }
}
