using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Keys;
using ActorCluster.TableStore.Transactions;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>Executes the writes of one log entry: it validates all of them first, then applies all or none.</summary>
/// <param name="rows">The rows that hold the items.</param>
/// <param name="locks">The items locked by transactions.</param>
/// <param name="items">Applies the changes.</param>
sealed class ItemWriter(IRowReader rows, ItemLocks locks, EntryRows items)
{
    public const int MaxReturnedBytes = TableStoreLimits.ReturnedBytes;

    /// <summary>Writes items.</summary>
    /// <param name="writes">The writes and their tables.</param>
    /// <param name="transaction">The transaction that locks the items and changes them on commit, or null to change them now.</param>
    /// <param name="puts">The items that <see cref="WriteCommand"/> has left as bytes, or null if the writes contain their whole items.</param>
    public ItemsWritten Write(
        IReadOnlyList<(TableDefinition Table, ItemWrite Write)> writes, TransactionId? transaction = null, IReadOnlyList<SizedItem>? puts = null)
    {
        var planned = new PlannedWrite[writes.Count];
        var places = new HashSet<string>(StringComparer.Ordinal);
        var refused = false;
        for (var i = 0; i < planned.Length; i++)
        {
            planned[i] = Plan(writes[i].Table, writes[i].Write, puts?[i]);
            if (planned.Length > 1 && !places.Add(Convert.ToBase64String(planned[i].RowKey)))
                planned[i] = planned[i].Refuse("an item is written twice");
            refused |= planned[i].Refusal != WriteRefusal.Accepted;
        }

        if (!refused && transaction is not null) locks.Lock(transaction, planned);
        var reply = new ItemsWritten { Refused = refused };
        var returned = 0;
        for (var i = 0; i < planned.Length; i++)
        {
            if (!refused && transaction is null) items.Of(planned[i].Table).Change(planned[i].Place, planned[i].Old, planned[i].New);
            var report = planned[i].Report(writes[i].Write, refused);
            returned += report.Old.Length + report.New.Length;
            if (i > 0 && returned > MaxReturnedBytes) report.Old = report.New = ByteString.Empty;
            reply.Items.Add(report);
        }

        return reply;
    }

    /// <summary>Writes the item that a transaction has prepared.</summary>
    public void Write(TableDefinition table, byte[] place, LockedItem locked, ulong commitMs)
    {
        if (!locked.Changes) return;
        items.Of(table).Change(place, Find(table, place), locked.Item.Length == 0 ? default : new SizedItem(table, locked.Item), commitMs);
    }

    SizedItem Find(TableDefinition table, byte[] place) =>
        rows.TryGet(RowSpaces.Item(table.Id, place), out var row) ? new SizedItem(table, StoredItem.Of(row).Bytes) : default;

    PlannedWrite Plan(TableDefinition table, ItemWrite write, SizedItem? put)
    {
        var place = TableKeys.PlaceOf(table, write.ChangeCase == ItemWrite.ChangeOneofCase.Put ? write.Put : write.Key);
        var known = Find(table, place);
        var planned = new PlannedWrite(table, place, known, known);
        if (locks.Find(table.Id, place) is { } locked) return planned with { Refusal = WriteRefusal.Conflict, LockedBy = locked.Transaction };
        var old = write.Condition is null && write.ChangeCase != ItemWrite.ChangeOneofCase.Update ? null : known.Build();
        if (write.Condition is { } condition && !condition.Holds(old ?? new Item())) return planned with { Refusal = WriteRefusal.ConditionFailed };
        switch (write.ChangeCase)
        {
            case ItemWrite.ChangeOneofCase.Put:
                return Checked(planned with { New = put ?? new SizedItem(write.Put) }, isUpdate: false);
            case ItemWrite.ChangeOneofCase.Update:
                var changed = old ?? write.Key.Clone();
                try
                {
                    write.Update.Apply(changed);
                    if (!TableKeys.Has(table, changed) || !TableKeys.PlaceOf(table, changed).AsSpan().SequenceEqual(place))
                        return planned.Refuse("an update cannot change the key");
                }
                catch (UpdateException e)
                {
                    return planned.Refuse(e.Message);
                }

                return Checked(planned with { New = new SizedItem(changed) }, isUpdate: true);
            case ItemWrite.ChangeOneofCase.Delete:
                return planned with { New = default };
            default:
                return planned;
        }
    }

    static PlannedWrite Checked(PlannedWrite planned, bool isUpdate) =>
        (ItemRules.CheckSize(planned.New.Size, planned.New.Depth, planned.New.Bytes.Length, isUpdate)
            ?? ItemRules.CheckIndexes(planned.Table, planned.New.Indexed!)) is { } wrong
            ? planned.Refuse(wrong)
            : planned;
}

/// <summary>The planned effect of a write. The old and new items are the same object if nothing changes.</summary>
readonly record struct PlannedWrite(
    TableDefinition Table, byte[] Place, SizedItem Old, SizedItem New, WriteRefusal Refusal = WriteRefusal.Accepted, string Message = "")
{
    /// <summary>Whether the write changes the item. False for a condition check or a delete of a missing item.</summary>
    public bool Changes => !ReferenceEquals(Old.Indexed, New.Indexed);

    /// <summary>The transaction that holds the item's lock, if that caused the rejection.</summary>
    public TransactionId? LockedBy { get; init; }

    public byte[] RowKey => RowSpaces.Item(Table.Id, Place);

    public PlannedWrite Refuse(string message) => this with { Refusal = WriteRefusal.Invalid, Message = message };

    public ItemWritten Report(ItemWrite write, bool refused)
    {
        var existed = Old.Indexed is not null;
        var report = new ItemWritten { Refusal = Refusal, Message = Message, Existed = existed, OldSize = (uint)Old.Size, LockedBy = LockedBy };
        if (refused)
        {
            if (write.ReturnOldWhenRefused && Refusal == WriteRefusal.ConditionFailed) report.Old = Old.Bytes;
            return report;
        }

        report.NewSize = (uint)New.Size;
        if (write.ReturnOld) report.Old = Old.Bytes;
        if (write.ReturnNew) report.New = New.Bytes;
        return report;
    }
}
