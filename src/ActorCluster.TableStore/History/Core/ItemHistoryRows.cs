using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>
/// A partition's item history for point-in-time recovery: each item as it was before each change. Reverting those changes on the current items
/// reconstructs the table at any point in time.
/// </summary>
static class ItemHistoryRows
{
    const ulong DayMs = 24 * 60 * 60 * 1000;

    public const int MaxBytes = TableStoreLimits.HistoryBytes;

    /// <summary>Records an item's state before a change, and trims the history to its size limit.</summary>
    /// <param name="rows">The partition's rows.</param>
    /// <param name="counts">The table's counts.</param>
    /// <param name="table">The table, which must keep a history.</param>
    /// <param name="place">The item's row key.</param>
    /// <param name="before">The previous item, which is missing if it did not exist.</param>
    /// <param name="after">The new item, which is missing if it is deleted.</param>
    /// <param name="timeMs">The time of the change: its transaction's commit time, or the history clock.</param>
    /// <param name="position">The position of the change in the log.</param>
    public static void Keep(
        OldestRows rows, CountRow counts, TableDefinition table, byte[] place, SizedItem before, SizedItem after, ulong timeMs, ulong position)
    {
        if (timeMs < counts.HistoryTrimmedMs) return; // The transaction was resolved after its part of the history had been removed.
        var record = new StreamRecord
        {
            TimeMs = timeMs,
            Key = (after.Indexed ?? before.Indexed)!.Only(TableKeys.NamesOf(table)),
            Old = before.Bytes,
        };
        var row = record.ToByteString();
        rows.Add(RowSpaces.Past(table.Id, table.History.SinceMs, timeMs, place, position), row);
        counts.AddPast(row.Length);
        while (counts.HistoryBytes > MaxBytes && rows.Remove(RowSpaces.PastOf(table.Id)) is { } oldest)
            counts.RemovePast(RowSpaces.TimesOf(oldest.Key).TimeMs, oldest.Bytes);
    }

    /// <summary>Returns when a row expires, or 0 (now) if its history has ended.</summary>
    public static ulong EndOf(Row past, TableDefinition? table)
    {
        var (sinceMs, timeMs) = RowSpaces.TimesOf(past.Key);
        return table?.History is { } history && history.SinceMs == sinceMs ? EndOf(timeMs, history) : 0;
    }

    public static ulong EndOf(ulong timeMs, TableHistory history) => timeMs + (history.Days * DayMs);

    public static void Remove(IRowStore rows, CountRow counts, Row past)
    {
        rows.Remove(past.Key);
        counts.RemovePast(RowSpaces.TimesOf(past.Key).TimeMs, past.Value.Length);
    }

    /// <summary>Reads previous item states, newest change first.</summary>
    public static StreamRead Read(IRowReader rows, TableDefinition table, ReadStream request)
    {
        var read = new StreamRead();
        if (table.History is not { } history) return read;
        var counts = CountRow.Read(rows, table.Id);
        read.KnownFromMs = Math.Max(history.SinceMs, Math.Max(counts.HistoryFromMs, counts.HistoryTrimmedMs));
        if (request.OnlyEnd) return read;
        var from = RowSpaces.PastFrom(table.Id, history.SinceMs, request.AfterMs + 1);
        var to = KeyWriter.After(RowSpaces.PastOf(table.Id, history.SinceMs))!;
        if (request.Before.Length > 0 && request.Before.Span.SequenceCompareTo(to) < 0) to = request.Before.ToByteArray();
        var (limit, bytes) = (request.Limit is 0 or > TableStoreLimits.ResponseRecords ? TableStoreLimits.ResponseRecords : (int)request.Limit, 0);
        foreach (var row in rows.Read(from, to, backwards: true))
        {
            read.Records.Add(StreamRecord.Parser.ParseFrom(row.Value));
            bytes += row.Value.Length;
            if (read.Records.Count < limit && bytes < TableStoreLimits.ResponseBytes) continue;
            read.Before = ByteString.CopyFrom(row.Key);
            break;
        }

        return read;
    }
}
