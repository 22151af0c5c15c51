using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using Google.Protobuf;

namespace ActorCluster.TableStore.Transactions;

/// <summary>
/// The items that transactions have locked in this partition, and their prepared values. Invariant: a transaction is listed as prepared as long as it
/// holds a lock.
/// </summary>
sealed class ItemLocks
{
    readonly IRowStore _rows;
    int _count;

    public ItemLocks(IRowStore rows)
    {
        _rows = rows;
        _count = Prepared.Count();
    }

    /// <summary>The number of transactions that hold locks here. Any thread may read it.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>The transactions that hold locks here, ordered by deadline.</summary>
    public IEnumerable<TransactionId> Prepared =>
        _rows.Read(RowSpaces.AllPrepared, KeyWriter.After(RowSpaces.AllPrepared)).Select(row => RowSpaces.TransactionOf(row.Key));

    /// <summary>Returns an item's lock and prepared value, or null.</summary>
    public LockedItem? Find(ulong table, ReadOnlySpan<byte> place) =>
        Count > 0 && _rows.TryGet(RowSpaces.Lock(table, place), out var row) ? LockedItem.Parser.ParseFrom(row) : null;

    /// <summary>Returns whether a lock prevents an expired item from being removed now.</summary>
    public bool HoldsBack(ulong table, ReadOnlySpan<byte> place)
    {
        var isLocked = Find(table, place) is not null;
        HasHeldBack |= isLocked;
        return isLocked;
    }

    /// <summary>
    /// Whether a lock has delayed an expiry since a transaction last ended here. It is not replicated, because a new leader checks for due work
    /// anyway.
    /// </summary>
    public bool HasHeldBack { get; set; }

    public bool Has(TransactionId transaction) => Count > 0 && _rows.TryGet(RowSpaces.PreparedBy(transaction), out _);

    /// <summary>Locks items for a transaction.</summary>
    public void Lock(TransactionId transaction, IEnumerable<PlannedWrite> writes)
    {
        var key = RowSpaces.PreparedBy(transaction);
        var prepared = new PreparedTransaction();
        if (_rows.TryGet(key, out var before)) prepared.MergeFrom(before);
        else Volatile.Write(ref _count, _count + 1);
        foreach (var write in writes)
        {
            var locked = new LockedItem { Transaction = transaction, Changes = write.Changes };
            if (write.Changes) locked.Item = write.New.Bytes;
            var place = RowSpaces.Lock(write.Table.Id, write.Place);
            _rows.Set(place, locked.ToByteString());
            prepared.Locks.Add(UnsafeByteOperations.UnsafeWrap(place));
        }

        _rows.Set(key, prepared.ToByteString());
    }

    /// <summary>Releases all locks of a transaction. Locks in a dropped table may already be gone.</summary>
    /// <returns>The prepared writes.</returns>
    public IReadOnlyList<(ulong Table, byte[] Place, LockedItem Item)> Release(TransactionId transaction)
    {
        var key = RowSpaces.PreparedBy(transaction);
        if (Count == 0 || !_rows.TryGet(key, out var row)) return [];
        var released = new List<(ulong, byte[], LockedItem)>();
        foreach (var place in PreparedTransaction.Parser.ParseFrom(row).Locks.Select(l => l.ToByteArray()))
        {
            if (!_rows.TryGet(place, out var locked)) continue;
            _rows.Remove(place);
            var (table, item) = RowSpaces.LockedBy(place);
            released.Add((table, item, LockedItem.Parser.ParseFrom(locked)));
        }

        _rows.Remove(key);
        Volatile.Write(ref _count, _count - 1);
        return released;
    }
}
