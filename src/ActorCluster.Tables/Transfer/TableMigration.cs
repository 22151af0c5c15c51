using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// Gives a table the ordered form. If a key gets another order, its rows move, so the items are copied to a successor that then takes the table's
/// name. Invariant: as long as both tables can be read, neither accepts writes, so a caller with a cached definition reads nothing stale.
/// </summary>
/// <remarks>
/// The catalog entry records each step, and every step is idempotent. So any caller resumes a migration, even concurrently with others.
/// </remarks>
/// <param name="tables">Sends the requests.</param>
/// <param name="admin">Changes the catalog entry.</param>
/// <param name="name">The table's name.</param>
/// <param name="setOrders">Sets the orders of the keys in a definition.</param>
sealed class TableMigration(TableCaller tables, TableAdmin admin, string name, Action<TableDefinition> setOrders) : IRangeSource
{
    const int ItemsAtOnce = 100;

    static readonly TimeSpan LockPause = TimeSpan.FromMilliseconds(20);

    /// <returns>Whether there was anything to do.</returns>
    /// <exception cref="InvalidOperationException">The table cannot be migrated, and is unchanged.</exception>
    /// <exception cref="TableCallException">The table does not exist, or a request failed.</exception>
    public async Task<bool> RunAsync(CancellationToken ct)
    {
        for (var hasChanged = false; ; hasChanged = true)
        {
            if (await admin.LookAsync(name, ct) is not { Entry: { Status: not TableStatus.Creating, Definition: var table } })
                throw new TableCallException(Failures.NotExecuted(ErrorCode.NotFound, $"table '{name}' does not exist"));
            var wanted = new TableDefinition(table) { Form = TableForm.Ordered };
            setOrders(wanted);
            if (table.Predecessor != 0) await FinishAsync(table, ct);
            else if (table.Successor is not null) await ReplaceAsync(table, wanted, ct);
            else if (!TableKeys.KeysOf(table).SequenceEqual(TableKeys.KeysOf(wanted))) await BeginAsync(table, wanted, ct);
            else if (table.Form == TableForm.Text) await ChangeAsync(table, entry => entry.Definition = wanted.Clone(), ct);
            else return hasChanged;
        }
    }

    Task<TablePage> IRangeSource.AskAllAsync(Func<IReadOnlyList<PartitionRange>, CancellationToken, Task<TablePage>> ask, CancellationToken ct) =>
        tables.AskAllAsync(ask, ct);

    /// <summary>Waits for the transactions that locked items before writes were rejected, because they can still commit.</summary>
    async Task<RangeRead> IRangeSource.ReadRangeAsync(TableDefinition table, PartitionRange partition, ReadRange range, CancellationToken ct)
    {
        while (true)
        {
            var read = await tables.ReadRangeAsync(table, partition, range, ct);
            if (read.LockedBy.Count == 0) return read;
            await Task.Delay(LockPause, tables.Time, CancellationToken.None);
        }
    }

    /// <summary>The successor gets its indexes last, because a put is rejected if its item does not match an index that was added later.</summary>
    Task BeginAsync(TableDefinition table, TableDefinition wanted, CancellationToken ct)
    {
        if (table.Stream is not null || table.History is not null)
            throw Rejection("its stream and its history would be lost. Turn off the stream and point-in-time recovery, and wait for its backups");
        var successor = new TableDefinition { Id = tables.DrawNumber() | 1, Version = 1, Key = wanted.Key, Form = wanted.Form };
        return ChangeAsync(table, entry => entry.Definition.Successor = successor, ct);
    }

    async Task ReplaceAsync(TableDefinition table, TableDefinition wanted, CancellationToken ct)
    {
        var successor = table.Successor;
        try
        {
            await CopyAsync(table, successor, ct);
        }
        catch (TableCallException e) when (e.Failure.Code == ErrorCode.TableChanged)
        {
            return; // Another caller has changed the table, or ended this migration.
        }
        catch (Exception e) when (e is InvalidOperationException or TableCallException or OperationCanceledException)
        {
            await AbandonAsync(successor);
            throw;
        }

        // The version rises above that of the copy, so partitions reject what a slower caller is still copying.
        await ChangeAsync(table, entry =>
        {
            entry.Definition = new TableDefinition(wanted)
            {
                Id = successor.Id,
                Version = successor.Version,
                Key = successor.Key,
                Successor = null,
                Predecessor = table.Id,
            };
            foreach (var id in wanted.Indexes.Select(index => index.Id))
            {
                if (entry.Settings.Indexes.All(index => index.Index != id)) entry.Settings.Indexes.Add(new IndexSettings { Index = id });
                entry.Settings.Indexes.First(index => index.Index == id).IsBuilding = true;
            }
        }, ct);
    }

    async Task FinishAsync(TableDefinition table, CancellationToken ct)
    {
        await tables.DropAsync(new TableDefinition { Id = table.Predecessor }, ct);
        await ChangeAsync(table, entry => entry.Definition.Predecessor = 0, ct);
    }

    /// <summary>Lets the table accept writes again, and drops the copy, unless another caller has already made it the table.</summary>
    async Task AbandonAsync(TableDefinition successor)
    {
        var entry = await admin.ChangeAsync(name, entry =>
        {
            if (entry.Definition.Successor?.Id == successor.Id) entry.Definition.Successor = null;
        }, CancellationToken.None);
        if (entry?.Definition.Id != successor.Id) await tables.DropAsync(successor, CancellationToken.None);
    }

    async Task CopyAsync(TableDefinition from, TableDefinition to, CancellationToken ct)
    {
        Item? after = null;
        do
        {
            var page = await new TableRanges(this).ScanAsync(from, null, 0, 1, new PageRequest { After = after }, ct);
            foreach (var items in page.EachItem().Chunk(ItemsAtOnce))
            {
                var seen = new Dictionary<Item, Item>();
                foreach (var item in items)
                    if (TableKeys.CanonicalKeyOf(to, item) is var key && !seen.TryAdd(key, item)) throw Collision(to, seen[key], item);
                await tables.WriteAllAsync(to, [.. items.Select(item => PutOf(to, item))], (places, written) =>
                {
                    if (places.Zip(written.Items).FirstOrDefault(one => one.Second.Refusal != WriteRefusal.Accepted) is not (var at, { } why)) return;
                    throw why.Old.IsEmpty ? Rejection(why.Message) : Collision(to, Item.Parser.ParseFrom(why.Old), items[at]);
                }, ct);
            }

            after = page.Last;
        }
        while (after is not null);
    }

    /// <summary>Returns a put that can replace only an earlier copy of its own item, whose key has the same spelling.</summary>
    static ItemWrite PutOf(TableDefinition table, Item item)
    {
        var isSame = TableKeys.NamesOf(table).Select(key => new Condition
        {
            Comparison = new Comparison { Left = new Operand { Path = PathOf(key) }, Right = new Operand { Value = item.Find(key) } },
        });
        Condition[] either = [new() { Missing = PathOf(table.Key.Partition[0].Name) }, new() { All = new Conditions { Conditions_ = { isSame } } }];
        var condition = new Condition { Any = new Conditions { Conditions_ = { either } } };
        return new ItemWrite { Put = item, Condition = condition, ReturnOldWhenRefused = true };

        static DocumentPath PathOf(string attribute) => new() { Steps = { new PathStep { Name = attribute } } };
    }

    /// <summary>Changes the catalog entry, unless its definition has changed since it was read.</summary>
    Task<CatalogEntry?> ChangeAsync(TableDefinition read, Action<CatalogEntry> change, CancellationToken ct) => admin.ChangeAsync(name, entry =>
    {
        if (entry.Definition.Equals(read)) change(entry);
    }, ct);

    InvalidOperationException Collision(TableDefinition table, Item first, Item second)
    {
        return Rejection($"the keys {Show(first)} and {Show(second)} are equal in .NET. Delete one of these items, or give it another key");

        string Show(Item item) => $"({string.Join(", ", TableKeys.NamesOf(table).Select(key => $"{key} = {TextOf(item.Find(key)!)}"))})";

        static string TextOf(AttributeValue value) => value.HasS ? value.S : value.HasN ? value.N : value.B.ToBase64();
    }

    InvalidOperationException Rejection(string reason) => new($"Table '{name}' was not migrated, because {reason}.");
}
