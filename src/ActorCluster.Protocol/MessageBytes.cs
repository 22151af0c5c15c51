using Google.Protobuf;

namespace ActorCluster.Protocol;

/// <summary>Serializes protobuf messages on the paths that every request takes.</summary>
static class MessageBytes
{
    /// <summary>Returns the same bytes as <c>ToByteString</c>, without allocating a stream or clearing the array first.</summary>
    public static ByteString Serialize(this IMessage message)
    {
        var size = message.CalculateSize();
        if (size == 0) return ByteString.Empty;
        var bytes = GC.AllocateUninitializedArray<byte>(size);
        message.WriteTo(bytes.AsSpan());
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    /// <summary>Returns the items of a field, which must not change meanwhile. The field's own enumerator is allocated on the heap.</summary>
    public static ReadOnlySpan<T> AsSpan<T>(this Google.Protobuf.Collections.RepeatedField<T> field) => UnsafeCollectionOperations.AsSpan(field);

    /// <summary>Parses a message except for one length-delimited field, whose bytes it returns without copying them.</summary>
    /// <returns>Whether the message has that field.</returns>
    public static bool TryParseWithout<T>(
        this MessageParser<T> parser, ReadOnlyMemory<byte> bytes, int field, out T message, out ReadOnlyMemory<byte> value) where T : IMessage<T>
    {
        var span = bytes.Span;
        var fields = new WireFields(span);
        var hasField = fields.MoveTo(field);
        (message, value) = hasField ? (parser.ParseFrom(span[..fields.Start]), bytes[fields.Value]) : (parser.ParseFrom(span), default);
        if (hasField && span[fields.Value.End..] is { IsEmpty: false } rest) message.MergeFrom(rest);
        return hasField;
    }
}
