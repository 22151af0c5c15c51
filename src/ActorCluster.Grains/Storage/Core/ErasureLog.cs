using System.Buffers.Binary;
using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>The completed erasures of a partition, which contain no identities. A split copies them, and a merge keeps those of both.</summary>
sealed class ErasureLog(IRowStore rows)
{
    const byte Records = 17;
    const int RecordsPerChunk = 128;

    volatile ErasureMark? _mark = MarkOf(rows);

    /// <summary>Gets the mark, or null before the first erasure. Any thread may read it, and none may change it.</summary>
    public ErasureMark? Mark => _mark;

    static byte[] MarkKey { get; } = [16];

    public static IEnumerable<ErasureRecord> After(IRowReader rows, ulong version) =>
        rows.Read(KeyOf(version, ulong.MaxValue), [Records + 1]).Select(row => ErasureRecord.Parser.ParseFrom(row.Value));

    public static IEnumerable<GrainStates> Chunks(IRowReader rows) => MarkOf(rows) is not { } mark
        ? []
        : After(rows, 0).Chunk(RecordsPerChunk).Select(some => new GrainStates { Erasures = { some } }).Prepend(new() { ErasureMark = mark });

    public static IEnumerable<Row> RowsOf(GrainStates chunk) => chunk.ErasureMark is { } mark
        ? [new Row(MarkKey, mark.ToByteString())]
        : chunk.Erasures.Select(record => new Row(KeyOf(record.Version, record.Hash), record.ToByteString()));

    /// <summary>The files of a merged partition are new, but those of its halves may be due, so the merged mark is due immediately.</summary>
    public static void Unite(IRowStore united, IRowReader half)
    {
        if (MarkOf(half) is not { } mark) return;
        foreach (var row in half.Read([Records], [Records + 1])) united.Set(row.Key, row.Value);
        if (MarkOf(united)?.Version > mark.Version) return;
        united.Set(MarkKey, new ErasureMark(mark) { OverdueVersion = mark.Version }.ToByteString());
    }

    public void Add(ErasureRecord seal, in ApplyContext context)
    {
        if (seal.Digests.Count > 0) rows.Set(KeyOf(context.Index, seal.Hash), new ErasureRecord(seal) { Version = context.Index }.ToByteString());
        var mark = ErasureRules.After(_mark, context.Index, context.TimeMs, seal.DelayMs);
        rows.Set(MarkKey, mark.ToByteString());
        _mark = mark;
    }

    static ErasureMark? MarkOf(IRowReader rows) => rows.TryGet(MarkKey, out var row) ? ErasureMark.Parser.ParseFrom(row) : null;

    static byte[] KeyOf(ulong version, ulong hash)
    {
        var key = new byte[17];
        key[0] = Records;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1), version);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(9), hash);
        return key;
    }
}
