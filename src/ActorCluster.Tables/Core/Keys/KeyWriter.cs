using System.Buffers.Binary;
using System.Text;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Keys;

/// <summary>
/// Encodes composite keys so that the bytes sort like the sequence of parts: strings in their given order, numbers by value, and binaries by unsigned
/// byte. No encoded part is a prefix of another of the same type.
/// </summary>
sealed class KeyWriter
{
    byte[] _bytes = new byte[64];

    public int Length { get; private set; }

    /// <summary>Gets the bytes written so far. The span is valid only until the next write.</summary>
    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    public KeyWriter Add(byte value)
    {
        Take(1)[0] = value;
        return this;
    }

    public KeyWriter Add(uint value)
    {
        BinaryPrimitives.WriteUInt32BigEndian(Take(4), value);
        return this;
    }

    public KeyWriter Add(ulong value)
    {
        BinaryPrimitives.WriteUInt64BigEndian(Take(8), value);
        return this;
    }

    /// <summary>Appends raw bytes, which must have a fixed length or be the last part.</summary>
    public KeyWriter AddRaw(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Take(bytes.Length));
        return this;
    }

    /// <summary>Appends the UTF-8 bytes of a string, which must be the last part.</summary>
    public KeyWriter AddRaw(string text)
    {
        Encoding.UTF8.GetBytes(text, Take(Encoding.UTF8.GetByteCount(text)));
        return this;
    }

    /// <summary>Appends a string, number or binary.</summary>
    /// <exception cref="ArgumentException">The value has another type.</exception>
    public KeyWriter Add(AttributeValue value, ValueOrder order = ValueOrder.Bytes)
    {
        switch (value.KindCase)
        {
            case AttributeValue.KindOneofCase.S:
                var start = Length;
                AddRaw(order.SortTextOf(value.S));
                if (order != ValueOrder.Bytes) SortAsUtf16(_bytes.AsSpan(start..Length));
                End(start);
                break;
            case AttributeValue.KindOneofCase.B:
                var first = Length;
                AddRaw(value.B.Span);
                End(first);
                break;
            case AttributeValue.KindOneofCase.N:
                Length += value.ToNumber().WriteOrdered(Room(TableNumber.MaxOrderedBytes));
                break;
            default:
                throw new ArgumentException($"a value of type {value.TypeName()} cannot be part of a key", nameof(value));
        }

        return this;
    }

    /// <summary>Appends a string or binary as a prefix, which matches all values that start with it.</summary>
    public KeyWriter AddStart(AttributeValue value, ValueOrder order = ValueOrder.Bytes)
    {
        Add(value, order == ValueOrder.Bytes ? order : ValueOrder.Ordinal);
        Length -= 2; // drops the terminator
        return this;
    }

    public byte[] ToArray() => Written.ToArray();

    /// <summary>Returns the smallest key above all keys with the given prefix, or null if there is none.</summary>
    public static byte[]? After(ReadOnlySpan<byte> start)
    {
        var length = start.Length;
        while (length > 0 && start[length - 1] == 0xff) length--;
        if (length == 0) return null;
        var next = start[..length].ToArray();
        next[^1]++;
        return next;
    }

    /// <summary>In UTF-16, U+E000 to U+FFFF follow the surrogates. So their lead bytes move above all that UTF-8 uses.</summary>
    static void SortAsUtf16(Span<byte> utf8)
    {
        utf8.Replace((byte)0xee, (byte)0xf5);
        utf8.Replace((byte)0xef, (byte)0xf6);
    }

    /// <summary>Terminates a string or binary: 00 is escaped as 00 FF, and 00 01 is the terminator, so a value sorts before its extensions.</summary>
    void End(int start)
    {
        var from = Length;
        Take(Written[start..].Count((byte)0));
        for (var to = Length; to > from;)
        {
            var value = _bytes[--from];
            if (value == 0) _bytes[--to] = 0xff;
            _bytes[--to] = value;
        }

        Add((byte)0).Add((byte)1);
    }

    Span<byte> Take(int count)
    {
        var room = Room(count)[..count];
        Length += count;
        return room;
    }

    Span<byte> Room(int count)
    {
        if (_bytes.Length - Length < count) Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, Length + count));
        return _bytes.AsSpan(Length);
    }
}
