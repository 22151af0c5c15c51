using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>
/// Changes items within one log entry, along with their index rows, counts and change records. Invariant: an index that is being built covers exactly
/// the items before its build position.
/// </summary>
sealed class ItemRows(IRowStore rows, DefinedTables tables, TableDefinition table, in ApplyContext context)
{
    readonly ApplyContext _context = context;
    readonly CountRow _counts = new(rows, table.Id);
    ushort _changes;
    ByteString? _removal;

    /// <summary>When maintenance is due for these changes, or the maximum value if never.</summary>
    public ulong EarliestMs { get; private set; } = ulong.MaxValue;

    /// <summary>Sets or removes an item.</summary>
    /// <param name="place">Its place.</param>
    /// <param name="before">The current item, or null if it does not exist.</param>
    /// <param name="after">The new item, or null to delete it.</param>
    /// <param name="commitMs">The commit time of the change's transaction, or 0 if the change happens now.</param>
    public void Change(byte[] place, Item? before, Item? after, ulong commitMs = 0) =>
        Change(place, new SizedItem(before), new SizedItem(after), expiryKey: null, commitMs);

    /// <inheritdoc cref="Change(byte[], Item?, Item?, ulong)"/>
    public void Change(byte[] place, SizedItem was, SizedItem will, ulong commitMs = 0) => Change(place, was, will, expiryKey: null, commitMs);

    /// <summary>Removes an item that has expired, given its row and the key of its row in the expiry index.</summary>
    public void Expire(byte[] place, ByteString? row, byte[] expiryKey) =>
        Change(place, row is null ? default : new SizedItem(table, StoredItem.Of(row).Bytes), default, expiryKey, commitMs: 0);

    void Change(byte[] place, SizedItem was, SizedItem will, byte[]? expiryKey, ulong commitMs)
    {
        var (before, after) = (was.Indexed, will.Indexed);
        if (ReferenceEquals(before, after)) return; // a condition check, or a delete of a missing item
        var key = RowSpaces.Item(table.Id, place);
        if (after is null)
        {
            rows.Remove(key);
            rows.Set(RowSpaces.Removal(place), _removal ??= new StoredItem(_context.Index, ByteString.Empty).ToRow());
        }
        else
        {
            rows.Set(key, new StoredItem(_context.Index, will.Bytes).ToRow());
        }

        _counts.Add(0, (after is null ? 0 : 1) - (before is null ? 0 : 1), will.Size - was.Size);
        foreach (var index in table.Indexes) Move(index, place, was, will);
        if (expiryKey is not null && tables.IsBuiltAt(table.Id, table.Expiry.Id, place)) rows.Remove(expiryKey);
        else if (table.Expiry is { } expiry) Move(expiry, place, was, will);
        if ((table.Stream is null && table.History is null) || was.HasSameContent(will)) return;
        var position = ChangeLog.FirstPositionOf(_context.Index) + _changes++;
        if (table.Stream is { } stream) Record(stream, was, will, hasExpired: expiryKey is not null, position);
        if (table.History is not { } history) return;
        var timeMs = commitMs > 0 ? commitMs : HistoryClock.NowMs(rows, _context.TimeMs);
        // The count cannot show whether there was history before, because it is not exact after a split.
        EarliestMs = Math.Min(EarliestMs, ItemHistoryRows.EndOf(timeMs, history));
        ItemHistoryRows.Keep(tables.Oldest, _counts, table, place, was, will, timeMs, position);
    }

    /// <summary>Adds an existing item to an index that is being built.</summary>
    public void Index(TableIndex index, byte[] place, Item item) => Move(index, place, default, new SizedItem(item), isBuilding: true);

    /// <summary>Saves the counts. Call it after the last change.</summary>
    public void Complete() => _counts.Save();

    void Move(TableIndex index, byte[] place, SizedItem before, SizedItem after, bool isBuilding = false)
    {
        if (!isBuilding && !tables.IsBuiltAt(table.Id, index.Id, place)) return;
        var from = before.Indexed is null ? null : TableKeys.PlaceOf(table, index, before.Indexed, place);
        var to = after.Indexed is null ? null : TableKeys.PlaceOf(table, index, after.Indexed, place);
        if (from is null && to is null) return;
        if (from is null || to is null || !from.AsSpan().SequenceEqual(to))
        {
            if (from is not null) rows.Remove(RowSpaces.Index(table.Id, index.Id, from));
            // The value is the length of the item's row key at the end of the index key.
            if (to is not null)
                rows.Set(RowSpaces.Index(table.Id, index.Id, to), UnsafeByteOperations.UnsafeWrap(new KeyWriter().Add((uint)place.Length).ToArray()));
        }

        if (ReferenceEquals(index, table.Expiry))
        {
            if (to is not null) EarliestMs = Math.Min(EarliestMs, Expiry.TimeOf(index, after.Indexed!));
            return;
        }

        var was = from is null ? 0 : Projections.SizeIn(table, index, before.Indexed!, before.Size);
        var will = to is null ? 0 : Projections.SizeIn(table, index, after.Indexed!, after.Size);
        _counts.Add(index.Id, (to is null ? 0 : 1) - (from is null ? 0 : 1), will - was);
    }

    void Record(TableStream stream, SizedItem was, SizedItem will, bool hasExpired, ulong position)
    {
        var (before, after) = (was.Indexed, will.Indexed);
        var record = new StreamRecord
        {
            TimeMs = _context.TimeMs,
            Key = (after ?? before)!.Only(TableKeys.NamesOf(table)),
            Event = before is null ? StreamEvent.Inserted : after is null ? StreamEvent.Removed : StreamEvent.Modified,
            Old = stream.HasOld ? was.Bytes : ByteString.Empty,
            New = stream.HasNew ? will.Bytes : ByteString.Empty,
            Expired = hasExpired,
        };
        if (_counts.StreamBytes == 0) EarliestMs = Math.Min(EarliestMs, record.TimeMs + ChangeLog.KeptMs);
        ChangeLog.Append(tables.Oldest, _counts, RowSpaces.Record(table.Id, stream.Id, position), record, table.Id);
    }
}
