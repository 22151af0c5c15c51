using System.Collections;
using System.Runtime.Serialization;
using Google.Protobuf;

namespace Proto.Remote;

/// <summary>
/// Replaces the two serializers of Proto.Remote 1.8, and keeps their formats. Those load any class that a peer names, also inside a batch, and a
/// message that they cannot write ends its connection, together with the other messages of its batch.
/// </summary>
static class MessageSerializers
{
    const int JsonPriority = -1000;

    /// <summary>No JSON starts with this byte. The rest of such a message is the reason why it could not be written.</summary>
    const byte Unwritten = (byte)'!';

    /// <summary>Returns the protobuf messages that were registered with the remote itself, now or later.</summary>
    public static IReadOnlyDictionary<string, MessageParser> ParsersOf(Serialization serialization) =>
        (IReadOnlyDictionary<string, MessageParser>)ProtoInternals.Get(serialization, "TypeLookup")!;

    /// <returns>Whether the remote has further serializers.</returns>
    public static bool Replace(Serialization serialization, MessageTypes types)
    {
        // No public member removes a serializer.
        var items = (IList)ProtoInternals.Get(serialization, "_serializers")!;
        foreach (var item in items.Cast<object>().ToList())
            if (ProtoInternals.Get(item, "Serializer") is ProtobufSerializer or JsonSerializer) items.Remove(item);
        var hasOthers = items.Count > 0;
        serialization.RegisterSerializer(Serialization.SERIALIZER_ID_PROTOBUF, 0, new Protobuf(types));
        serialization.RegisterSerializer(Serialization.SERIALIZER_ID_JSON, JsonPriority, new Json(serialization, types));
        return hasOthers;
    }

    /// <summary>Proto.Remote would only log an exception, and a client's request would then wait for its deadline.</summary>
    static object Reject(MessageTypes types, string reason)
    {
        if (!types.IsClient) throw new SerializationException(reason);
        types.Problems.Rejected(reason);
        return MessageRejections.OfReply(reason);
    }

    sealed class Protobuf(MessageTypes types) : ISerializer
    {
        public bool CanSerialize(object obj)
        {
            types.Learn(obj.GetType());
            return obj is IMessage;
        }

        public string GetTypeName(object message) => ((IMessage)message).Descriptor.FullName;

        public ByteString Serialize(object obj) => ((IMessage)obj).ToByteString();

        public object Deserialize(ByteString bytes, string typeName) =>
            types.FindParser(typeName)?.ParseFrom(bytes) ?? Reject(types, types.Problems.NotRegistered(typeName));
    }

    sealed class Json(Serialization serialization, MessageTypes types) : ISerializer
    {
        readonly JsonSerializer _writer = new(serialization);

        /// <summary>The application can set the options after the serializers have been replaced.</summary>
        System.Text.Json.JsonSerializerOptions Options => field ??= MessageJson.From(serialization.JsonSerializerOptions);

        public bool CanSerialize(object obj) => obj is not IMessage;

        public string GetTypeName(object message) => _writer.GetTypeName(message);

        public ByteString Serialize(object obj)
        {
            try
            {
                return UnsafeByteOperations.UnsafeWrap(System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(obj, obj.GetType(), Options));
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                var reason = $"{obj.GetType()} cannot be serialized as JSON; change the type, or use a protobuf message: {e.Message}";
                types.Problems.Rejected(reason);
                return ByteString.CopyFromUtf8($"{(char)Unwritten}{reason}");
            }
        }

        public object Deserialize(ByteString bytes, string typeName)
        {
            if (bytes.Span is [Unwritten, ..]) return Reject(types, bytes.ToStringUtf8()[1..]);
            if (types.FindJson(typeName) is not { } type) return Reject(types, types.Problems.NotRegistered(typeName));
            try
            {
                return System.Text.Json.JsonSerializer.Deserialize(bytes.Span, type, Options)
                    ?? throw new SerializationException("The message is null.");
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                return Reject(types, $"{type} cannot be deserialized from JSON; change the type, or use a protobuf message: {e.Message}");
            }
        }
    }
}
