using System.Runtime.CompilerServices;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Expressions.Parsing;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;
using Google.Protobuf;

namespace ActorCluster.Tables.Typed;

/// <summary>
/// A table whose items are objects of type <c>T</c>. Expressions use Amazon DynamoDB's syntax, and their values are the properties of an accompanying
/// object: <c>new { more = 5 }</c> defines <c>:more</c>. Thread-safe.
/// </summary>
public sealed class Table<T>
{
    /// <summary>The maximum number of items in one request to a partition.</summary>
    const int MostAtOnce = 100;

    /// <summary>
    /// The number of items that the first page of a query or scan evaluates. It is small because the reader may stop early; each further page is
    /// eight times as large.
    /// </summary>
    const int FirstPage = 128;

    readonly Func<CancellationToken, ValueTask<TableConnection>> _connect;
    readonly ItemMapper _mapper;
    readonly TypedKeys _keys;
    readonly TypedExpressions _expressions;
    readonly string _token;

    internal Table(string name, Func<CancellationToken, ValueTask<TableConnection>> connect, ItemMapper mapper, string token = "")
    {
        (Name, _connect, _mapper, _token) = (name, connect, mapper, token);
        (_keys, _expressions) = (new TypedKeys(name, mapper, typeof(T)), new TypedExpressions(name, mapper, typeof(T)));
    }

    /// <summary>Gets the name of the table.</summary>
    public string Name { get; }

    /// <summary>
    /// Returns a view of the table for one single-item write with an idempotency key. Within 10 minutes, the write executes at most once, however
    /// often and at whichever nodes it is retried. A retried update returns the item's current state.
    /// </summary>
    /// <param name="idempotencyKey">The idempotency key, or an empty string for none. Use a different key for each write.</param>
    public Table<T> Once(string idempotencyKey) => new(Name, _connect, _mapper, idempotencyKey.Length == 0
        ? ""
        : BoundKey.Of(TableTransaction.TokenOf($"{BoundKey.KeyOf(idempotencyKey)}\n{Name}"), BoundKey.PrincipalOf(idempotencyKey)));

    /// <summary>Gets a reference to the item with a key, whether or not the item exists.</summary>
    /// <param name="partitionKey">The item's partition key.</param>
    /// <param name="sortKey">The item's sort key, if the table has one.</param>
    public TableItem<T> this[object partitionKey, object? sortKey = null] => new(this, partitionKey, sortKey);

    /// <summary>Writes an item, replacing any item with the same key.</summary>
    /// <param name="item">The item.</param>
    /// <param name="condition">A condition that the existing item must satisfy, such as <c>attribute_not_exists(customer)</c>.</param>
    /// <param name="values">An object whose properties are the condition's values.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="WriteRefusedException">The condition failed, or the item is not valid for this table.</exception>
    /// <exception cref="TableCallException">The request failed.</exception>
    public Task PutAsync(T item, string? condition = null, object? values = null, CancellationToken ct = default) =>
        WriteAsync(PutOf(item, condition, values), ct);

    /// <summary>
    /// Writes many items in batches of 100, replacing any items with the same keys. Within a batch, items with the same partition key are written
    /// atomically.
    /// </summary>
    /// <param name="items">The items, which must have distinct keys.</param>
    /// <param name="condition">A condition that each existing item must satisfy.</param>
    /// <param name="values">Returns the condition's values for an item.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="WriteRefusedException">The condition failed for an item. Other items may have been written.</exception>
    /// <exception cref="TableCallException">The request failed for some items.</exception>
    /// <exception cref="InvalidOperationException">The table is a view from <see cref="Once"/>, whose key covers only one item.</exception>
    public async Task PutAllAsync(IReadOnlyList<T> items, string? condition = null, Func<T, object>? values = null, CancellationToken ct = default)
    {
        if (_token.Length > 0) throw TableTransaction.SingleItemKey(Name);
        if (items.Count == 0) return;
        var puts = items.Select(item => PutOf(item, condition, values?.Invoke(item))).ToArray();
        var connection = await _connect(ct);
        var (caller, directory) = connection;
        await connection.WithAsync([Name], async () =>
        {
            var table = (await directory.FindAsync(Name, ct)).Definition;
            var writes = Array.ConvertAll(puts, put => put.Bind(table));
            ItemWritten? refused = null;
            await Task.WhenAll(writes.Chunk(MostAtOnce).Select(some => caller.WriteAllAsync(
                table, some, (_, written) => refused = written.Items.FirstOrDefault(i => i.Refusal != WriteRefusal.Accepted) ?? refused, ct)));
            return refused is null ? true : throw new WriteRefusedException(refused.Refusal, refused.Message);
        }, ct);
    }

    /// <summary>
    /// Reads many items: <c>orders.GetAllAsync([orders["ann", 1], orders["bob", 7]])</c>. Each read is strongly consistent, but they do not form a
    /// single snapshot.
    /// </summary>
    /// <returns>The items in the order of the keys, with the type's default value for each item that does not exist.</returns>
    /// <exception cref="TableCallException">The request failed.</exception>
    public Task<IReadOnlyList<T?>> GetAllAsync(IReadOnlyList<TableItem<T>> items, CancellationToken ct = default) => GetAsync(
        items,
        async (caller, table, keys) =>
            (await Task.WhenAll(keys.Chunk(MostAtOnce).Select(some => caller.ReadAsync(table, some, [], ct)))).SelectMany(part => part),
        ct);

    /// <summary>Reads up to 100 items as of a single point in time, so that no <see cref="TableTransaction"/> is partly visible.</summary>
    /// <inheritdoc cref="GetAllAsync" path="/returns|/exception"/>
    public Task<IReadOnlyList<T?>> GetTogetherAsync(IReadOnlyList<TableItem<T>> items, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(items.Count, TableTransaction.MaxItems);
        return GetAsync(
            items,
            async (caller, table, keys) => await caller.Transactions.ReadAsync([.. keys.Select(key => new TransactionRead(table, key, []))], ct),
            ct);
    }

    /// <summary>Returns the items with one partition key from the table or an index, in sort key order.</summary>
    /// <param name="partitionKey">The partition key of the table or the index.</param>
    /// <param name="sortKey">The sort key condition, or null to match any sort key.</param>
    /// <param name="options">The read options, or null to read all matching items by the table's primary key.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ExpressionException">The filter is invalid.</exception>
    /// <exception cref="TableCallException">The request failed.</exception>
    public IAsyncEnumerable<T> QueryAsync(
        object partitionKey, KeyRange? sortKey = null, TableReadOptions? options = null, CancellationToken ct = default) =>
        ReadAsync(options ?? new TableReadOptions(), QueryOf(partitionKey, sortKey ?? KeyRange.Any, isPaged: false, ct), ct);

    /// <summary>
    /// Returns one page of the items with one partition key, for callers that paginate. <see cref="TableReadOptions.Limit"/> is the maximum number of
    /// items evaluated for the page.
    /// </summary>
    /// <param name="partitionKey">The partition key of the table or the index.</param>
    /// <param name="sortKey">The sort key condition, or null to match any sort key.</param>
    /// <param name="options">The read options.</param>
    /// <param name="from">The previous page's <see cref="TablePart{T}.Next"/>, or null for the first page.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ArgumentException"><paramref name="from"/> is not a valid continuation token.</exception>
    /// <exception cref="TableCallException">The request failed.</exception>
    public Task<TablePart<T>> QueryPartAsync(
        object partitionKey, KeyRange? sortKey, TableReadOptions options, string? from = null, CancellationToken ct = default) =>
        PartAsync(options, from, QueryOf(partitionKey, sortKey ?? KeyRange.Any, isPaged: true, ct), ct);

    /// <summary>Returns all items, in no particular order.</summary>
    /// <inheritdoc cref="QueryAsync" path="/exception"/>
    public IAsyncEnumerable<T> ScanAsync(TableReadOptions? options = null, CancellationToken ct = default) =>
        ReadAsync(options ?? new TableReadOptions(), ScanOf(ct), ct);

    /// <summary>Returns one page of all items. Pagination works as in <see cref="QueryPartAsync"/>.</summary>
    /// <inheritdoc cref="QueryPartAsync" path="/exception"/>
    public Task<TablePart<T>> ScanPartAsync(TableReadOptions options, string? from = null, CancellationToken ct = default) =>
        PartAsync(options, from, ScanOf(ct), ct);

    internal async Task<(T? Item, ulong Version)> ReadAsync(TableItem<T> item, CancellationToken ct)
    {
        var connection = await _connect(ct);
        var (caller, directory) = connection;
        return await connection.WithAsync([Name], async () =>
        {
            var table = (await directory.FindAsync(Name, ct)).Definition;
            var read = (await caller.ReadAsync(table, [KeyOf(table, item)], [], ct))[0];
            return read.Found ? (ToObject(read.Item, table.Form), read.Version) : default((T?, ulong));
        }, ct);
    }

    internal T ToObject(ByteString item, TableForm form) => _mapper.ToObject<T>(Item.Parser.ParseFrom(item), form);

    internal TypedWrite PutOf(T item, string? condition, object? values)
    {
        var itemFor = _mapper.ToPut(Name, item);
        return WriteOf(table => new ItemWrite { Put = itemFor(table) }, condition, values);
    }

    internal TypedWrite DeleteOf(TableItem<T> item, string? condition, object? values) =>
        WriteOf(table => new ItemWrite { Key = KeyOf(table, item), Delete = true }, condition, values);

    internal TypedWrite CheckOf(TableItem<T> item, string condition, object? values) =>
        WriteOf(table => new ItemWrite { Key = KeyOf(table, item), Check = true }, condition, values);

    internal TypedWrite UpdateOf(TableItem<T> item, string update, object? values, string? condition, bool returnNew = false) =>
        WriteOf(table => new ItemWrite { Key = KeyOf(table, item), ReturnNew = returnNew }, condition, values, update);

    internal async Task<(ItemWritten Written, TableForm Form)> WriteAsync(TypedWrite typed, CancellationToken ct)
    {
        var connection = await _connect(ct);
        var (caller, directory) = connection;
        return await connection.WithAsync([Name], async () =>
        {
            var (table, write) = await typed.BindAsync(directory, ct);
            var written = _token.Length > 0
                ? await WriteOnceAsync(caller, table, write, ct)
                : (await caller.WriteAsync(table, [write], ct)).Items[0];
            return written.Refusal == WriteRefusal.Accepted
                ? (written, table.Form)
                : throw new WriteRefusedException(written.Refusal, written.Message);
        }, ct);
    }

    TypedWrite WriteOf(Func<TableDefinition, ItemWrite> make, string? condition, object? values, string? update = null) =>
        new(Name, _connect, _expressions.Parse(update, condition, values), make, HasIdempotencyKey: _token.Length > 0);

    Item KeyOf(TableDefinition table, TableItem<T> item) => item.Table.Name == Name
        ? _keys.Of(table, item.PartitionKey, item.SortKey)
        : throw new ArgumentException($"the item belongs to table '{item.Table.Name}', not to table '{Name}'", nameof(item));

    async Task<IReadOnlyList<T?>> GetAsync(IReadOnlyList<TableItem<T>> items, ReadKeys read, CancellationToken ct)
    {
        if (items.Count == 0) return [];
        var connection = await _connect(ct);
        var (caller, directory) = connection;
        var (found, form) = await connection.WithAsync([Name], async () =>
        {
            var table = (await directory.FindAsync(Name, ct)).Definition;
            return (await read(caller, table, items.Select(item => KeyOf(table, item))), table.Form);
        }, ct);
        return [.. found.Select(one => one.Found ? ToObject(one.Item, form) : default)];
    }

    /// <summary>Executes a write as a transaction, because only transaction coordinators remember idempotency tokens.</summary>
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
        var (items, last) = await PageAsync(options, after, options.Limit, read, ct);
        return new TablePart<T>([.. items], last is null ? null : TablePart.Write(last));
    }

    static ReadPage ScanOf(CancellationToken ct) => (ranges, table, index, page) => ranges.ScanAsync(table, index, 0, 1, page, ct);

    ReadPage QueryOf(object partitionKey, KeyRange sortKey, bool isPaged, CancellationToken ct) => async (ranges, table, index, page) =>
    {
        var key = index?.Key ?? table.Key;
        var partition = new Item();
        partition.Set(key.Partition[0].Name, _keys.ValueOf(table, key.Partition[0], partitionKey));
        var order = key.Sort.Count > 0 && sortKey.Condition != SortCondition.Equal ? _keys.MissingOrderOf(key.Sort[0]) : null;
        var request = order is null || isPaged ? page : page with { Limit = 0 };
        var found = await ranges.QueryAsync(table, index, partition, start => _keys.RangeOf(table, key, start, sortKey), request, ct);
        if (order is not { } missing) return found;

        // The table sorts this key as text, so its items can be put in order only if they all are in one page.
        if (found.Last is not null) throw _keys.Misordered(key.Sort[0]);
        var sorted = found.EachItem().OrderBy(item => missing.SortTextOf(item.Find(key.Sort[0].Name)!.S), StringComparer.Ordinal);
        return found with { Items = [.. page.Backwards ? sorted.Reverse() : sorted] };
    };

    async IAsyncEnumerable<T> ReadAsync(TableReadOptions options, ReadPage read, [EnumeratorCancellation] CancellationToken ct)
    {
        var left = options.Limit;
        var size = FirstPage;
        Item? after = null;
        do
        {
            (var items, after) = await PageAsync(options, after, size, read, ct);
            size = Math.Min(8 * size, (int)TableRanges.MaxPageBytes); // no page has more items than bytes
            foreach (var item in items)
            {
                yield return item;
                if (--left == 0) yield break;
            }
        }
        while (after is not null);
    }

    async Task<(IEnumerable<T> Items, Item? Last)> PageAsync(TableReadOptions options, Item? after, int limit, ReadPage read, CancellationToken ct)
    {
        var filterFor = _expressions.Parse(null, options.Filter, options.Values, "FilterExpression");
        var connection = await _connect(ct);
        var (caller, directory) = connection;
        var ranges = new TableRanges(caller);
        return await connection.WithAsync([Name], async () =>
        {
            var (table, index) = await directory.FindWithIndexAsync(Name, options.Index, ct);
            var page = await read(ranges, table, index, new PageRequest
            {
                Filter = filterFor(table).Condition,
                Backwards = options.Backwards,
                After = after,
                Limit = limit,
                Visible = index is null ? [] : Projections.VisibleIn(table, index),
            });
            return (page.EachItem().Select(item => _mapper.ToObject<T>(item, table.Form)), page.Last);
        }, ct);
    }

    delegate Task<IEnumerable<ItemRead>> ReadKeys(TableCaller caller, TableDefinition table, IEnumerable<Item> keys);

    delegate Task<TablePage> ReadPage(TableRanges ranges, TableDefinition table, TableIndex? index, PageRequest page);
}
