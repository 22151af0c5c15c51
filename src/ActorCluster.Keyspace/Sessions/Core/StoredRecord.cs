using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>
/// One of the <see cref="NestedRecords"/>. It is kept serialized, because few records are ever read, and the garbage collector would promote a dozen
/// objects for each.
/// </summary>
sealed class StoredRecord(NestedRequest request, CommandReply reply, long storedMs)
{
    /// <summary>The approximate memory of a record and its index entries, excluding its content.</summary>
    const int OverheadBytes = 256;

    /// <summary>The approximate memory of the index entry of a read or a slot.</summary>
    const int IndexEntryBytes = 100;

    readonly int _readCount = PackedNumbers.Count(request.ReadRequests);
    volatile byte[] _content = Serialize(request, reply);

    public NestedKey Key { get; } = NestedKey.OfRequest(request);

    public ulong Target { get; } = request.Target;

    public ulong Slot { get; } = request.Slot;

    public ulong Run { get; } = request.Run;

    public uint Method { get; } = request.Method;

    public uint KeepMs { get; } = request.KeepMs;

    public bool IsAtMostOnce { get; } = request.IsAtMostOnce;

    /// <summary>Gets whether a later run has needed it, so that its time begins again instead of ending.</summary>
    public bool IsRenewed { get; private set; } = request.IsRenewed;

    public long StoredMs => storedMs;

    /// <summary>Gets the requests of the reads that it carries. Few records are ever asked for them, so they stay in the content.</summary>
    public ulong[] Reads => _readCount == 0 ? [] : PackedNumbers.Unpack(PackedReads());

    /// <summary>Gets or sets the previous record of the same handler at the same target.</summary>
    public StoredRecord? Previous { get; set; }

    public StoredRecord? Next { get; set; }

    /// <summary>Gets the serialized <see cref="NestedRecord"/>, which must not be changed.</summary>
    public byte[] Content => _content;

    public long Bytes => OverheadBytes + (IndexEntryBytes * (Slot == 0 ? _readCount : _readCount + 1)) + _content.Length;

    public NestedRecord Parse() => NestedRecord.Parser.ParseFrom(_content);

    /// <summary>Returns the reply to a read, or null if the record does not carry it.</summary>
    public NestedRead? ReplyTo(ulong read) =>
        Array.IndexOf(Reads, read) is >= 0 and var index ? NestedReads.Parser.ParseFrom(Parse().Request.ReadReplies).Replies[index] : null;

    public void Replace(CommandReply final) => _content = Serialize(Parse().Request, final);

    /// <summary>Replaces the content with one that has the same requests.</summary>
    public void Replace(NestedRecord record) => _content = Serialize(record.Request, record.Reply);

    public void Renew()
    {
        var record = Parse();
        record.Request.IsRenewed = IsRenewed = true;
        _content = Serialize(record.Request, record.Reply);
    }

    ByteString PackedReads()
    {
        var request = FieldOf(_content, NestedRecord.RequestFieldNumber);
        return UnsafeByteOperations.UnsafeWrap(FieldOf(request, NestedRequest.ReadRequestsFieldNumber));
    }

    static ReadOnlyMemory<byte> FieldOf(ReadOnlyMemory<byte> message, int number)
    {
        var fields = new WireFields(message.Span);
        return fields.MoveTo(number) ? message[fields.Value] : default;
    }

    static byte[] Serialize(NestedRequest request, CommandReply reply)
    {
        var record = new NestedRecord { Request = request, Reply = reply };
        var content = new byte[record.CalculateSize()];
        record.WriteTo(content.AsSpan());
        return content;
    }
}

/// <summary>Identifies one request, or all requests to one grain, in all runs of a handler.</summary>
readonly record struct NestedKey(ulong ParentHigh, ulong ParentLow, ulong Part)
{
    public static NestedKey OfRequest(NestedRequest request) => new(request.ParentHigh, request.ParentLow, request.Request);

    public static NestedKey OfTarget(NestedRequest request) => new(request.ParentHigh, request.ParentLow, request.Target);
}
