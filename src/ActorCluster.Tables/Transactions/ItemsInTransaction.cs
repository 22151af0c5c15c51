using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;
using Google.Protobuf;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// Reads and writes items within a grain transaction. A write is evaluated here, on the item as the transaction sees it, and the transaction keeps
/// the result. Its commit checks that every item still has the version that was read. A retry reserves each item first.
/// </summary>
sealed class ItemsInTransaction(TableCaller tables, ITransactionScope scope, TimeProvider time)
{
    const int MaxPauseMs = 128;

    /// <summary>Returns the items of the current transaction, or null outside one.</summary>
    public static ItemsInTransaction? Current(TableCaller tables, PartitionCaller caller) => CallScope.Current?.Transaction switch
    {
        null => null,
        var scope when scope.Links == caller.Links => new(tables, scope, caller.Time),
        _ => throw new TableCallException(TransactionFailures.OtherCluster()),
    };

    public static TableCallException NoRanges() => new(TransactionFailures.Invalid(
        "a table cannot be queried or scanned inside a transaction; find the keys first, and read the items by key inside it"));

    public async Task<IReadOnlyList<ItemRead>> ReadAsync(IEnumerable<TransactionRead> reads, CancellationToken ct) =>
        await Task.WhenAll(reads.Select(async read =>
        {
            var (used, item) = await FindAsync(read.Table, read.Key, ct);
            if (item is null) return new ItemRead { Version = used.Version };
            var shown = read.Projection.Count == 0 ? item : item.Project(read.Projection);
            return new ItemRead { Found = true, Version = used.Version, Size = (uint)AttributeValues.SizeOf(item), Item = shown.ToByteString() };
        }));

    /// <summary>Records all writes, or none if any is rejected.</summary>
    public async Task<ItemsWritten> WriteAsync(IReadOnlyList<TransactionWrite> writes, CancellationToken ct)
    {
        var found = await Task.WhenAll(writes.Select(write => FindAsync(write.Table, TableCaller.KeyOf(write.Write), ct)));
        var written = new ItemsWritten { Items = { writes.Zip(found, (write, old) => Evaluate(write.Table, write.Write, old.Item)) } };
        written.Refused = written.Items.Any(item => item.Refusal != WriteRefusal.Accepted);
        for (var i = 0; i < writes.Count && !written.Refused; i++)
        {
            if (writes[i].Write.Check) continue;
            await UseAsync(new TransactionItem(found[i].Used) { Value = written.Items[i].New, Changes = { tables.DrawNumber() } }, ct);
        }

        return written;
    }

    public async Task<TransactionResult> WriteAsync(IReadOnlyList<TransactionWrite> writes, string token, CancellationToken ct)
    {
        if (token.Length > 0) throw new TableCallException(TransactionFailures.IdempotencyKey());
        var written = await WriteAsync(writes, ct);
        return new TransactionResult(written.Refused ? TransactionEnd.Refused : TransactionEnd.Committed, written.Items);
    }

    static ItemWritten Evaluate(TableDefinition table, ItemWrite write, Item? old)
    {
        var written = new ItemWritten { Existed = old is not null, Old = old?.ToByteString() ?? ByteString.Empty };
        if (write.Condition?.Holds(old ?? new Item()) == false) return new ItemWritten(written) { Refusal = WriteRefusal.ConditionFailed };
        if ((write.Update is null ? write.Put : (old ?? write.Key).Clone()) is not { } item) return written;
        var problem = Update(table, write, item) ?? ItemRules.CheckSize(item, write.Update is not null) ?? ItemRules.CheckIndexes(table, item);
        if (problem is null) written.New = item.ToByteString();
        else (written.Refusal, written.Message) = (WriteRefusal.Invalid, problem);
        return written;
    }

    /// <returns>Why the write's update cannot be applied, or null.</returns>
    static string? Update(TableDefinition table, ItemWrite write, Item item)
    {
        try
        {
            write.Update?.Apply(item);
            var keepsKey = TableKeys.CanonicalKeyOf(table, item).Equals(TableKeys.CanonicalKeyOf(table, TableCaller.KeyOf(write)));
            return keepsKey ? null : "an update cannot change the key";
        }
        catch (UpdateException e)
        {
            return e.Message;
        }
    }

    async Task<(TransactionItem Used, Item? Item)> FindAsync(TableDefinition table, Item item, CancellationToken ct)
    {
        var key = TableKeys.CanonicalKeyOf(table, item);
        var named = new TransactionItem
        {
            Table = TableCaller.RefTo(table),
            Key = key.ToByteString(),
            Route = TableKeys.NumberOf(table, key),
        };
        if (scope.IsRetry) await UseAsync(new TransactionItem(named) { Reserve = true }, ct);
        var read = await ReadCommittedAsync(table, key, ct);
        // A transaction that locked the item before the reservation is about to change it.
        for (var pauseMs = 1; scope.IsRetry && read.LockedBy is not null && pauseMs <= MaxPauseMs; pauseMs *= 2)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(pauseMs), time, CancellationToken.None);
            read = await ReadCommittedAsync(table, key, ct);
        }

        var used = await UseAsync(new TransactionItem(named) { Found = read.Found, Version = read.Version }, ct);
        var bytes = used.Changes.Count > 0 ? used.Value : read.Item;
        return (used, bytes.IsEmpty ? null : Item.Parser.ParseFrom(bytes));
    }

    async Task<ItemRead> ReadCommittedAsync(TableDefinition table, Item key, CancellationToken ct)
    {
        CallScope.Leave();
        try
        {
            return (await tables.ReadAsync(table, [key], [], ct))[0];
        }
        catch (TableCallException e) when (Failures.IsTransient(e.Failure.Code))
        {
            scope.Fail(e.Failure);
            throw;
        }
    }

    async Task<TransactionItem> UseAsync(TransactionItem item, CancellationToken ct)
    {
        var (used, failure) = await scope.UseAsync(item, ct);
        return failure is null ? used! : throw new TableCallException(failure);
    }
}
