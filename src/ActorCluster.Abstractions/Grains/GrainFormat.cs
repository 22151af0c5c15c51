using System.Reflection;
using System.Text.Json;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster;

/// <summary>Defines how a value is serialized and deserialized.</summary>
/// <param name="Name">
/// The name of the format. It is sent with the bytes, so that a receiver that expects another type reports the mismatch instead of misreading them.
/// </param>
/// <param name="Write">Serializes a value.</param>
/// <param name="Read">
/// Deserializes a value. It throws <see cref="InvalidDataException"/> or <see cref="InvalidProtocolBufferException"/> if the bytes are invalid.
/// </param>
public sealed record GrainFormat<T>(string Name, Func<T, ByteString> Write, Func<ByteString, T> Read)
{
    /// <summary>Gets the interface method whose arguments have this format, or null.</summary>
    internal MethodInfo? Method { get; init; }

    /// <summary>Gets the interface through which that method is called, or null.</summary>
    internal Type? Contract { get; init; }
}

/// <summary>Provides the built-in serialization formats.</summary>
public static class GrainFormat
{
    /// <summary>Returns the format of a protobuf message type.</summary>
    public static GrainFormat<T> Protobuf<T>() where T : class, IMessage<T>, new() => OfProtobuf<T>.Format;

    /// <summary>
    /// Returns the JSON format of a type. Writing verifies that the value can be read back unchanged, and otherwise throws a
    /// <see cref="NotSupportedException"/> that names the member.
    /// </summary>
    /// <param name="contract">A type whose <see cref="GrainJsonAttribute"/> may supply options. Null: the default options apply.</param>
    public static GrainFormat<T> Json<T>(Type? contract = null)
    {
        var serializer = GrainJsonAttribute.SerializerOf(contract);
        return new("json", new JsonWriter<T>(serializer, contract).Write, bytes => (T)Decode(serializer, typeof(T), bytes).Value!);
    }

    /// <summary>
    /// Returns the JSON format of a type for values that another version of the application may have written. Reading fails if a property seems to
    /// have been renamed, instead of returning its default.
    /// </summary>
    public static GrainFormat<T> VersionedJson<T>() => Json<T>() with
    {
        Read = static bytes => Decode(GrainJsonAttribute.SerializerOf(null), typeof(T), bytes) is var read && read.Renamed is null
            ? (T)read.Value!
            : throw new InvalidDataException($"{read.Renamed}. Keep the name of a renamed property with [WireName]."),
    };

    /// <summary>
    /// Reads JSON that a user has written. It accepts the names of enum members, and rejects unknown properties, missing values and invalid nulls.
    /// </summary>
    /// <exception cref="InvalidDataException">The text is not valid JSON of the type.</exception>
    public static T ParseJson<T>(string json) => ParseJson<T>(json, isStrict: true);

    /// <inheritdoc cref="ParseJson{T}(string)"/>
    /// <param name="json">The text.</param>
    /// <param name="isStrict">Whether it must have each member of a non-nullable value type that has no default.</param>
    public static T ParseJson<T>(string json, bool isStrict)
    {
        var serializer = GrainJsonAttribute.SerializerOf(null);
        try
        {
            var editable = new EditableJson(serializer.Catalog, typeof(T));
            var stored = editable.ToStored(ByteString.CopyFromUtf8(json.Trim()).Memory, allowsNull: _ => false, "give it a value");
            using var document = JsonDocument.Parse(stored);
            var unknown = JsonMembers.FindUnknown(typeof(T), document.RootElement, GrainJsonAttribute.OptionsOf(typeof(object)));
            if (unknown is not null) throw new InvalidDataException(unknown);
            if (isStrict) editable.CheckComplete(stored);
            var value = (T)serializer.Read(typeof(T), stored)!;

            // A missing property without an initializer has become null.
            editable.ToStored(serializer.Write(typeof(T), value), allowsNull: _ => false, "add the property");
            return value;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException or NotDeployedException)
        {
            var prefix = $"Cannot deserialize {TypeNames.Display(typeof(T))}";
            throw new InvalidDataException(e.Message.StartsWith(prefix, StringComparison.Ordinal) ? e.Message : $"{prefix}: {e.Message}", e);
        }
    }

    /// <summary>Returns a function that writes the text of a reply as UTF-8, or null unless a format writes with <see cref="Json"/>.</summary>
    internal static Func<T, ByteString>? Utf8WriterOf<T>(GrainFormat<T> format) =>
        format.Write.Target is JsonWriter<T> json ? json.WriteUtf8 : null;

    /// <exception cref="InvalidDataException">The bytes are not JSON of the type.</exception>
    internal static Decoded Decode(GraphSerializer serializer, Type type, ByteString bytes, Outline? outline = null)
    {
        try
        {
            return serializer.Decode(type, bytes.Memory, outline);
        }
        catch (JsonException e)
        {
            // Only a syntax error has a line number, and its message does not name the type.
            throw new InvalidDataException(e.LineNumber is null ? e.Message : $"Cannot deserialize {TypeNames.Display(type)}: {e.Message}", e);
        }
    }

    sealed class JsonWriter<T>(GraphSerializer serializer, Type? contract)
    {
        GraphSerializer Replies => field ??= GrainJsonAttribute.ReplySerializerOf(contract);

        public ByteString Write(T value) => JsonEscapes.Fit(Write(serializer, value), Protocol.Limits.MaxValueBytes);

        public ByteString WriteUtf8(T value) => Write(Replies, value);

        static ByteString Write(GraphSerializer with, T value) => UnsafeByteOperations.UnsafeWrap(with.Write(typeof(T), value));
    }

    static class OfProtobuf<T> where T : class, IMessage<T>, new()
    {
        public static readonly GrainFormat<T> Format = new(
            new T().Descriptor.FullName,
            ProtobufRoundTrip.Write,
            static bytes =>
            {
                var message = new T();
                message.MergeFrom(bytes.Span);
                return message;
            });
    }
}
