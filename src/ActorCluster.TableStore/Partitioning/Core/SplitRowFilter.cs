using System.Diagnostics.CodeAnalysis;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>
/// A row store that hides rows that a split moved to another partition but that are still stored. They must be invisible, because cleanup progress
/// differs between replicas.
/// </summary>
sealed class SplitRowFilter(IRowStore rows, HashRange range) : IRowStore
{
    public long Bytes => rows.Bytes;

    public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value) => rows.TryGet(key, out value) && Belongs(new Row(key, value), range);

    public void Set(byte[] key, ByteString value) => rows.Set(key, value);

    public void Remove(byte[] key) => rows.Remove(key);

    public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards = false) => rows.Read(from, to, backwards).Where(r => Belongs(r, range));

    public IRowView Capture() => new View(rows.Capture(), range);

    public IRowLoad BeginLoad() => rows.BeginLoad();

    public void Dispose() => rows.Dispose();

    public static bool Belongs(in Row row, HashRange range) => RowSpaces.HashOf(row) is not { } hash || range.Contains(hash);

    /// <summary>
    /// Returns the upper half's initial rows. Stream records stay where the changes happened. Counting the moved rows would take time proportional to
    /// the table's size, so each half estimates its counts from its share of the hashes.
    /// </summary>
    public static IEnumerable<Row> Upper(IRowReader all, HashRange upper, HashRange whole) =>
        all.Read([], null).Where(r => Belongs(r, upper) && !RowSpaces.IsOfStream(r.Key))
            .Select(r => RowSpaces.IsCounts(r.Key) ? r with { Value = Share(r.Value, upper, whole, ofLower: false) } : r);

    /// <summary>Returns what turns all rows into those of <see cref="Upper"/> and its shards, apart from the rows that the filter hides.</summary>
    public static RowPatch PatchOf(IRowReader all, HashRange upper, HashRange whole, IEnumerable<Row> shards) => new(
        [(RowSpaces.AllRecords, [RowSpaces.Streams + 1]), (RowSpaces.AllLineages, [RowSpaces.Lineages + 1])],
        all.Read(RowSpaces.AllCounts, KeyWriter.After(RowSpaces.AllCounts))
            .Select(row => row with { Value = Share(row.Value, upper, whole, ofLower: false) }).Concat(shards));

    /// <summary>Reduces the counts to the lower half's share.</summary>
    public static void TakeShare(IRowStore rows, HashRange upper, HashRange whole)
    {
        foreach (var row in rows.Read(RowSpaces.AllCounts, KeyWriter.After(RowSpaces.AllCounts)).ToArray())
            rows.Set(row.Key, Share(row.Value, upper, whole, ofLower: true));
    }

    static ByteString Share(ByteString counted, HashRange upper, HashRange whole, bool ofLower)
    {
        var counts = TableCounts.Parser.ParseFrom(counted);
        if (!ofLower) (counts.StreamBytes, counts.StreamTrimmed) = (0, 0);
        foreach (var index in counts.Indexes) (index.Items, index.Bytes) = (Of(index.Items), Of(index.Bytes));
        counts.HistoryBytes = Of(counts.HistoryBytes);
        return counts.ToByteString();

        ulong Of(ulong number)
        {
            var goes = (ulong)((UInt128)number * (upper.Last - upper.First) / (whole.Last - whole.First));
            return ofLower ? number - goes : goes;
        }
    }

    sealed class View(IRowView view, HashRange range) : IRowView
    {
        public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value) =>
            view.TryGet(key, out value) && Belongs(new Row(key, value), range);

        public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards = false) => view.Read(from, to, backwards).Where(r => Belongs(r, range));

        public void Dispose() => view.Dispose();
    }
}
