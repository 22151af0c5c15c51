using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;

namespace ActorCluster.Tables.Calls;

/// <summary>A write of a transaction.</summary>
readonly record struct TransactionWrite(TableDefinition Table, ItemWrite Write)
{
    /// <summary>A write to the same item that is sent instead, or null. A retry under a token is still compared with <see cref="Write"/>.</summary>
    public ItemWrite? Substitute { get; init; }
}

/// <summary>One read in a transaction. An empty projection reads the whole item.</summary>
readonly record struct TransactionRead(TableDefinition Table, Item Key, IReadOnlyList<DocumentPath> Projection);

/// <summary>How a transaction ended.</summary>
enum TransactionEnd
{
    /// <summary>All writes were applied atomically.</summary>
    Committed,

    /// <summary>The same request was already committed with this token. Nothing was written this time.</summary>
    Repeated,

    /// <summary>The transaction was rejected and nothing was written. The item results identify the cause.</summary>
    Refused,

    /// <summary>A request with the same token is still in progress. Nothing was written this time.</summary>
    InProgress,

    /// <summary>A different request was already committed with this token. Nothing was written.</summary>
    TokenTaken,
}

/// <summary>The result of a transaction.</summary>
/// <param name="End">How the transaction ended.</param>
/// <param name="Items">The result of each write, in order. It is empty unless the transaction was committed or rejected.</param>
sealed record TransactionResult(TransactionEnd End, IReadOnlyList<ItemWritten> Items);

/// <summary>Writes and reads items atomically across any number of partitions (docs/internals/transactions.md). Thread-safe.</summary>
sealed class TransactionCaller
{
    static readonly TimeSpan AfterSplit = TimeSpan.FromMilliseconds(20);

    readonly TableCaller _tables;
    readonly PartitionCaller _caller;
    readonly TransactionIdSource _homes;
    readonly LockWaitTracker _met;

    internal TransactionCaller(TableCaller tables, PartitionCaller caller)
    {
        (_tables, _caller) = (tables, caller);
        _homes = new TransactionIdSource(tables, caller);
        _met = new LockWaitTracker(caller.Time);
    }

    /// <summary>Writes distinct items atomically.</summary>
    /// <param name="writes">Up to 100 writes.</param>
    /// <param name="token">
    /// An idempotency token, or empty for none. Within 10 minutes, the request commits at most once, however often it is retried.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="TableCallException">The transaction is not known to have committed. The failure indicates whether it may have.</exception>
    public async Task<TransactionResult> WriteAsync(IReadOnlyList<TransactionWrite> writes, string token, CancellationToken ct)
    {
        if (_tables.InTransaction is { } items) return await items.WriteAsync(writes, token, ct);
        using var inTime = _caller.InTime(ct);
        return await DivideAsync(
            [.. writes.Select(w => (w.Table, TableCaller.KeyOf(w.Write)))],
            parts => new TransactionAttempt(_tables, _homes, writes, parts, token).RunAsync(inTime.Token),
            inTime.Token);
    }

    /// <summary>Reads items as of a single point in time. The results are in the order of the reads.</summary>
    /// <exception cref="TableCallException">The request failed, or the items kept changing.</exception>
    public Task<IReadOnlyList<ItemRead>> ReadAsync(IReadOnlyList<TransactionRead> reads, CancellationToken ct) =>
        _tables.InTransaction?.ReadAsync(reads, ct)
        ?? _tables.GatherAsync((long)reads.Count * ItemRules.MaxItemBytes, end => ReadTogetherAsync(reads, end), ct);

    async Task<IReadOnlyList<ItemRead>> ReadTogetherAsync(IReadOnlyList<TransactionRead> reads, CancellationToken ct)
    {
        using var inTime = _caller.InTime(ct);
        return await DivideAsync([.. reads.Select(r => (r.Table, r.Key))], async parts =>
        {
            var read = await ReadAsync(reads, parts, onlyVersions: false, inTime.Token);
            // An item with the same version in both rounds did not change in between, so all values were current when the first round ended.
            var again = parts.Count == 1 ? read : await ReadAsync(reads, parts, onlyVersions: true, inTime.Token);
            if (read.Zip(again).Any(r => r.First.Version != r.Second.Version || r.First.Found != r.Second.Found)) return null;
            var settled = await Task.WhenAll(parts.Select(p => MustReadAgainAsync(p.At.Select(at => again[at]), p.Place, inTime.Token).AsTask()));
            return settled.Contains(true) ? null : read;
        }, inTime.Token);
    }

    /// <summary>
    /// Returns whether items that were read may predate an already committed transaction. While a transaction is undecided, nothing else changes its
    /// items, so the values read are current.
    /// </summary>
    internal ValueTask<bool> MustReadAgainAsync(IEnumerable<ItemRead> read, TableCaller.Place place, CancellationToken ct)
    {
        List<TransactionId>? met = null;
        foreach (var item in read)
            if (item.LockedBy is { } transaction) (met ??= []).Add(transaction);
        return met is null ? ValueTask.FromResult(false) : MustReadAgainAsync(met, place, ct);
    }

    /// <inheritdoc cref="MustReadAgainAsync(IEnumerable{ItemRead}, TableCaller.Place, CancellationToken)"/>
    internal async ValueTask<bool> MustReadAgainAsync(IEnumerable<TransactionId> met, TableCaller.Place place, CancellationToken ct) =>
        (await _tables.SettleAsync(met, place, ct)).Contains(true);

    /// <summary>
    /// Returns whether a rejected write can be retried, because only transactions blocked it and they have ended. Aborts stale transactions.
    /// </summary>
    internal async ValueTask<bool> ResolveBlockersAsync(IReadOnlyList<ItemWritten> written, TableCaller.Place place, CancellationToken ct)
    {
        if (written.Any(w => w.Refusal is not (WriteRefusal.Accepted or WriteRefusal.Conflict))) return false;
        TransactionId[] met = [.. written.Select(w => w.LockedBy).OfType<TransactionId>().Distinct()];
        await Task.WhenAll(met.Where(_met.MeetsOld).Select(old => TransactionEnds.GiveUpAsync(_tables, old, ct)));
        return !(await _tables.SettleAsync(met, place, ct)).Contains(false);
    }

    /// <summary>
    /// Runs an attempt on the partitions that own the items until it has a result. If a partition was split in the meantime, it retries with the
    /// newer map.
    /// </summary>
    async Task<T> DivideAsync<T>(
        IReadOnlyList<(TableDefinition Table, Item Key)> items,
        Func<IReadOnlyList<TransactionPart>, Task<T?>> attempt,
        CancellationToken ct) where T : class
    {
        while (true)
        {
            try
            {
                if (await attempt(await DivideAsync(items, ct)) is { } result) return result;
            }
            catch (TableCallException e) when (e.Failure is { Code: ErrorCode.WrongPartition, Outcome: OutcomeKind.NotExecuted }
                && !ct.IsCancellationRequested)
            {
                await Task.Delay(AfterSplit, _caller.Time, CancellationToken.None); // too short to need cancellation
            }
        }
    }

    async Task<IReadOnlyList<TransactionPart>> DivideAsync(IReadOnlyList<(TableDefinition Table, Item Key)> items, CancellationToken ct)
    {
        var parts = new List<TransactionPart>();
        for (var at = 0; at < items.Count; at++)
        {
            var (table, key) = items[at];
            var number = TableKeys.NumberOf(table, key);
            var (partition, failure) = await _caller.FindAsync(TableKeys.RouteOf(number), ct);
            if (failure is not null) throw new TableCallException(failure);
            var part = parts.Find(p => p.Partition == partition);
            if (part is null) parts.Add(part = new TransactionPart(partition));
            part.Add(at, table, number);
        }

        return parts;
    }

    async Task<ItemRead[]> ReadAsync(
        IReadOnlyList<TransactionRead> reads, IReadOnlyList<TransactionPart> parts, bool onlyVersions, CancellationToken ct)
    {
        var read = new ItemRead[reads.Count];
        await Task.WhenAll(parts.Select(async part =>
        {
            var request = new ReadTogether { Tables = { part.References }, OnlyVersions = onlyVersions };
            foreach (var at in part.At)
            {
                var one = new TableRead { Table = part.PlaceOf(reads[at].Table), Key = reads[at].Key };
                if (!onlyVersions) one.Projection.Add(reads[at].Projection);
                request.Reads.Add(one);
            }

            var reply = TableCaller.ResultOf(await _tables.AskAsync(part, Effect.None, new TableRequest { ReadTogether = request }, ct));
            foreach (var (at, item) in part.At.Zip(reply.Read.Items)) read[at] = item;
        }));
        return read;
    }
}
