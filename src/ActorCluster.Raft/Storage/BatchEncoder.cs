using System.Buffers.Binary;
using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using Google.Protobuf;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// Encodes one batch in a reusable buffer, so that the append path allocates nothing per record. A record's checksum depends on its position, so each
/// batch starts with its segment and offset.
/// </summary>
sealed class BatchEncoder
{
    /// <summary>The largest buffer that is retained. A buffer that a large batch grew beyond this size is released after that batch.</summary>
    const int KeptBufferBytes = 4 * 1024 * 1024;

    byte[] _buffer = new byte[64 * 1024];
    int _length;
    int _records;
    ulong _segment;
    long _offset;

    /// <summary>Gets the size in bytes of the current batch.</summary>
    public int Length => _length;

    /// <summary>Returns an upper bound for the encoded size of a write, excluding the batch's start record and padding.</summary>
    public static long SizeBound(LogWrite write)
    {
        long size = 4 * LogFormat.RecordHeaderBytes + sizeof(ulong);
        if (write.Snapshot is { } snapshot) size += snapshot.CalculateSize();
        if (write.Config is { } config) size += config.CalculateSize();
        if (write.Suspected is { } suspicion) size += LogFormat.RecordHeaderBytes + Encoding.UTF8.GetMaxByteCount(suspicion.Reason.Length);
        for (var i = 0; i < write.Entries.Count; i++) size += LogFormat.RecordHeaderBytes + write.Entries[i].Payload.Length;
        return size;
    }

    /// <summary>Returns an upper bound for the size that <see cref="Table"/> encodes for a group.</summary>
    public static long TableBound(GroupTail tail) =>
        6 * LogFormat.RecordHeaderBytes + sizeof(ulong) + tail.Config.CalculateSize() + (tail.Snapshot?.CalculateSize() ?? 0)
        + Encoding.UTF8.GetMaxByteCount((tail.Suspicion?.Reason.Length ?? 0) + (tail.ForcedRecovery?.Length ?? 0));

    /// <summary>Returns an upper bound for the size of a batch whose records have the given total size.</summary>
    public static long BatchBound(long recordBytes) => LogFormat.AlignUp(LogFormat.BatchStartBytes + recordBytes);

    public void Begin(ulong segment, long offset)
    {
        _segment = segment;
        _offset = offset;
        _length = LogFormat.BatchStartBytes;
        _records = 0;
    }

    public void HardState(GroupId group, in HardState state)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(Body(sizeof(ulong)), state.Vote.Value);
        Seal(sizeof(ulong), RecordKind.HardState, detail: 0, group.Value, state.Commit, state.Term);
    }

    public void Entry(GroupId group, Entry entry)
    {
        var payload = entry.Payload.Span;
        payload.CopyTo(Body(payload.Length));
        Seal(payload.Length, RecordKind.Entry, (byte)entry.Kind, group.Value, entry.Index, entry.Term);
    }

    public void Snapshot(GroupId group, SnapshotMeta snapshot, bool replacesLog)
    {
        var size = snapshot.CalculateSize();
        snapshot.WriteTo(Body(size));
        Seal(size, RecordKind.Snapshot, replacesLog ? LogFormat.SnapshotReplacesLog : (byte)0, group.Value, snapshot.Index, snapshot.Term);
    }

    public void Create(GroupId group, GroupConfig config)
    {
        var size = config.CalculateSize();
        config.WriteTo(Body(size));
        Seal(size, RecordKind.Create, detail: 0, group.Value, index: 0, term: 0);
    }

    public void Delete(GroupId group) => Seal(bodyBytes: 0, RecordKind.Delete, detail: 0, group.Value, index: 0, term: 0);

    public void Extent(GroupId group, ulong last, ulong lastTerm) =>
        Seal(bodyBytes: 0, RecordKind.Extent, detail: 0, group.Value, last, lastTerm);

    /// <param name="group">The group.</param>
    /// <param name="suspicion">The reason why the replica is suspect, or null if it is trusted again.</param>
    public void Suspicion(GroupId group, Suspicion? suspicion)
    {
        var detail = suspicion switch
        {
            null => SuspicionDetail.Trusted,
            { TermIsLost: true } => SuspicionDetail.SuspectWithoutTerm,
            { IsForgotten: true } => SuspicionDetail.Forgotten,
            _ => SuspicionDetail.Suspect,
        };
        Text(group, RecordKind.Suspicion, (byte)detail, suspicion?.Reason ?? "");
    }

    public void ForcedRecovery(GroupId group, string note) => Text(group, RecordKind.ForcedRecovery, detail: 0, note);

    /// <summary>Encodes all of a group's log state except its entries.</summary>
    public void Table(GroupTail tail)
    {
        Create(tail.Group, tail.Config);
        HardState(tail.Group, tail.HardState);
        if (tail.Suspicion is { } suspicion) Suspicion(tail.Group, suspicion);
        if (tail.ForcedRecovery is { } note) ForcedRecovery(tail.Group, note);
        if (tail.Snapshot is { } snapshot) Snapshot(tail.Group, snapshot, replacesLog: false);
        Extent(tail.Group, tail.Last, tail.LastTerm);
    }

    /// <summary>Returns the whole batch, padded to full sectors. The span is valid until the next call to <see cref="Begin"/>.</summary>
    public ReadOnlySpan<byte> Finish(ulong batch, in LogPosition durable)
    {
        var start = _buffer.AsSpan(0, LogFormat.BatchStartBytes);
        BinaryPrimitives.WriteInt32LittleEndian(start[LogFormat.RecordHeaderBytes..], _length);
        BinaryPrimitives.WriteInt32LittleEndian(start[(LogFormat.RecordHeaderBytes + 4)..], _records);
        LogFormat.SealRecord(start, _segment, _offset, RecordKind.BatchStart, detail: 0, batch, (ulong)durable.Offset, durable.Segment);
        var padded = (int)LogFormat.AlignUp(_length);
        Reserve(padded - _length);
        _buffer.AsSpan(_length, padded - _length).Clear();
        return _buffer.AsSpan(0, padded);
    }

    public void Release()
    {
        if (_buffer.Length > KeptBufferBytes) _buffer = new byte[KeptBufferBytes];
    }

    Span<byte> Body(int bodyBytes)
    {
        Reserve(LogFormat.RecordHeaderBytes + bodyBytes);
        return _buffer.AsSpan(_length + LogFormat.RecordHeaderBytes, bodyBytes);
    }

    void Text(GroupId group, RecordKind kind, byte detail, string text)
    {
        var size = Encoding.UTF8.GetByteCount(text);
        Encoding.UTF8.GetBytes(text, Body(size));
        Seal(size, kind, detail, group.Value, index: 0, term: 0);
    }

    void Seal(int bodyBytes, RecordKind kind, byte detail, ulong group, ulong index, ulong term)
    {
        Reserve(LogFormat.RecordHeaderBytes + bodyBytes);
        var record = _buffer.AsSpan(_length, LogFormat.RecordHeaderBytes + bodyBytes);
        LogFormat.SealRecord(record, _segment, _offset + _length, kind, detail, group, index, term);
        _length += record.Length;
        _records++;
    }

    void Reserve(int more)
    {
        if (_buffer.Length - _length >= more) return;
        Array.Resize(ref _buffer, Math.Max(checked(_length + more), (int)Math.Min(2L * _buffer.Length, Array.MaxLength)));
    }
}

/// <summary>A position in the log. It marks the end of everything before it, in its own segment and in earlier ones.</summary>
readonly record struct LogPosition(ulong Segment, long Offset) : IComparable<LogPosition>
{
    public int CompareTo(LogPosition other) => Segment == other.Segment ? Offset.CompareTo(other.Offset) : Segment.CompareTo(other.Segment);

    public static bool operator >(LogPosition left, LogPosition right) => left.CompareTo(right) > 0;

    public static bool operator <(LogPosition left, LogPosition right) => left.CompareTo(right) < 0;
}
