using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// Sends table requests to partitions, for both nodes and clients. If a partition does not know a table, it is sent the definition and the request is
/// retried. Thread-safe.
/// </summary>
sealed class TableCaller(PartitionCaller caller) : IRangeSource
{
    /// <summary>Gets the caller for transactions, which read or write several items atomically in any partitions.</summary>
    public TransactionCaller Transactions => field ??= new TransactionCaller(this, caller);

    /// <summary>Gets the caller that sends the requests.</summary>
    internal PartitionCaller Partitions => caller;

    /// <inheritdoc cref="PartitionCaller.Time"/>
    internal TimeProvider Time => caller.Time;

    /// <inheritdoc cref="ItemsInTransaction.Current"/>
    internal ItemsInTransaction? InTransaction => ItemsInTransaction.Current(this, caller);

    /// <inheritdoc cref="PartitionCaller.DrawNumber"/>
    internal ulong DrawNumber() => caller.DrawNumber();

    /// <inheritdoc cref="PartitionCaller.InTime"/>
    internal CancellationTokenSource InTime(CancellationToken ct) => caller.InTime(ct);

    /// <summary>Atomically writes items that share a partition key, or at least a partition.</summary>
    /// <exception cref="TableCallException">
    /// The request failed. <see cref="ErrorCode.TableChanged"/> means that the definition is outdated.
    /// </exception>
    public Task<ItemsWritten> WriteAsync(TableDefinition table, IReadOnlyList<ItemWrite> writes, CancellationToken ct) =>
        InTransaction?.WriteAsync(TransactionWritesOf(table, writes), ct) ?? WriteAsync(table, Place.Of(table, KeyOf(writes[0])), writes, ct);

    /// <summary>Writes items in any partitions. The items of one partition are written atomically.</summary>
    /// <param name="table">The table.</param>
    /// <param name="writes">The writes.</param>
    /// <param name="written">
    /// Receives the list indexes of each group of items written together, and their results. It may be called concurrently.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="TableCallException">The request failed for some items.</exception>
    public async Task WriteAllAsync(
        TableDefinition table, IReadOnlyList<ItemWrite> writes, Action<IReadOnlyList<int>, ItemsWritten> written, CancellationToken ct)
    {
        if (HaveOneRoute(table, writes) || InTransaction is not null)
        {
            written([.. Enumerable.Range(0, writes.Count)], await WriteAsync(table, writes, ct));
            return;
        }

        var isDone = new bool[writes.Count];
        var batch = new SharedPosition();
        await AskAllAsync(
            async (_, end) =>
            {
                var left = Enumerable.Range(0, isDone.Length).Where(i => !isDone[i]).ToArray();
                TableCallException? moved = null;
                await Task.WhenAll((await GroupAsync(table, [.. left.Select(i => KeyOf(writes[i]))], end)).Select(async group =>
                {
                    var places = group.Select(i => left[i]).ToArray();
                    try
                    {
                        var result = await WriteAsync(table, new Place("", group.Key) { Batch = batch }, [.. places.Select(i => writes[i])], end);
                        foreach (var i in places) isDone[i] = true;
                        written(places, result);
                    }
                    catch (TableCallException e) when (IsMoved(e))
                    {
                        moved = e;
                    }
                }));
                return moved is null ? true : throw moved;
            },
            ct);
    }

    async Task<ItemsWritten> WriteAsync(TableDefinition table, Place place, IReadOnlyList<ItemWrite> writes, CancellationToken ct)
    {
        while (true)
        {
            var written =
                (await CallAsync(table, place, Effect.Once, new TableRequest { Write = new WriteItems { Writes = { writes } } }, ct)).Written;
            if (!written.Refused || !await Transactions.ResolveBlockersAsync(written.Items, place, ct)) return written;
        }
    }

    /// <summary>Reads items in any partitions. The results are in the order of the keys, and each is individually linearizable.</summary>
    /// <exception cref="TableCallException">The request failed.</exception>
    public async Task<IReadOnlyList<ItemRead>> ReadAsync(
        TableDefinition table, IReadOnlyList<Item> keys, IReadOnlyList<DocumentPath> projection, CancellationToken ct)
    {
        if (InTransaction is { } items) return await items.ReadAsync(keys.Select(key => new TransactionRead(table, key, projection)), ct);
        if (keys.Count == 1) return (await ReadAsync(Place.Of(table, keys[0]), keys)).Items;
        return await GatherAsync((long)keys.Count * ItemRules.MaxItemBytes, inTime => AskAllAsync(
            async (_, end) =>
            {
                var read = new ItemRead[keys.Count];
                await Task.WhenAll((await GroupAsync(table, keys, end)).Select(async group =>
                {
                    var found = await ReadInPartsAsync(new Place("", group.Key), [.. group.Select(at => keys[at])]);
                    foreach (var (at, item) in group.Zip(found.Items)) read[at] = item;
                }));
                return read;
            },
            inTime), ct);

        async Task<ItemsRead> ReadInPartsAsync(Place place, Item[] some)
        {
            try
            {
                return await ReadAsync(place, some);
            }
            catch (TableCallException e) when (e.Failure.Code == ErrorCode.ValueTooLarge && some.Length > 1)
            {
                // The replica has too little memory for one reply with all of these items.
                var (first, second) = (some[..(some.Length / 2)], some[(some.Length / 2)..]);
                return new ItemsRead { Items = { (await ReadInPartsAsync(place, first)).Items, (await ReadInPartsAsync(place, second)).Items } };
            }
        }

        async Task<ItemsRead> ReadAsync(Place place, IReadOnlyList<Item> some)
        {
            while (true)
            {
                var read = (await CallAsync(table, place, Effect.None, new TableRequest
                {
                    Read = new ReadItems { Keys = { some }, Projection = { projection } },
                }, ct)).Read;
                if (!await Transactions.MustReadAgainAsync(read.Items, place, ct)) return read;
            }
        }
    }

    /// <summary>Runs a read of several partitions once the node has memory for their replies. Such reads must not be nested.</summary>
    /// <param name="bytes">The estimated size of all replies.</param>
    /// <param name="read">Reads until the deadline that it is given.</param>
    /// <param name="ct">Cancels the wait and the read.</param>
    /// <exception cref="TableCallException">The memory was not available before the deadline.</exception>
    public async Task<T> GatherAsync<T>(long bytes, Func<CancellationToken, Task<T>> read, CancellationToken ct)
    {
        if (caller.Reads is not { } share) return await read(ct);
        using var end = caller.InTime(ct);
        using var memory = new MemoryReservation(share);
        return await memory.WaitAsync(bytes, end.Token) is { } busy ? throw new TableCallException(busy) : await read(end.Token);
    }

    /// <summary>Reads a range from one partition, limited to the hashes given with the partition.</summary>
    /// <exception cref="TableCallException">
    /// The request failed. <see cref="ErrorCode.WrongPartition"/> means that a split moved part of the range to another partition.
    /// </exception>
    public async Task<RangeRead> ReadRangeAsync(TableDefinition table, PartitionRange partition, ReadRange range, CancellationToken ct)
    {
        if (InTransaction is not null) throw ItemsInTransaction.NoRanges();
        while (true)
        {
            var read = (await CallAsync(table, Place.Of(partition), Effect.None, new TableRequest { Range = range }, ct)).Range;
            if (read.LockedBy.Count == 0 || !await Transactions.MustReadAgainAsync(read.LockedBy, new Place("", partition.Partition), ct))
                return read;
        }
    }

    /// <summary>Runs an operation over all partitions, and restarts it if a split changes their ranges in the meantime.</summary>
    internal async Task<T> AskAllAsync<T>(Func<IReadOnlyList<PartitionRange>, CancellationToken, Task<T>> ask, CancellationToken ct)
    {
        using var end = caller.InTime(ct);
        while (true)
        {
            try
            {
                return await ask(await PartitionsAsync(end.Token), end.Token);
            }
            catch (TableCallException e) when (IsMoved(e) && !end.IsCancellationRequested)
            {
                // Wait for the newer map. The delay is too short to need cancellation.
                await Task.Delay(TimeSpan.FromMilliseconds(20), caller.Time, CancellationToken.None);
            }
        }
    }

    Task<TablePage> IRangeSource.AskAllAsync(Func<IReadOnlyList<PartitionRange>, CancellationToken, Task<TablePage>> ask, CancellationToken ct) =>
        AskAllAsync(ask, ct);

    /// <summary>Groups the indexes of a list of keys by the partition that owns each key.</summary>
    public async Task<ILookup<uint, int>> GroupAsync(TableDefinition table, IReadOnlyList<Item> keys, CancellationToken ct)
    {
        var partitions = new uint[keys.Count];
        for (var i = 0; i < partitions.Length; i++) partitions[i] = await FindAsync(table, keys[i], ct);
        return Enumerable.Range(0, partitions.Length).ToLookup(i => partitions[i]);
    }

    /// <summary>Returns the partition that owns the items with a key's partition key.</summary>
    public async ValueTask<uint> FindAsync(TableDefinition table, Item key, CancellationToken ct)
    {
        var (partition, failure) = await caller.FindAsync(TableKeys.RouteOf(table, key), ct);
        return failure is null ? partition : throw new TableCallException(failure);
    }

    /// <summary>Returns all partitions in hash order, which is also the items' storage order.</summary>
    public async ValueTask<IReadOnlyList<PartitionRange>> PartitionsAsync(CancellationToken ct)
    {
        var (partitions, failure) = await caller.AllAsync(ct);
        return failure is null ? partitions : throw new TableCallException(failure);
    }

    /// <summary>Returns whether a merge is known to have ended a partition.</summary>
    public bool HasEnded(uint partition) => caller.HasEnded(partition);

    /// <summary>Makes all partitions reject a table permanently. They remove its rows automatically.</summary>
    public Task DropAsync(TableDefinition table, CancellationToken ct) => AskAllAsync(
        (partitions, end) => Task.WhenAll(partitions.Select(p => SendAsync(
        Place.Of(p), Effect.Harmless, new TableRequest { Table = RefTo(table), Drop = new DropTable() }, end))), ct);

    /// <summary>
    /// Returns the item count and size of a table (index 0) and its indexes, and which indexes are still being built. Afterward, all partitions know
    /// the definition.
    /// </summary>
    public async Task<IReadOnlyList<IndexState>> LookAsync(TableDefinition table, CancellationToken ct)
    {
        var states = await AskAllAsync((partitions, end) => Task.WhenAll(partitions.Select(p => CallAsync(
            table, Place.Of(p), Effect.None, new TableRequest { Look = new LookAtTable() }, end))), ct);
        return [.. states.SelectMany(s => s.State.Indexes).GroupBy(i => i.Index).Select(index => new IndexState
        {
            Index = index.Key,
            Items = index.Aggregate(0ul, (sum, i) => sum + i.Items),
            Bytes = index.Aggregate(0ul, (sum, i) => sum + i.Bytes),
            IsBuilding = index.Any(i => i.IsBuilding),
        })];
    }

    /// <summary>Reads a partition's stream of changes to a table's items.</summary>
    public async Task<StreamRead> ReadStreamAsync(TableDefinition table, uint partition, ReadStream request, CancellationToken ct) =>
        (await CallAsync(table, new Place("", partition), Effect.None, new TableRequest { Stream = request }, ct)).Stream;

    /// <summary>Reads a partition's item history: the items as they were before each change.</summary>
    /// <exception cref="TableCallException">
    /// The request failed. <see cref="ErrorCode.WrongPartition"/> means that a split moved part of the range to another partition.
    /// </exception>
    public Task<StreamRead> ReadHistoryAsync(TableDefinition table, PartitionRange partition, ReadStream request, CancellationToken ct) =>
        ReadRecordsAsync(table, partition, request, ct);

    /// <summary>Reads a stream or a history from a partition, which rejects the read if it has lost a part of the range.</summary>
    internal async Task<StreamRead> ReadRecordsAsync(TableDefinition table, PartitionRange partition, ReadStream request, CancellationToken ct) =>
        (await CallAsync(table, Place.Of(partition), Effect.None, new TableRequest { Stream = request }, ct)).Stream;

    /// <summary>Changes a catalog entry if it has the expected version.</summary>
    public async Task<CatalogRead> ChangeCatalogAsync(CatalogChange change, CancellationToken ct) =>
        (await SendAsync(new Place(TableKeys.CatalogRoute(change.Name)), Effect.Once, new TableRequest { ChangeCatalog = change }, ct)).Catalog;

    /// <summary>Returns the catalog entry for a table name, or null.</summary>
    public async Task<CatalogFound?> ReadCatalogAsync(string name, CancellationToken ct) =>
        (await SendAsync(new Place(TableKeys.CatalogRoute(name)), Effect.None, new TableRequest
        {
            ReadCatalog = new ReadCatalog { Name = name },
        }, ct)).Catalog.Entries.FirstOrDefault();

    /// <summary>Returns the first catalog entries after a name, ordered by the UTF-8 bytes of their names.</summary>
    public async Task<IReadOnlyList<CatalogFound>> ListCatalogAsync(string after, int limit, CancellationToken ct)
    {
        var pages = await AskAllAsync((partitions, end) => Task.WhenAll(partitions.Select(p => SendAsync(
            Place.Of(p), Effect.None, new TableRequest { ReadCatalog = new ReadCatalog { After = after, Limit = (uint)limit } }, end))), ct);
        return [.. pages.SelectMany(p => p.Catalog.Entries).OrderBy(e => e.Entry.Name, Comparer<string>.Create(Values.AttributeValues.CompareUtf8))
            .Take(limit)];
    }

    /// <summary>Returns whether a request was not executed because a split moved part of its target to another partition.</summary>
    static bool IsMoved(TableCallException e) => e.Failure is { Code: ErrorCode.WrongPartition, Outcome: OutcomeKind.NotExecuted };

    /// <summary>Returns whether all writes have the same route, in which case no split can separate them.</summary>
    static bool HaveOneRoute(TableDefinition table, IReadOnlyList<ItemWrite> writes)
    {
        if (writes.Count <= 1) return writes.Count == 1;
        var route = TableKeys.NumberOf(table, KeyOf(writes[0]));
        return writes.Skip(1).All(write => TableKeys.NumberOf(table, KeyOf(write)) == route);
    }

    static TransactionWrite[] TransactionWritesOf(TableDefinition table, IEnumerable<ItemWrite> writes) =>
        [.. writes.Select(write => new TransactionWrite(table, write))];

    /// <summary>Names a table, and the form that this build applies to it. A partition rejects the request if the table has a later form.</summary>
    internal static TableRef RefTo(TableDefinition table) =>
        new() { Id = table.Id, Version = table.Version, Form = table.Form == TableForm.Text ? TableForm.Text : TableForm.Ordered };

    internal static Item KeyOf(ItemWrite write) => write.ChangeCase == ItemWrite.ChangeOneofCase.Put ? write.Put : write.Key;

    async Task<TableReply> CallAsync(TableDefinition table, Place place, Effect effect, TableRequest request, CancellationToken ct)
    {
        request.Table = RefTo(table);
        return ResultOf(await AskAsync(place, effect, request, [table], ct));
    }

    async Task<TableReply> SendAsync(Place place, Effect effect, TableRequest request, CancellationToken ct) =>
        ResultOf(await AskAsync(place, effect, request, ct));

    /// <exception cref="TableCallException">The request failed.</exception>
    internal static TableReply ResultOf((TableReply? Reply, Failure? Failure) ended) => ended.Failure is null
        ? ended.Reply!
        : throw new TableCallException(ended.Failure);

    internal Task<(TableReply? Reply, Failure? Failure)> AskAsync(Place place, Effect effect, TableRequest request, CancellationToken ct) =>
        AskAsync(place, effect, request, [], ct);

    /// <summary>Sends a partition a request for items of several tables.</summary>
    internal Task<(TableReply? Reply, Failure? Failure)> AskAsync(TransactionPart part, Effect effect, TableRequest request, CancellationToken ct) =>
        AskAsync(part.Place, effect, request, part.Tables, ct);

    /// <summary>Sends a partition a request, and sends it the table definitions if it lacks one.</summary>
    async Task<(TableReply? Reply, Failure? Failure)> AskAsync(
        Place place, Effect effect, TableRequest request, IReadOnlyList<TableDefinition> tables, CancellationToken ct)
    {
        const int bytesPerTimeout = 1024 * 1024;
        var bytes = request.CalculateSize();
        if (RequestSize.Check(bytes) is { } tooLarge) return (null, tooLarge);
        var call = RequestOf(place, effect, request, tables);
        // Every attempt encodes the request again, so one that is too short for that would never succeed.
        if (bytes >= bytesPerTimeout) call = call with { AttemptTimeout = caller.AttemptTimeout * (1 + (bytes / bytesPerTimeout)) };
        var (answer, failure) = await caller.CallInTimeAsync(call, ct);
        return (answer?.TableReply, failure);
    }

    static PartitionRequest RequestOf(Place place, Effect effect, TableRequest request, IReadOnlyList<TableDefinition> tables) =>
        new(place.Route, effect, session => new LinkMessage { TableRequest = Attempt(request, place, session) })
        {
            Partition = place.Partition,
            Batch = place.Batch,
            OnlyReads = request.Prepare?.Transaction is not null,
            Remedy = refusal => refusal.Code == ErrorCode.TableUnknown && tables.Count > 0
                ? tables.Select(table => RequestOf(place, Effect.Harmless, new TableRequest { Define = table }, []))
                : null,
        };

    /// <summary>Queries the coordinators of transactions whose locks were found in a partition, and makes the partition apply the outcomes.</summary>
    /// <returns>For each transaction, whether it is decided.</returns>
    /// <exception cref="TableCallException">An outcome cannot be determined now.</exception>
    internal Task<bool[]> SettleAsync(IEnumerable<TransactionId> met, Place place, CancellationToken ct) =>
        Task.WhenAll(met.Distinct().Select(async transaction =>
    {
        var ask = new TableRequest { AskTransaction = new AskTransaction { Transaction = transaction } };
        var state = ResultOf(await AskAsync(new Place(TableKeys.RouteOf(transaction.Home)), Effect.None, ask, ct)).Transaction;
        if (state.Standing == TransactionStanding.Undecided) return false;
        var resolved = TransactionEnds.Resolution(transaction, state);
        ResultOf(await AskAsync(place, Effect.Harmless, new TableRequest { Resolve = new ResolveTransactions { Transactions = { resolved } } }, ct));
        return true;
    }));

    /// <summary>Creates a separate message for each attempt, because the previous one may still be being sent.</summary>
    static TableRequest Attempt(TableRequest request, Place place, SessionRef? session)
    {
        var attempt = new TableRequest { Session = session, Table = request.Table, Route = place.Route };
        if (place.Partition is { } partition) attempt.Partition = partition;
        if (place.LastHash is { } last) (attempt.FirstHash, attempt.LastHash) = (place.FirstHash, last);
        switch (request.RequestCase)
        {
            case TableRequest.RequestOneofCase.Write: attempt.Write = request.Write; break;
            case TableRequest.RequestOneofCase.Read: attempt.Read = request.Read; break;
            case TableRequest.RequestOneofCase.Range: attempt.Range = request.Range; break;
            case TableRequest.RequestOneofCase.Define: attempt.Define = request.Define; break;
            case TableRequest.RequestOneofCase.Drop: attempt.Drop = request.Drop; break;
            case TableRequest.RequestOneofCase.ChangeCatalog: attempt.ChangeCatalog = request.ChangeCatalog; break;
            case TableRequest.RequestOneofCase.ReadCatalog: attempt.ReadCatalog = request.ReadCatalog; break;
            case TableRequest.RequestOneofCase.Stream: attempt.Stream = request.Stream; break;
            case TableRequest.RequestOneofCase.Look: attempt.Look = request.Look; break;
            case TableRequest.RequestOneofCase.Prepare: attempt.Prepare = request.Prepare; break;
            case TableRequest.RequestOneofCase.ReadTogether: attempt.ReadTogether = request.ReadTogether; break;
            case TableRequest.RequestOneofCase.AskTransaction: attempt.AskTransaction = request.AskTransaction; break;
            case TableRequest.RequestOneofCase.Decide: attempt.Decide = request.Decide; break;
            case TableRequest.RequestOneofCase.Resolve: attempt.Resolve = request.Resolve; break;
            case TableRequest.RequestOneofCase.Finish: attempt.Finish = request.Finish; break;
            case TableRequest.RequestOneofCase.AdvanceClock: attempt.AdvanceClock = request.AdvanceClock; break;
        }

        return attempt;
    }

    /// <param name="Route">The routing key that selects a partition.</param>
    /// <param name="Partition">The partition ID, as an alternative to a route.</param>
    /// <param name="LastHash">The last hash of the target range. A partition that no longer owns it rejects the request.</param>
    /// <param name="FirstHash">The first hash of the target range.</param>
    internal readonly record struct Place(string Route, uint? Partition = null, ulong? LastHash = null, ulong FirstHash = 0)
    {
        /// <inheritdoc cref="PartitionRequest.Batch"/>
        public SharedPosition? Batch { get; init; }

        public static Place Of(PartitionRange range) => new("", range.Partition, range.LastHash, range.FirstHash);

        public static Place Of(TableDefinition table, Item key) => new(TableKeys.RouteOf(table, key));
    }
}
