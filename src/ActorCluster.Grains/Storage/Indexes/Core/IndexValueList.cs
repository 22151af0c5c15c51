using System.Buffers;
using System.Buffers.Binary;
using ActorCluster.Grains.Model;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Reads the index values of one grain, as its log entries and its row hold them: for each index, the id, the length and the encoded value. Every
/// replica compares them for every turn, so reading allocates nothing. The encoding is part of the storage format and must never change.
/// </summary>
ref struct IndexValueList(ByteString values)
{
    const int HeaderBytes = sizeof(ulong) + sizeof(ushort);

    ReadOnlySpan<byte> _rest = values.Span;

    /// <summary>Returns the value of an index, which is empty if the list has none.</summary>
    public static ReadOnlySpan<byte> Find(ByteString values, ulong index)
    {
        for (var list = new IndexValueList(values); list.TryRead(out var id, out var value);)
            if (id == index) return value;
        return [];
    }

    /// <summary>Returns the number of bytes that a value takes in a list.</summary>
    public static int SizeOf(ReadOnlySpan<byte> value) => value.IsEmpty ? 0 : HeaderBytes + value.Length;

    /// <summary>Returns a list in which an index has another value. An empty value removes the index.</summary>
    public static ByteString With(ByteString values, ulong index, ReadOnlySpan<byte> replacement)
    {
        var output = new ArrayBufferWriter<byte>();
        for (var list = new IndexValueList(values); list.TryRead(out var id, out var value);)
            if (id != index) Append(output, id, value);
        Append(output, index, replacement);
        return ByteString.CopyFrom(output.WrittenSpan);
    }

    /// <summary>Appends a value to a list, unless it is empty.</summary>
    public static void Append(ArrayBufferWriter<byte> output, ulong index, ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty) return;
        var bytes = output.GetSpan(SizeOf(value));
        BinaryPrimitives.WriteUInt64BigEndian(bytes, index);
        BinaryPrimitives.WriteUInt16BigEndian(bytes[sizeof(ulong)..], (ushort)value.Length);
        value.CopyTo(bytes[HeaderBytes..]);
        output.Advance(SizeOf(value));
    }

    /// <summary>A malformed list, which only a damaged backup can contain, ends early. The values that it lacks are then computed again.</summary>
    bool TryRead(out ulong index, out ReadOnlySpan<byte> value)
    {
        index = 0;
        value = [];
        if (_rest.Length < HeaderBytes) return false;
        int length = BinaryPrimitives.ReadUInt16BigEndian(_rest[sizeof(ulong)..]);
        if (length > IndexLimits.ValueBytes || HeaderBytes + length > _rest.Length) return false;
        index = BinaryPrimitives.ReadUInt64BigEndian(_rest);
        value = _rest.Slice(HeaderBytes, length);
        _rest = _rest[(HeaderBytes + length)..];
        return true;
    }
}
