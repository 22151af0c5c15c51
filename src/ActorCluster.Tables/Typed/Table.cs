using System.Runtime.CompilerServices;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Expressions.Parsing;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Typed;

/// <summary>
/// A table whose items are objects of a type. Expressions are those of Amazon DynamoDB; the properties of an object that comes with them are their values: <c>new { more = 5 }</c> is
/// <c>:more</c>. Safe to call from any thread.
/// </summary>
public sealed class Table<T>
{
    /// <summary>Items that a partition takes with one request.</summary>
    const int MostAtOnce = 100;

    /// <summary>Items that the first page of a query or scan looks at, for its reader may stop early. Each further page has eight times as many.</summary>
    const int FirstPage = 128;

    readonly Func<CancellationToken, ValueTask<TableConnection>> _connect;
    readonly ItemMapper _mapper;
    readonly TypedKeys _keys;
    readonly string _token;

    internal Table(string name, Func<CancellationToken, ValueTask<TableConnection>> connect, ItemMapper mapper, string token = "") =>
        (Name, _connect, _mapper, _keys, _token) = (name, connect, mapper, new TypedKeys(name, mapper), token);

    public string Name { get; }

    /// <summary>
    /// The table for one write that has a name of the caller's own: for 10 minutes it is carried out once at most, however often and at whichever nodes it is repeated. A repeat gets the item as it
    /// is by then.
    /// </summary>
    /// <param name="idempotencyKey">The name; another one for each write.</param>
    public Table<T> Once(string idempotencyKey) => new(Name, _connect, _mapper, TableTransaction.TokenOf($"{idempotencyKey}\n{Name}"));

    /// <summary>The item with a key, whether it is there or not.</summary>
    /// <param name="partitionKey">Its partition key.</param>
    /// <param name="sortKey">Its sort key, where the table has one.</param>
    public TableItem<T> this[object partitionKey, object? sortKey = null] => new(this, partitionKey, sortKey);

    /// <summary>Writes an item, in the place of the one with its key.</summary>
    /// <param name="item">The item.</param>
    /// <param name="condition">What the one before must be like: <c>attribute_not_exists(customer)</c>.</param>
    /// <param name="values">The values of the condition.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="WriteRefusedException">The condition does not hold, or the item is not one of this table.</exception>
    /// <exception cref="TableCallException">There is no result.</exception>
    public Task PutAsync(T item, string? condition = null, object? values = null, CancellationToken ct = default) =>
        WriteAsync(PutOf(item, condition, values), ct);

    /// <summary>
    /// Writes many items, in the place of those with their keys, 100 at a time. Those of a hundred with one partition key are written together: all or none.
    /// </summary>
    /// <param name="items">The items, each with another key.</param>
    /// <param name="condition">What each one before must be like.</param>
    /// <param name="values">The values of the condition, for an item.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="WriteRefusedException">The condition does not hold for one. Others may be written.</exception>
    /// <exception cref="TableCallException">There is no result for some.</exception>
    public async Task PutAllAsync(IReadOnlyList<T> items, string? condition = null, Func<T, object>? values = null, CancellationToken ct = default)
    {
        if (items.Count == 0) return;
        var writes = items.Select(item => new ItemWrite
        {
            Put = _mapper.ToItem(item),
            Condition = ConditionOf(condition, AttributesOf(values?.Invoke(item))),
        }).ToArray();
        var (caller, directory) = await _connect(ct);
        await directory.WithAsync([Name], async () =>
        {
            var table = (await directory.FindAsync(Name, ct)).Definition;
            foreach (var write in writes) TypedKeys.Check(table, write.Put);
            ItemWritten? refused = null;
            await Task.WhenAll(writes.Chunk(MostAtOnce).Select(some => caller.WriteAllAsync(
                table, some, (_, written) => refused = written.Items.FirstOrDefault(i => i.Refusal != WriteRefusal.Accepted) ?? refused, ct)));
            return refused is null ? true : throw new WriteRefusedException(refused.Refusal, refused.Message);
        });
    }

    /// <summary>Reads many items: <c>orders.GetAllAsync([orders["ann", 1], orders["bob", 7]])</c>. Each is as of now by itself.</summary>
    /// <returns>In the order of the keys; the default of its type where there is none.</returns>
    /// <exception cref="TableCallException">There is no result.</exception>
    public Task<IReadOnlyList<T?>> GetAllAsync(IReadOnlyList<TableItem<T>> items, CancellationToken ct = default) => GetAsync(
        items,
        async (caller, table, keys) =>
            (await Task.WhenAll(keys.Chunk(MostAtOnce).Select(some => caller.ReadAsync(table, some, [], ct)))).SelectMany(part => part),
        ct);

    /// <summary>Reads up to 100 items as they all were at one moment: no <see cref="TableTransaction"/> is seen by half.</summary>
    /// <inheritdoc cref="GetAllAsync" path="/returns|/exception"/>
    public Task<IReadOnlyList<T?>> GetTogetherAsync(IReadOnlyList<TableItem<T>> items, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(items.Count, TableTransaction.MaxItems);
        return GetAsync(
            items,
            async (caller, table, keys) => await caller.Transactions.ReadAsync([.. keys.Select(key => new TransactionRead(table, key, []))], ct),
            ct);
    }

    /// <summary>The items with one partition key, or all that an index has of one, in the order of their sort keys.</summary>
    /// <param name="partitionKey">Of the table, or of the index.</param>
    /// <param name="sortKey">Null: any.</param>
    /// <param name="options">Null: all of them, by the table's own keys.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="ExpressionException">The filter is not right.</exception>
    /// <exception cref="TableCallException">There is no result.</exception>
    public IAsyncEnumerable<T> QueryAsync(object partitionKey, KeyRange? sortKey = null, TableReadOptions? options = null, CancellationToken ct = default) =>
        ReadAsync(options ?? new TableReadOptions(), QueryOf(partitionKey, sortKey, ct), ct);

    /// <summary>A part of the items with one partition key, for who hands them on page by page. <see cref="TableReadOptions.Limit"/> is the most that are looked at for it.</summary>
    /// <param name="partitionKey">Of the table, or of the index.</param>
    /// <param name="sortKey">Null: any.</param>
    /// <param name="options">What is wanted of them.</param>
    /// <param name="from">Null: from the beginning; otherwise <see cref="TablePart{T}.Next"/> of the part before.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="ArgumentException"><paramref name="from"/> is not from here.</exception>
    /// <exception cref="TableCallException">There is no result.</exception>
    public Task<TablePart<T>> QueryPartAsync(object partitionKey, KeyRange? sortKey, TableReadOptions options, string? from = null, CancellationToken ct = default) =>
        PartAsync(options, from, QueryOf(partitionKey, sortKey, ct), ct);

    /// <summary>All items, in no order.</summary>
    /// <inheritdoc cref="QueryAsync" path="/exception"/>
    public IAsyncEnumerable<T> ScanAsync(TableReadOptions? options = null, CancellationToken ct = default) =>
        ReadAsync(options ?? new TableReadOptions(), ScanOf(ct), ct);

    /// <summary>A part of all items, as <see cref="QueryPartAsync"/> gives those with one partition key.</summary>
    /// <inheritdoc cref="QueryPartAsync" path="/exception"/>
    public Task<TablePart<T>> ScanPartAsync(TableReadOptions options, string? from = null, CancellationToken ct = default) => PartAsync(options, from, ScanOf(ct), ct);

    internal async Task<Item?> GetAsync(TableItem<T> item, CancellationToken ct)
    {
        var read = await ReadAsync(item, ct);
        return read.Found ? Item.Parser.ParseFrom(read.Item) : null;
    }

    internal async Task<ItemRead> ReadAsync(TableItem<T> item, CancellationToken ct)
    {
        var (caller, directory) = await _connect(ct);
        return await directory.WithAsync([Name], async () =>
        {
            var table = (await directory.FindAsync(Name, ct)).Definition;
            return (await caller.ReadAsync(table, [KeyOf(table, item)], [], ct))[0];
        });
    }

    internal T ToObject(Item item) => _mapper.ToObject<T>(item);

    internal TypedWrite PutOf(T item, string? condition, object? values)
    {
        var put = _mapper.ToItem(item);
        return WriteOf(_ => new ItemWrite { Put = put }, condition, AttributesOf(values));
    }

    internal TypedWrite DeleteOf(TableItem<T> item, string? condition, object? values) =>
        WriteOf(table => new ItemWrite { Key = KeyOf(table, item), Delete = true }, condition, AttributesOf(values));

    internal TypedWrite CheckOf(TableItem<T> item, string condition, object? values) =>
        WriteOf(table => new ItemWrite { Key = KeyOf(table, item), Check = true }, condition, AttributesOf(values));

    internal TypedWrite UpdateOf(TableItem<T> item, string update, object? values, string? condition, bool returnNew = false)
    {
        var attributes = AttributesOf(values);
        var change = ExpressionParser.Update(update, attributes);
        return WriteOf(table => new ItemWrite { Key = KeyOf(table, item), Update = change, ReturnNew = returnNew }, condition, attributes);
    }

    internal async Task<ItemWritten> WriteAsync(TypedWrite typed, CancellationToken ct)
    {
        var (caller, directory) = await _connect(ct);
        return await directory.WithAsync([Name], async () =>
        {
            var (table, write) = await typed.BindAsync(directory, ct);
            var written = _token.Length > 0
                ? await WriteOnceAsync(caller, table, write, ct)
                : (await caller.WriteAsync(table, [write], ct)).Items[0];
            return written.Refusal == WriteRefusal.Accepted ? written : throw new WriteRefusedException(written.Refusal, written.Message);
        });
    }

    TypedWrite WriteOf(Func<TableDefinition, ItemWrite> make, string? condition, ExpressionAttributes attributes) =>
        new(Name, _connect, ConditionOf(condition, attributes), make);

    Item KeyOf(TableDefinition table, TableItem<T> item) => item.Table.Name == Name
        ? _keys.Of(table, item.PartitionKey, item.SortKey)
        : throw new ArgumentException($"an item of table '{item.Table.Name}' is asked of table '{Name}'", nameof(item));

    async Task<IReadOnlyList<T?>> GetAsync(IReadOnlyList<TableItem<T>> items, ReadKeys read, CancellationToken ct)
    {
        if (items.Count == 0) return [];
        var (caller, directory) = await _connect(ct);
        var found = await directory.WithAsync([Name], async () =>
        {
            var table = (await directory.FindAsync(Name, ct)).Definition;
            return await read(caller, table, items.Select(item => KeyOf(table, item)));
        });
        return [.. found.Select(one => one.Found ? ToObject(Item.Parser.ParseFrom(one.Item)) : default)];
    }

    static Condition? ConditionOf(string? text, ExpressionAttributes attributes)
    {
        var condition = text is null ? null : ExpressionParser.Condition(text, attributes);
        attributes.ThrowIfUnused();
        return condition;
    }

    /// <summary>Only the home of a transaction remembers names of requests, so the write is one.</summary>
    async Task<ItemWritten> WriteOnceAsync(TableCaller caller, TableDefinition table, ItemWrite write, CancellationToken ct)
    {
        var result = await caller.Transactions.WriteAsync([new TransactionWrite(table, write)], _token, ct);
        var written = TableTransaction.ItemsOf(result) is [var only] ? only : new ItemWritten();
        if (!write.ReturnNew || !written.New.IsEmpty || written.Refusal != WriteRefusal.Accepted) return written;
        var now = await caller.ReadAsync(table, [write.Key], [], ct);
        return new ItemWritten(written) { New = now[0].Item };
    }

    async Task<TablePart<T>> PartAsync(TableReadOptions options, string? from, ReadPage read, CancellationToken ct)
    {
        var after = from is null ? null : TablePart.Read(from);
        var page = await PageAsync(options, after, options.Limit, read, ct);
        return new TablePart<T>([.. page.Items.Select(_mapper.ToObject<T>)], page.Last is null ? null : TablePart.Write(page.Last));
    }

    static ReadPage ScanOf(CancellationToken ct) => (ranges, table, index, page) => ranges.ScanAsync(table, index, 0, 1, page, ct);

    ReadPage QueryOf(object partitionKey, KeyRange? sortKey, CancellationToken ct) => (ranges, table, index, page) =>
    {
        var key = index?.Key ?? table.Key;
        var partition = new Item();
        partition.Set(key.Partition[0].Name, _keys.ValueOf(key.Partition[0], partitionKey));
        return ranges.QueryAsync(table, index, partition, start => _keys.RangeOf(key, start, sortKey ?? KeyRange.Any), page, ct);
    };

    async IAsyncEnumerable<T> ReadAsync(TableReadOptions options, ReadPage read, [EnumeratorCancellation] CancellationToken ct)
    {
        var left = options.Limit;
        var size = FirstPage;
        Item? after = null;
        do
        {
            var page = await PageAsync(options, after, size, read, ct);
            size = Math.Min(8 * size, (int)TableRanges.MaxPageBytes); // no page has more items than bytes
            foreach (var item in page.Items)
            {
                yield return _mapper.ToObject<T>(item);
                if (--left == 0) yield break;
            }

            after = page.Last;
        }
        while (after is not null);
    }

    async Task<TablePage> PageAsync(TableReadOptions options, Item? after, int limit, ReadPage read, CancellationToken ct)
    {
        var attributes = AttributesOf(options.Values);
        var filter = options.Filter is null ? null : ExpressionParser.Condition(options.Filter, attributes, "FilterExpression");
        attributes.ThrowIfUnused();
        var (caller, directory) = await _connect(ct);
        var ranges = new TableRanges(caller);
        return await directory.WithAsync([Name], async () =>
        {
            var (table, index) = await directory.FindWithIndexAsync(Name, options.Index, ct);
            return await read(ranges, table, index, new PageRequest
            {
                Filter = filter,
                Backwards = options.Backwards,
                After = after,
                Limit = limit,
                Visible = index is null ? [] : Projections.VisibleIn(table, index),
            });
        });
    }

    ExpressionAttributes AttributesOf(object? values) => new(null, values is null ? null : _mapper.ToValues(values)) { TakesReservedWords = true };

    delegate Task<IEnumerable<ItemRead>> ReadKeys(TableCaller caller, TableDefinition table, IEnumerable<Item> keys);

    delegate Task<TablePage> ReadPage(TableRanges ranges, TableDefinition table, TableIndex? index, PageRequest page);
}
