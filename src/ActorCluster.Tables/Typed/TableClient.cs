using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Tables.Typed;

/// <summary>Provides typed access to a cluster's tables, mapping items to .NET objects. Thread-safe.</summary>
/// <example>
/// <code>
/// await client.Tables.CreateAsync&lt;Order&gt;("orders", order => order.Customer, order => order.Number);
/// var orders = client.Tables.Of&lt;Order&gt;("orders");
/// await orders.PutAsync(new Order("ann", 1, Total: 12.5m));
/// var order = await orders["ann", 1].UpdateAsync("SET total = total + :more", new { more = 5 });
/// </code>
/// </example>
public sealed class TableClient
{
    const int NamesAtOnce = 100;

    readonly Func<CancellationToken, ValueTask<TableCaller>> _reach;
    readonly TimeProvider _time;
    readonly ItemMapper _mapper;
    TableConnection? _connection;

    /// <summary>Creates a client that sends its requests through an existing caller.</summary>
    /// <param name="caller">Sends requests to partitions.</param>
    /// <param name="time">Provides the timestamps of catalog changes.</param>
    /// <param name="mapper">The item mapper, or null for <see cref="ItemMapper.Default"/>.</param>
    internal TableClient(TableCaller caller, TimeProvider time, ItemMapper? mapper = null)
        : this(_ => ValueTask.FromResult(caller), time, mapper)
    {
    }

    /// <summary>Creates a client that obtains its caller on first use.</summary>
    /// <param name="reach">
    /// Returns the caller for partitions, always the same instance. It is invoked on first use, because the caller may not exist yet.
    /// </param>
    /// <param name="time">Provides the timestamps of catalog changes.</param>
    /// <param name="mapper">The item mapper, or null for <see cref="ItemMapper.Default"/>.</param>
    internal TableClient(Func<CancellationToken, ValueTask<TableCaller>> reach, TimeProvider time, ItemMapper? mapper = null) =>
        (_reach, _time, _mapper) = (reach, time, mapper ?? ItemMapper.Default);

    /// <summary>Gets whether tokens are deadlines, so that a request throws its failure even with <c>OriginalExceptions</c>.</summary>
    internal bool TakesDeadlines { get; init; }

    /// <summary>Returns a typed reference to a table, without contacting the cluster.</summary>
    public Table<T> Of<T>(string name) => new(name, ConnectAsync, _mapper);

    /// <summary>
    /// Returns a typed reference to a table that is created or extended to match a shape on first use. See <see cref="EnsureAsync"/>.
    /// </summary>
    /// <param name="name">The table's name.</param>
    /// <param name="shape">The table's keys, indexes and expiry attribute.</param>
    public Table<T> Of<T>(string name, TableShape<T> shape)
    {
        var isThere = false;
        return new Table<T>(name, async ct =>
        {
            if (!isThere) await EnsureAsync(name, shape, ct);
            isThere = true;
            return await ConnectAsync(ct);
        }, _mapper);
    }

    /// <summary>Creates a table whose keys are properties of the item type.</summary>
    /// <param name="name">The table's name.</param>
    /// <param name="partitionKey">
    /// Selects the partition key. Items with the same partition key are stored together and read in sort key order.
    /// </param>
    /// <param name="sortKey">Selects the sort key, or null if the partition key alone identifies an item.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>True if the table was created; false if it already exists, in which case it is unchanged.</returns>
    /// <exception cref="ArgumentException">A key selector does not select a serialized property.</exception>
    public Task<bool> CreateAsync<T>(
        string name, Expression<Func<T, object?>> partitionKey, Expression<Func<T, object?>>? sortKey = null, CancellationToken ct = default) =>
        CreateAsync(name, new TableShape<T>(partitionKey, sortKey), ct);

    /// <summary>Creates a table from a shape, which can include indexes and item expiry.</summary>
    /// <returns>True if the table was created; false if it already exists, in which case it is unchanged.</returns>
    /// <exception cref="ArgumentException">A key selector does not select a serialized property.</exception>
    public async Task<bool> CreateAsync<T>(string name, TableShape<T> shape, CancellationToken ct = default)
    {
        var entry = shape.ToEntry(name, _mapper);
        return await RunAsync(async connection => await connection.Admin.CreateInLatestFormAsync(entry, ct) is not null, ct);
    }

    /// <summary>
    /// Creates a table, or adds what an existing table lacks from a shape: indexes, which are built from the existing items, and the expiry
    /// attribute. Nothing is removed, so older and newer versions of an application can use the table at the same time.
    /// </summary>
    /// <param name="name">The table's name.</param>
    /// <param name="shape">The table's keys, indexes and expiry attribute.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ArgumentException">A key selector does not select a serialized property.</exception>
    /// <exception cref="InvalidOperationException">The existing table or one of its indexes has different keys. Keys cannot be changed.</exception>
    /// <exception cref="TableCallException">The request failed.</exception>
    public async Task EnsureAsync<T>(string name, TableShape<T> shape, CancellationToken ct = default)
    {
        var wanted = shape.ToEntry(name, _mapper);
        await RunAsync(async connection =>
        {
            while (await connection.Admin.CreateInLatestFormAsync(wanted, ct) is null)
            {
                if (await connection.Admin.LookAsync(name, ct) is not { Entry: var found }) continue;
                if (!SchemaUpgrade.Lacks(found, wanted)) break;
                await connection.Admin.ChangeAsync(name, entry => SchemaUpgrade.Add(entry, wanted), ct);
                connection.Directory.Forget(name);
                break;
            }

            return true;
        }, ct);
    }

    /// <summary>Creates a table with the given key schema.</summary>
    /// <returns>True if the table was created; false if it already exists, in which case it is unchanged.</returns>
    public async Task<bool> CreateAsync(string name, TableKey key, CancellationToken ct = default)
    {
        var entry = new CatalogEntry { Name = name, Definition = new TableDefinition { Key = key.Clone() } };
        TypeOrders.SetOrders(entry.Definition, static _ => null);
        return await RunAsync(async connection => await connection.Admin.CreateInLatestFormAsync(entry, ct) is not null, ct);
    }

    /// <summary>
    /// Makes a table compare times, and its keys, as .NET does. Call it once for a table that an earlier release created, or that was created without
    /// the types of its keys. If a key changes its order, the items are copied, and the table is read-only meanwhile. Afterward, it rejects clients
    /// of earlier releases. A further call resumes a migration that was interrupted.
    /// </summary>
    /// <typeparam name="T">The type of the items, whose members give the keys of the table and its indexes their orders.</typeparam>
    /// <param name="name">The table's name.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>True if the table was migrated; false if it needed no migration.</returns>
    /// <exception cref="InvalidOperationException">
    /// Two items have keys that are equal in .NET, or the table has a stream or a history. The table is unchanged.
    /// </exception>
    /// <exception cref="TableCallException">The table does not exist, or a request failed.</exception>
    public Task<bool> MigrateAsync<T>(string name, CancellationToken ct = default) => RunAsync(connection => new TableMigration(
        connection.Caller,
        connection.Admin,
        name,
        table => TypeOrders.SetOrders(table, attribute => _mapper.CodecAt(typeof(T), attribute))).RunAsync(ct), ct);

    /// <summary>Returns a table's key schema.</summary>
    /// <exception cref="TableCallException">The table does not exist, or the request failed.</exception>
    public async Task<TableKey> KeyOfAsync(string name, CancellationToken ct = default) =>
        (await RunAsync(async connection => await connection.Directory.FindAsync(name, ct), ct)).Definition.Key;

    /// <summary>Returns the key schema of an index, or of the table itself if no index is specified.</summary>
    /// <exception cref="ArgumentException">The table has no such index.</exception>
    /// <exception cref="TableCallException">The table does not exist, or the request failed.</exception>
    public async Task<TableKey> KeyOfAsync(string name, string? index, CancellationToken ct)
    {
        var found = await RunAsync(async connection => await connection.Directory.FindWithIndexAsync(name, index, ct), ct);
        return found.Index?.Key ?? found.Table.Key;
    }

    /// <summary>Deletes a table and all its items.</summary>
    /// <returns>Whether the table existed.</returns>
    public Task<bool> DeleteAsync(string name, CancellationToken ct = default) => RunAsync(async connection =>
    {
        connection.Directory.Forget(name);
        return await connection.Admin.DeleteAsync(name, static _ => { }, ct) is not null;
    }, ct);

    /// <summary>Exports all items of a table as JSON lines, in Amazon DynamoDB's export format.</summary>
    /// <returns>The number of items exported.</returns>
    /// <exception cref="KeyNotFoundException">The table does not exist.</exception>
    /// <exception cref="TableCallException">The request failed.</exception>
    public async Task<long> ExportAsync(string name, Stream to, IProgress<long>? items = null, CancellationToken ct = default) =>
        await RunAsync(connection => new TableTransfer(connection.Caller) { Progress = items }.ExportAsync(name, to, ct), ct);

    /// <summary>Imports items into a table from JSON lines in Amazon DynamoDB's export format.</summary>
    /// <returns>The number of items imported.</returns>
    /// <exception cref="FormatException">
    /// A line is not a valid item; the message identifies it. Batches written before that line remain in the table.
    /// </exception>
    /// <exception cref="KeyNotFoundException">The table does not exist.</exception>
    /// <exception cref="TableCallException">The request failed.</exception>
    public async Task<long> ImportAsync(string name, Stream from, IProgress<long>? items = null, CancellationToken ct = default) =>
        await RunAsync(connection => new TableTransfer(connection.Caller) { Progress = items }.ImportAsync(name, from, ct), ct);

    /// <summary>Imports the items that <paramref name="read"/> parses from another format, such as CSV.</summary>
    /// <inheritdoc cref="TableTransfer.ImportRowsAsync" path="/*[self::returns or self::exception]"/>
    public async Task<long> ImportRowsAsync(
        string name, Func<TableDefinition, IAsyncEnumerable<ImportRow>> read, IProgress<long>? items = null, CancellationToken ct = default) =>
        await RunAsync(connection => new TableTransfer(connection.Caller) { Progress = items }.ImportRowsAsync(name, read, ct), ct);

    /// <summary>The names of all tables, ordered by their UTF-8 bytes.</summary>
    public async IAsyncEnumerable<string> ListAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        var last = "";
        while (true)
        {
            var page = await RunAsync(connection => connection.Caller.ListCatalogAsync(last, NamesAtOnce, ct), ct);
            foreach (var found in page)
                if (found.Entry.Status != TableStatus.Deleting) yield return found.Entry.Name;
            if (page.Count < NamesAtOnce) yield break;
            last = page[^1].Entry.Name;
        }
    }

    async Task<T> RunAsync<T>(Func<TableConnection, Task<T>> operation, CancellationToken ct)
    {
        var connection = await ConnectAsync(ct);
        return await connection.ReportCancellationAsync(operation(connection), ct);
    }

    ValueTask<TableConnection> ConnectAsync(CancellationToken ct)
    {
        return _connection is { } made ? ValueTask.FromResult(made) : FirstAsync();

        async ValueTask<TableConnection> FirstAsync()
        {
            var connection = new TableConnection(await _reach(ct), _time) { TakesDeadlines = TakesDeadlines };
            return Interlocked.CompareExchange(ref _connection, connection, null) ?? connection;
        }
    }
}
