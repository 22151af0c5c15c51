using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// Asks partitions for what they have of tables, for nodes and clients alike. A partition that has not heard of a table is told what it is, and asked again. Safe to call from any
/// thread.
/// </summary>
public sealed class TableCaller(PartitionCaller caller) : IRangeSource
{
    /// <summary>What concerns several items that belong together, wherever they are.</summary>
    public TransactionCaller Transactions => field ??= new TransactionCaller(this, caller);

    /// <inheritdoc cref="PartitionCaller.Time"/>
    internal TimeProvider Time => caller.Time;

    /// <inheritdoc cref="PartitionCaller.DrawNumber"/>
    internal ulong DrawNumber() => caller.DrawNumber();

    /// <inheritdoc cref="PartitionCaller.InTime"/>
    internal CancellationTokenSource InTime(CancellationToken ct) => caller.InTime(ct);

    /// <summary>Writes items with one partition key, or at least of one partition: all or none.</summary>
    /// <exception cref="TableCallException">There is no result; <see cref="ErrorCode.TableChanged"/>: the definition is not right any more.</exception>
    public Task<ItemsWritten> WriteAsync(TableDefinition table, IReadOnlyList<ItemWrite> writes, CancellationToken ct) =>
        WriteAsync(table, Place.Of(table, KeyOf(writes[0])), writes, ct);

    /// <summary>Writes items, wherever they are: those of one partition together, all of them or none.</summary>
    /// <param name="table">Whose items.</param>
    /// <param name="writes">What to write.</param>
    /// <param name="written">Is told the places in the list of what was written together, and what became of it. Several may call it at once.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="TableCallException">Of some there is no result.</exception>
    public async Task WriteAllAsync(TableDefinition table, IReadOnlyList<ItemWrite> writes, Action<IReadOnlyList<int>, ItemsWritten> written, CancellationToken ct)
    {
        if (HaveOneRoute(table, writes))
        {
            written([.. Enumerable.Range(0, writes.Count)], await WriteAsync(table, writes, ct));
            return;
        }

        var isDone = new bool[writes.Count];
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
                        var result = await WriteAsync(table, new Place("", group.Key), [.. places.Select(i => writes[i])], end);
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
            var written = (await CallAsync(table, place, Effect.Once, new TableRequest { Write = new WriteItems { Writes = { writes } } }, ct)).Written;
            if (!written.Refused || !await Transactions.MakeWayAsync(written.Items, place, ct)) return written;
        }
    }

    /// <summary>Reads items, wherever they are. The answers are in the order of the keys; each is linearizable by itself.</summary>
    /// <exception cref="TableCallException">There is no result.</exception>
    public async Task<IReadOnlyList<ItemRead>> ReadAsync(
        TableDefinition table, IReadOnlyList<Item> keys, IReadOnlyList<DocumentPath> projection, CancellationToken ct)
    {
        if (keys.Count == 1) return (await ReadAsync(Place.Of(table, keys[0]), keys)).Items;
        return await AskAllAsync(
            async (_, end) =>
            {
                var read = new ItemRead[keys.Count];
                await Task.WhenAll((await GroupAsync(table, keys, end)).Select(async group =>
                {
                    var found = await ReadAsync(new Place("", group.Key), [.. group.Select(at => keys[at])]);
                    foreach (var (at, item) in group.Zip(found.Items)) read[at] = item;
                }));
                return read;
            },
            ct);

        async Task<ItemsRead> ReadAsync(Place place, IReadOnlyList<Item> some)
        {
            while (true)
            {
                var read = (await CallAsync(table, place, Effect.None, new TableRequest { Read = new ReadItems { Keys = { some }, Projection = { projection } } }, ct)).Read;
                if (!await Transactions.MustReadAgainAsync(read.Items, place, ct)) return read;
            }
        }
    }

    /// <summary>Reads a range of one partition: what is in it of the hashes that are named with the partition.</summary>
    /// <exception cref="TableCallException">There is no result; <see cref="ErrorCode.WrongPartition"/>: a split has given some of it to another partition.</exception>
    public async Task<RangeRead> ReadRangeAsync(TableDefinition table, PartitionRange partition, ReadRange range, CancellationToken ct)
    {
        while (true)
        {
            var read = (await CallAsync(table, Place.Of(partition), Effect.None, new TableRequest { Range = range }, ct)).Range;
            if (read.LockedBy.Count == 0 || !await Transactions.MustReadAgainAsync(read.LockedBy, new Place("", partition.Partition), ct)) return read;
        }
    }

    /// <summary>Asks partitions for parts of something, and begins anew when a split has changed meanwhile who has what.</summary>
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
                // The newer map is on its way. So short that nobody ends it.
                await Task.Delay(TimeSpan.FromMilliseconds(20), caller.Time, CancellationToken.None);
            }
        }
    }

    Task<TablePage> IRangeSource.AskAllAsync(Func<IReadOnlyList<PartitionRange>, CancellationToken, Task<TablePage>> ask, CancellationToken ct) => AskAllAsync(ask, ct);

    /// <summary>The places in a list of keys, by the partition that has them.</summary>
    public async Task<ILookup<uint, int>> GroupAsync(TableDefinition table, IReadOnlyList<Item> keys, CancellationToken ct)
    {
        var partitions = new uint[keys.Count];
        for (var i = 0; i < partitions.Length; i++) partitions[i] = await FindAsync(table, keys[i], ct);
        return Enumerable.Range(0, partitions.Length).ToLookup(i => partitions[i]);
    }

    /// <summary>The partition that has the items with a key's partition key.</summary>
    public async ValueTask<uint> FindAsync(TableDefinition table, Item key, CancellationToken ct)
    {
        var (partition, failure) = await caller.FindAsync(TableKeys.RouteOf(table, key), ct);
        return failure is null ? partition : throw new TableCallException(failure);
    }

    /// <summary>All partitions, in the order of the items' places.</summary>
    public async ValueTask<IReadOnlyList<PartitionRange>> PartitionsAsync(CancellationToken ct)
    {
        var (partitions, failure) = await caller.AllAsync(ct);
        return failure is null ? partitions : throw new TableCallException(failure);
    }

    /// <summary>Whether a merge has ended a partition, as far as is known here.</summary>
    public bool HasEnded(uint partition) => caller.HasEnded(partition);

    /// <summary>Has all partitions refuse a table for ever. They remove its rows by themselves.</summary>
    public Task DropAsync(TableDefinition table, CancellationToken ct) => AskAllAsync((partitions, end) => Task.WhenAll(partitions.Select(p => SendAsync(
        Place.Of(p), Effect.Harmless, new TableRequest { Table = RefTo(table), Drop = new DropTable() }, end))), ct);

    /// <summary>How much there is of a table's items (index 0) and indexes, and which of these do not hold all items yet. All partitions know the definition then.</summary>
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

    /// <summary>Reads what a partition has recorded of the changes of a table's items.</summary>
    public async Task<StreamRead> ReadStreamAsync(TableDefinition table, uint partition, ReadStream request, CancellationToken ct) =>
        (await CallAsync(table, new Place("", partition), Effect.None, new TableRequest { Stream = request }, ct)).Stream;

    /// <summary>Reads what items of a partition were before they changed.</summary>
    /// <exception cref="TableCallException">There is no result; <see cref="ErrorCode.WrongPartition"/>: a split has given some of it to another partition.</exception>
    public async Task<StreamRead> ReadHistoryAsync(TableDefinition table, PartitionRange partition, ReadStream request, CancellationToken ct) =>
        (await CallAsync(table, Place.Of(partition), Effect.None, new TableRequest { Stream = request }, ct)).Stream;

    /// <summary>Changes an entry of the catalog from the version that is expected.</summary>
    public async Task<CatalogRead> ChangeCatalogAsync(CatalogChange change, CancellationToken ct) =>
        (await SendAsync(new Place(TableKeys.CatalogRoute(change.Name)), Effect.Once, new TableRequest { ChangeCatalog = change }, ct)).Catalog;

    /// <summary>The catalog's entry of a name, or null.</summary>
    public async Task<CatalogFound?> ReadCatalogAsync(string name, CancellationToken ct) =>
        (await SendAsync(new Place(TableKeys.CatalogRoute(name)), Effect.None, new TableRequest { ReadCatalog = new ReadCatalog { Name = name } }, ct)).Catalog.Entries.FirstOrDefault();

    /// <summary>The catalog's first entries after a name, ordered by the names' UTF-8 bytes.</summary>
    public async Task<IReadOnlyList<CatalogFound>> ListCatalogAsync(string after, int limit, CancellationToken ct)
    {
        var pages = await AskAllAsync((partitions, end) => Task.WhenAll(partitions.Select(p => SendAsync(
            Place.Of(p), Effect.None, new TableRequest { ReadCatalog = new ReadCatalog { After = after, Limit = (uint)limit } }, end))), ct);
        return [.. pages.SelectMany(p => p.Catalog.Entries).OrderBy(e => e.Entry.Name, Comparer<string>.Create(Values.AttributeValues.CompareUtf8)).Take(limit)];
    }

    /// <summary>Whether nothing was done, for a split has given some of what is meant to another partition.</summary>
    static bool IsMoved(TableCallException e) => e.Failure is { Code: ErrorCode.WrongPartition, Outcome: OutcomeKind.NotExecuted };

    /// <summary>Then no split can come between them.</summary>
    static bool HaveOneRoute(TableDefinition table, IReadOnlyList<ItemWrite> writes)
    {
        if (writes.Count <= 1) return writes.Count == 1;
        var route = TableKeys.NumberOf(table, KeyOf(writes[0]));
        return writes.Skip(1).All(write => TableKeys.NumberOf(table, KeyOf(write)) == route);
    }

    static TableRef RefTo(TableDefinition table) => new() { Id = table.Id, Version = table.Version };

    internal static Item KeyOf(ItemWrite write) => write.ChangeCase == ItemWrite.ChangeOneofCase.Put ? write.Put : write.Key;

    async Task<TableReply> CallAsync(TableDefinition table, Place place, Effect effect, TableRequest request, CancellationToken ct)
    {
        request.Table = RefTo(table);
        return ResultOf(await AskAsync(place, effect, request, [table], ct));
    }

    async Task<TableReply> SendAsync(Place place, Effect effect, TableRequest request, CancellationToken ct) => ResultOf(await AskAsync(place, effect, request, ct));

    /// <exception cref="TableCallException">There is none.</exception>
    internal static TableReply ResultOf((TableReply? Reply, Failure? Failure) ended) => ended.Failure is null ? ended.Reply! : throw new TableCallException(ended.Failure);

    internal Task<(TableReply? Reply, Failure? Failure)> AskAsync(Place place, Effect effect, TableRequest request, CancellationToken ct) =>
        AskAsync(place, effect, request, [], ct);

    /// <summary>Asks a partition about items of several tables.</summary>
    internal Task<(TableReply? Reply, Failure? Failure)> AskAsync(TransactionPart part, Effect effect, TableRequest request, CancellationToken ct) =>
        AskAsync(part.Place, effect, request, part.Tables, ct);

    /// <summary>Asks a partition, and tells it of the tables if it has not heard of one.</summary>
    async Task<(TableReply? Reply, Failure? Failure)> AskAsync(
        Place place, Effect effect, TableRequest request, IReadOnlyList<TableDefinition> tables, CancellationToken ct)
    {
        if (RequestSize.Check(request.CalculateSize()) is { } tooLarge) return (null, tooLarge);
        var (answer, failure) = await caller.CallInTimeAsync(RequestOf(place, effect, request, tables), ct);
        return (answer?.TableReply, failure);
    }

    static PartitionRequest RequestOf(Place place, Effect effect, TableRequest request, IReadOnlyList<TableDefinition> tables) =>
        new(place.Route, effect, session => new LinkMessage { TableRequest = Attempt(request, place, session) })
        {
            Partition = place.Partition,
            Remedy = refusal => refusal.Code == ErrorCode.TableUnknown && tables.Count > 0
                ? tables.Select(table => RequestOf(place, Effect.Harmless, new TableRequest { Define = table }, []))
                : null,
        };

    /// <summary>Asks the homes of transactions, whose items were met in a partition, what became of them, and has the partition act on it.</summary>
    /// <returns>Of each whether it is decided.</returns>
    /// <exception cref="TableCallException">That cannot be known now.</exception>
    internal Task<bool[]> SettleAsync(IEnumerable<TransactionId> met, Place place, CancellationToken ct) => Task.WhenAll(met.Distinct().Select(async transaction =>
    {
        var ask = new TableRequest { AskTransaction = new AskTransaction { Transaction = transaction } };
        var standing = ResultOf(await AskAsync(new Place(TableKeys.RouteOf(transaction.Home)), Effect.None, ask, ct)).Transaction.Standing;
        if (standing == TransactionStanding.Undecided) return false;
        var resolved = new ResolvedTransaction { Transaction = transaction, Commit = standing == TransactionStanding.Committed };
        ResultOf(await AskAsync(place, Effect.Harmless, new TableRequest { Resolve = new ResolveTransactions { Transactions = { resolved } } }, ct));
        return true;
    }));

    /// <summary>A message of its own for each attempt: the one before may still be on its way out.</summary>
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
        }

        return attempt;
    }

    /// <param name="Route">By what a partition is found.</param>
    /// <param name="Partition">Instead of a route.</param>
    /// <param name="LastHash">Of what is meant there: who has less by now, says so.</param>
    /// <param name="FirstHash">Of what is meant there.</param>
    internal readonly record struct Place(string Route, uint? Partition = null, ulong? LastHash = null, ulong FirstHash = 0)
    {
        public static Place Of(PartitionRange range) => new("", range.Partition, range.LastHash, range.FirstHash);

        public static Place Of(TableDefinition table, Item key) => new(TableKeys.RouteOf(table, key));
    }
}
