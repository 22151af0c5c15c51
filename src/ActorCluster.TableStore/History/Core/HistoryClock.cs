using System.Buffers.Binary;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Tables.Keys;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>
/// The time by which a partition dates changes in the history of its tables. It is the partition's time, raised to the commit time of every
/// transaction that the partition has resolved. Invariant: the times of an item's changes never fall, whatever the skew between the partitions. It is
/// a separate clock so that a node whose clock is ahead cannot expire the sessions of other partitions.
/// </summary>
static class HistoryClock
{
    public static ulong NowMs(IRowReader rows, ulong partitionMs) =>
        rows.TryGet(RowSpaces.HistoryClock, out var row) ? Math.Max(partitionMs, TimeOf(row)) : partitionMs;

    public static void Advance(IRowStore rows, ulong partitionMs, ulong toMs)
    {
        if (toMs > partitionMs && toMs > NowMs(rows, partitionMs))
            rows.Set(RowSpaces.HistoryClock, UnsafeByteOperations.UnsafeWrap(new KeyWriter().Add(toMs).ToArray()));
    }

    /// <summary>
    /// Removes a batch of the changes that are dated in the future, and returns whether none is left. Their real times are unknown, so the
    /// history of their table begins now.
    /// </summary>
    public static bool TrySetBack(IRowStore rows, DefinedTables tables, ulong nowMs)
    {
        const int rowsPerEntry = 256;
        tables.Oldest.Forget();
        foreach (var table in tables.All.Where(table => table.History is not null).OrderBy(table => table.Id))
        {
            var sinceMs = table.History.SinceMs;
            var end = KeyWriter.After(RowSpaces.PastOf(table.Id, sinceMs));
            var future = rows.Read(RowSpaces.PastFrom(table.Id, sinceMs, nowMs + 1), end).Take(rowsPerEntry).ToArray();
            foreach (var row in future) rows.Remove(row.Key);
            var counts = new CountRow(rows, table.Id);
            counts.RemoveFuture(nowMs, future.Sum(row => row.Value.Length));
            counts.Save();
            if (future.Length == rowsPerEntry) return false;
        }

        rows.Remove(RowSpaces.HistoryClock);
        return true;
    }

    public static ulong TimeOf(ByteString row) => BinaryPrimitives.ReadUInt64BigEndian(row.Span);
}
