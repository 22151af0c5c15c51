using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>
/// Closes and opens the shards of streams when partitions are split and merged. A closed shard stays with its records in the lower partition.
/// Invariant: every shard that still has records of an item is an ancestor of the item's open shard. One parent per shard is enough for that, because
/// an upper partition is merged only while it has no records, and its ancestors in other partitions are also ancestors of its lower neighbor.
/// </summary>
static class StreamShards
{
    /// <summary>A closed shard links its ancestors to its children, so it is listed until their records have long expired.</summary>
    const ulong ListedMs = 2 * ChangeLog.KeptMs;

    /// <summary>Returns the shards that a partition lists, or none if it has only its original shard.</summary>
    public static StreamLineage Read(IRowReader rows, ulong table, ulong stream) =>
        rows.TryGet(RowSpaces.LineageOf(table, stream), out var row) ? StreamLineage.Parser.ParseFrom(row) : new StreamLineage();

    /// <summary>Closes the shard of each enabled stream and opens a child in both halves.</summary>
    /// <returns>The rows of the upper half, in order.</returns>
    public static IReadOnlyList<Row> Split(IRowStore rows, DefinedTables tables, Division division)
    {
        var upper = new List<Row>();
        foreach (var table in tables.All.Where(t => t.Stream is not null).OrderBy(t => t.Id))
        {
            var key = RowSpaces.LineageOf(table.Id, table.Stream.Id);
            var (lineage, parent) = Close(rows, table.Id, table.Stream.Id, division.Partition, division.TimeMs);
            lineage.Shards.Add(ChildOf(parent, division.Partition, parent.Last));
            rows.Set(key, lineage.ToByteString());
            upper.Add(new Row(key, new StreamLineage { Shards = { ChildOf(parent, division.GonePartition, parent.Last) } }.ToByteString()));
        }

        return upper;
    }

    /// <summary>
    /// Closes the shards of both partitions and opens a child of the lower one. A stream that has no lineage in either partition, as is always the
    /// case in release 0.2.0, continues in the lower partition's original shard.
    /// </summary>
    /// <returns>The rows of the merged partition.</returns>
    public static IEnumerable<Row> Merge(IRowReader lower, IRowReader upper, Union union)
    {
        foreach (var (table, stream) in StreamsOf(lower).Union(StreamsOf(upper)))
        {
            var (lineage, parent) = Close(lower, table, stream, union.Lower, union.TimeMs);
            var (others, other) = Close(upper, table, stream, union.Upper, union.TimeMs);
            lineage.Shards.Add(others.Shards);
            lineage.Shards.Add(ChildOf(parent, union.Lower, Math.Max(parent.Last, other.Last)));
            yield return new Row(RowSpaces.LineageOf(table, stream), lineage.ToByteString());
        }
    }

    static IEnumerable<(ulong Table, ulong Stream)> StreamsOf(IRowReader rows) =>
        rows.Read(RowSpaces.AllLineages, KeyWriter.After(RowSpaces.AllLineages)).Select(row => RowSpaces.StreamOf(row.Key));

    /// <summary>Returns a partition's shards with its open shard closed, and without the shards that have expired.</summary>
    static (StreamLineage Lineage, StreamShard Closed) Close(IRowReader rows, ulong table, ulong stream, uint partition, ulong timeMs)
    {
        var shards = Read(rows, table, stream).Shards;
        if (shards.Count == 0) shards.Add(new StreamShard { Partition = partition });
        var open = shards.Single(shard => shard.ClosedMs == 0);
        var newest = ChangeLog.Newest(rows, table, stream) ?? CountRow.Read(rows, table).StreamTrimmed;
        (open.Last, open.ClosedMs) = (Math.Max(open.First, newest), Math.Max(open.OpenedMs + 1, timeMs));
        var oldest = ChangeLog.Oldest(rows, RowSpaces.RecordsOf(table, stream)) is { } record ? RowSpaces.PositionOf(record.Key) : ulong.MaxValue;
        return (new StreamLineage { Shards = { shards.Where(shard => shard.ClosedMs + ListedMs > timeMs || shard.Last >= oldest) } }, open);
    }

    static StreamShard ChildOf(StreamShard parent, uint partition, ulong after) => new()
    {
        Partition = partition,
        First = after + 1,
        OpenedMs = parent.ClosedMs,
        ParentPartition = parent.Partition,
        ParentFirst = parent.First,
    };
}
