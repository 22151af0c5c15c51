using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using ActorCluster.TableStore.Transactions;

namespace ActorCluster.TableStore;

/// <summary>
/// Performs a bounded amount of table maintenance in one log entry: removes dropped data, builds indexes, and removes expired items and records.
/// </summary>
/// <param name="rows">The partition's rows.</param>
/// <param name="tables">The partition's tables.</param>
/// <param name="locks">The items locked by transactions, which are not removed.</param>
/// <param name="context">The entry's context.</param>
/// <param name="nowMs">The leader's verified time, or 0 if it has none.</param>
sealed class TableMaintenance(IRowStore rows, DefinedTables tables, ItemLocks locks, in ApplyContext context, ulong nowMs)
{
    readonly ApplyContext _context = context;
    int _rowsLeft = 2000;
    int _bytesLeft = 4 * 1024 * 1024;

    bool IsEnough => _rowsLeft <= 0 || _bytesLeft <= 0;

    /// <returns>When more work is due, or 0 if it is due now.</returns>
    public ulong Do()
    {
        foreach (var ((table, index), chore) in tables.Chores.ToArray())
        {
            if (IsEnough) break;
            if (chore.Removes) Remove(table, index);
            else Build(tables.Find(table)!, index, chore);
        }

        if (nowMs > 0)
        {
            foreach (var table in tables.Expiring.ToArray())
                if (!IsEnough) Expire(table);
            TrimStreams();
        }

        TrimHistories();
        tables.Oldest.Forget();

        return IsEnough ? 0 : NextMs(rows, tables, nowMs);
    }

    /// <summary>Returns when a partition's next maintenance is due: 0 for now, or the maximum value if none is pending.</summary>
    /// <param name="rows">The partition's rows.</param>
    /// <param name="tables">The partition's tables.</param>
    /// <param name="sinceMs">The time up to which due work has been done.</param>
    public static ulong NextMs(IRowReader rows, DefinedTables tables, ulong sinceMs)
    {
        if (tables.Chores.Count > 0) return 0;
        var next = ulong.MaxValue;
        foreach (var table in tables.Expiring)
        {
            foreach (var row in rows.Read(Expiry.Due(table, sinceMs).From, KeyWriter.After(RowSpaces.Index(table.Id, table.Expiry.Id, []))))
            {
                next = Math.Min(next, Expiry.TimeOf(table.Expiry, IndexRow.ItemOf(rows, table.Id, row)!));
                break;
            }
        }

        foreach (var oldest in OldestOfTables(rows, RowSpaces.AllRecords, RowSpaces.RecordsOf)) next = Math.Min(next, ChangeLog.EndOf(oldest));
        foreach (var oldest in OldestOfTables(rows, RowSpaces.AllPast, RowSpaces.PastOf))
            next = Math.Min(next, ItemHistoryRows.EndOf(oldest, tables.Find(RowSpaces.TableOf(oldest.Key))));
        return next;
    }

    void Remove(ulong table, uint index)
    {
        foreach (var start in index == 0 ? RowSpaces.Of(table) : [RowSpaces.Index(table, index, [])])
        {
            var keys = rows.Read(start, KeyWriter.After(start)).Take(_rowsLeft + 1).Select(r => r.Key).ToArray();
            foreach (var key in keys.Take(_rowsLeft)) rows.Remove(key);
            _rowsLeft -= keys.Length;
            if (_rowsLeft < 0) return;
        }

        tables.Done(table, index);
        if (index == 0) return;
        var counts = new CountRow(rows, table);
        counts.Forget(index);
        counts.Save();
    }

    void Build(TableDefinition table, uint id, TableChore chore)
    {
        var index = table.Expiry is { } expiry && expiry.Id == id ? expiry : table.Indexes.First(i => i.Id == id);
        var start = RowSpaces.Item(table.Id, []);
        var items = new ItemRows(rows, tables, table, _context);
        byte[]? builtTo = null;
        foreach (var row in rows.Read(RowSpaces.Item(table.Id, chore.BuiltTo.Span), KeyWriter.After(start)).TakeWhile(r => Takes(r.Value.Length))
            .ToArray())
        {
            var place = row.Key[start.Length..];
            items.Index(index, place, StoredItem.Of(row.Value).Item);
            builtTo = [.. place, 0]; // the smallest key after this one
        }

        items.Complete();
        if (IsEnough && builtTo is not null) tables.Set(table.Id, id, new TableChore { BuiltTo = Google.Protobuf.ByteString.CopyFrom(builtTo) });
        else tables.Done(table.Id, id);
    }

    void Expire(TableDefinition table)
    {
        var items = new ItemRows(rows, tables, table, _context);
        var (from, to) = Expiry.Due(table, nowMs);
        foreach (var row in rows.Read(from, to).TakeWhile(r => Takes(r.Key.Length)).ToArray())
        {
            var place = IndexRow.PlaceOf(row);
            if (!locks.HoldsBack(table.Id, place)) items.Expire(place, IndexRow.Behind(rows, table.Id, row), row.Key);
        }

        items.Complete();
    }

    void TrimStreams()
    {
        foreach (var oldest in OldestOfTables(rows, RowSpaces.AllRecords, RowSpaces.RecordsOf).ToArray())
        {
            var table = RowSpaces.TableOf(oldest.Key);
            var counts = new CountRow(rows, table);
            foreach (var record in TakeExpired(oldest, RowSpaces.RecordsOf(table), ChangeLog.EndOf)) ChangeLog.Remove(rows, counts, record);
            counts.Save();
        }
    }

    /// <summary>Removes expired history. Rows of a history that has ended are removed regardless of the time.</summary>
    void TrimHistories()
    {
        foreach (var oldest in OldestOfTables(rows, RowSpaces.AllPast, RowSpaces.PastOf).ToArray())
        {
            var (id, counts) = (RowSpaces.TableOf(oldest.Key), new CountRow(rows, RowSpaces.TableOf(oldest.Key)));
            var table = tables.Find(id);
            foreach (var past in TakeExpired(oldest, RowSpaces.PastOf(id), row => ItemHistoryRows.EndOf(row, table)))
                ItemHistoryRows.Remove(rows, counts, past);
            counts.Save();
        }
    }

    /// <summary>Returns the first rows with a key prefix that have expired and fit in this entry's budget.</summary>
    Row[] TakeExpired(Row oldest, byte[] start, Func<Row, ulong> endOf) =>
        [.. rows.ReadToDelete(oldest.Key, KeyWriter.After(start)).TakeWhile(row => endOf(row) <= nowMs && Takes(row.Value.Length))];

    /// <summary>Returns the first row of each table that has rows in a row space.</summary>
    static IEnumerable<Row> OldestOfTables(IRowReader rows, byte[] space, Func<ulong, byte[]> startOf)
    {
        var (from, end) = (space, KeyWriter.After(space)!);
        while (from is not null && rows.Read(from, end).Take(1).ToArray() is [var first])
        {
            yield return first;
            from = KeyWriter.After(startOf(RowSpaces.TableOf(first.Key)));
        }
    }

    /// <summary>Counts a row against this entry's budget. Returns false if the budget is exhausted.</summary>
    bool Takes(int bytes)
    {
        if (IsEnough) return false;
        _rowsLeft--;
        _bytesLeft -= bytes;
        return true;
    }
}
