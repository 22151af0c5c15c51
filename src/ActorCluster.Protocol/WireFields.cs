using static Google.Protobuf.WireFormat;

namespace ActorCluster.Protocol;

/// <summary>Finds the fields of a serialized protobuf message. Google.Protobuf cannot return a field's bytes without copying them.</summary>
/// <param name="message">The message.</param>
/// <param name="entersGroups">Whether the start and the end of a group count as empty fields. Otherwise, a group ends the search.</param>
ref struct WireFields(ReadOnlySpan<byte> message, bool entersGroups = false)
{
    readonly ReadOnlySpan<byte> _message = message;
    int _position;

    /// <summary>Gets the number of the current field.</summary>
    public int Number { get; private set; }

    public WireType Type { get; private set; }

    /// <summary>Gets the position of the current field's tag.</summary>
    public int Start { get; private set; }

    /// <summary>Gets the position of the current field's value, without a length prefix. It is empty for a varint.</summary>
    public Range Value { get; private set; }

    /// <summary>Moves to the next field. It returns false at the end, and at a field that is malformed.</summary>
    public bool MoveNext()
    {
        Start = _position;
        if (ReadVarint() is not { } tag) return false;
        Type = GetTagWireType((uint)tag);
        ulong? length = Type switch
        {
            WireType.Varint => ReadVarint() is null ? null : 0,
            WireType.Fixed64 => sizeof(long),
            WireType.Fixed32 => sizeof(int),
            WireType.LengthDelimited => ReadVarint(),
            WireType.StartGroup or WireType.EndGroup when entersGroups => 0,
            _ => null,
        };
        if (length is not { } bytes || bytes > (ulong)(_message.Length - _position)) return false;
        (Number, Value) = (GetTagFieldNumber((uint)tag), _position..(_position + (int)bytes));
        _position += (int)bytes;
        return true;
    }

    /// <summary>Moves to the next length-delimited field with a number.</summary>
    public bool MoveTo(int number)
    {
        while (MoveNext())
            if (Number == number && Type == WireType.LengthDelimited) return true;
        return false;
    }

    ulong? ReadVarint()
    {
        var value = 0UL;
        for (var shift = 0; shift < 64 && _position < _message.Length; shift += 7)
        {
            var next = _message[_position++];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80) return value;
        }

        return null;
    }
}
