using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Tables;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>
/// The item and byte counts of a table and its indexes, stored as one row. The encoding is canonical: ordered by index, omitting empty ones.
/// </summary>
sealed class CountRow(IRowStore rows, ulong table)
{
    TableCounts? _counts;

    public static TableCounts Read(IRowReader rows, ulong table) => rows.TryGet(RowSpaces.CountsOf(table), out var row)
        ? TableCounts.Parser.ParseFrom(row.Span)
        : new TableCounts();

    TableCounts Counts => _counts ??= Read(rows, table);

    /// <summary>The size of the table's retained stream records.</summary>
    public ulong StreamBytes => Counts.StreamBytes;

    /// <param name="index">The index ID, or 0 for the table itself.</param>
    /// <param name="items">The change in the number of items.</param>
    /// <param name="bytes">The change in the number of bytes.</param>
    public void Add(uint index, int items, long bytes)
    {
        if (items == 0 && bytes == 0) return;
        var counts = Counts.Indexes;
        var at = 0;
        while (at < counts.Count && counts[at].Index < index) at++;
        if (at == counts.Count || counts[at].Index > index) counts.Insert(at, new IndexState { Index = index });
        // The counts are estimates after a split.
        counts[at].Items = (ulong)Math.Max(0, (long)counts[at].Items + items);
        counts[at].Bytes = (ulong)Math.Max(0, (long)counts[at].Bytes + bytes);
        if (counts[at].Items == 0) counts.RemoveAt(at);
    }

    /// <summary>Removes the counts of a deleted index.</summary>
    public void Forget(uint index)
    {
        if (Counts.Indexes.FirstOrDefault(i => i.Index == index) is { } count) Counts.Indexes.Remove(count);
    }

    public void AddRecord(int bytes) => Counts.StreamBytes += (ulong)bytes;

    /// <summary>Notes that the partition lacks the stream records before a position, unless it still retains some.</summary>
    public void BeginStreams(ulong position)
    {
        if (Counts.StreamBytes == 0) Counts.StreamTrimmed = Math.Max(Counts.StreamTrimmed, position - 1);
    }

    /// <summary>Accounts for a removed stream record.</summary>
    public void RemoveRecord(ulong position, int bytes)
    {
        Counts.StreamBytes -= (ulong)bytes;
        Counts.StreamTrimmed = position;
    }

    /// <summary>The size of the table's retained item history.</summary>
    public ulong HistoryBytes => Counts.HistoryBytes;

    /// <summary>Gets the time of the last change that was removed from the history.</summary>
    public ulong HistoryTrimmedMs => Counts.HistoryTrimmedMs;

    /// <summary>Notes that the partition has not recorded the changes up to a time.</summary>
    public void BeginHistory(ulong timeMs) => Counts.HistoryFromMs = timeMs;

    public void AddPast(int bytes) => Counts.HistoryBytes += (ulong)bytes;

    /// <summary>Accounts for a removed history row.</summary>
    /// <param name="timeMs">The time of the change, or 0 if its history has ended.</param>
    /// <param name="bytes">The row's size.</param>
    public void RemovePast(ulong timeMs, int bytes)
    {
        Counts.HistoryBytes -= Math.Min(Counts.HistoryBytes, (ulong)bytes); // after a split it is not exact
        // After a merge, the oldest row may be older than what the other partition had already removed.
        if (Counts.HistoryFromMs > 0) Counts.HistoryFromMs = Math.Max(Counts.HistoryFromMs, Counts.HistoryTrimmedMs);
        if (timeMs > 0) Counts.HistoryTrimmedMs = timeMs;
    }

    /// <summary>Accounts for removed history rows that were dated after now.</summary>
    public void RemoveFuture(ulong nowMs, int bytes)
    {
        Counts.HistoryBytes -= Math.Min(Counts.HistoryBytes, (ulong)bytes);
        Counts.HistoryFromMs = bytes > 0 ? nowMs : Math.Min(Counts.HistoryFromMs, nowMs);
        Counts.HistoryTrimmedMs = Math.Min(Counts.HistoryTrimmedMs, nowMs);
    }

    public void Save()
    {
        if (_counts is not null) rows.Set(RowSpaces.CountsOf(table), _counts.ToByteString());
    }
}
