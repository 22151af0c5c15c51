using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// Copies a table's items to another table that has the same key schema and no other writers. Each item is copied as of the time it is read. If the
/// source retains history, the copy can then be rewound to a single point in time. It is safe to restart at any point.
/// </summary>
sealed class TableCopy(TableCaller tables)
{
    const int ItemsAtOnce = 100;

    readonly TableRanges _ranges = new(tables);

    /// <summary>Copies one page of items.</summary>
    /// <param name="from">The source table.</param>
    /// <param name="to">The target table.</param>
    /// <param name="after">The key of the previous page's last item, or null for the first page.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>The key of the last item, or null if the copy is complete.</returns>
    /// <exception cref="TableCallException">Some items may not have been copied.</exception>
    public async Task<Item?> CopyAsync(TableDefinition from, TableDefinition to, Item? after, CancellationToken ct)
    {
        var page = await _ranges.ScanAsync(from, null, 0, 1, new PageRequest { After = after }, ct).ConfigureAwait(false);
        await WriteAsync(to, page.Items.Select(item => new ItemWrite { Put = item }), ct).ConfigureAwait(false);
        return page.Last;
    }

    /// <summary>
    /// Returns the Unix time, in milliseconds, since which a table's history is complete. The table can be reconstructed as of any later time.
    /// </summary>
    public async Task<ulong> KnownFromAsync(TableDefinition table, CancellationToken ct)
    {
        var known = await tables.AskAllAsync((partitions, end) => Task.WhenAll(partitions.Select(p =>
            tables.ReadHistoryAsync(table, p, new ReadStream { History = true, OnlyEnd = true }, end))), ct).ConfigureAwait(false);
        return known.Max(k => k.KnownFromMs);
    }

    /// <summary>Returns a time that is not before any acknowledged change, whatever the skew between the partitions' clocks.</summary>
    /// <returns>Milliseconds since 1970.</returns>
    public async Task<ulong> LatestAsync(CancellationToken ct)
    {
        var clocks = await SendToAllAsync(Effect.None, new TableRequest { AskTransaction = new AskTransaction() }, ct).ConfigureAwait(false);
        return clocks.Max(c => c.Transaction.ClockMs);
    }

    /// <summary>
    /// Makes the history up to a time final. Call this before copying a table that will be rewound to that time. Afterward, every write and every
    /// decision is dated later, and the copy's reads resolve the transactions that were decided earlier.
    /// </summary>
    /// <exception cref="TableCallException">A partition is not available.</exception>
    public Task SealAsync(ulong atMs, CancellationToken ct) =>
        SendToAllAsync(Effect.Harmless, new TableRequest { AdvanceClock = new AdvanceClock { ToMs = atMs + 1 } }, ct);

    /// <summary>Takes back in a copy what was changed in the table after a moment: the newest change first, so that in the end each item is what it
    /// was before the first one.</summary>
    /// <param name="from">The table. Its history is kept.</param>
    /// <param name="to">The copy. It was begun after <see cref="SealAsync"/> for that moment.</param>
    /// <param name="atMs">Milliseconds since 1970.</param>
    /// <param name="progress">Is called now and then.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="TableCallException">The copy is not whole.</exception>
    public async Task RewindAsync(TableDefinition from, TableDefinition to, ulong atMs, Func<Task> progress, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                foreach (var partition in await tables.PartitionsAsync(ct).ConfigureAwait(false))
                    await RewindAsync(from, to, partition, atMs, progress, ct).ConfigureAwait(false);
                return;
            }
            catch (TableCallException e) when (e.Failure is { Code: ErrorCode.WrongPartition, Outcome: OutcomeKind.NotExecuted })
            {
                await progress().ConfigureAwait(false); // after a split, restart with the newer map
            }
        }
    }

    async Task RewindAsync(TableDefinition from, TableDefinition to, PartitionRange partition, ulong atMs, Func<Task> progress, CancellationToken ct)
    {
        var request = new ReadStream { History = true, AfterMs = atMs };
        while (true)
        {
            var read = await tables.ReadHistoryAsync(from, partition, request, ct).ConfigureAwait(false);
            // For an item with several changes, keep the oldest, which comes last.
            var oldest = new Dictionary<string, StreamRecord>(StringComparer.Ordinal);
            foreach (var record in read.Records) oldest[Convert.ToBase64String(TableKeys.PlaceOf(from, record.Key))] = record;
            await WriteAsync(to, oldest.Values.Select(r => r.Old.Length > 0
                ? new ItemWrite { Put = Item.Parser.ParseFrom(r.Old) }
                : new ItemWrite { Key = r.Key, Delete = true }), ct).ConfigureAwait(false);
            if (read.Before.Length == 0) return;
            request = new ReadStream { History = true, AfterMs = atMs, Before = read.Before };
            await progress().ConfigureAwait(false);
        }
    }

    Task<TableReply[]> SendToAllAsync(Effect effect, TableRequest request, CancellationToken ct) => tables.AskAllAsync(
        (partitions, end) => Task.WhenAll(partitions.Select(async p =>
            TableCaller.ResultOf(await tables.AskAsync(TableCaller.Place.Of(p), effect, request, end).ConfigureAwait(false)))),
        ct);

    async Task WriteAsync(TableDefinition to, IEnumerable<ItemWrite> writes, CancellationToken ct)
    {
        foreach (var some in writes.Chunk(ItemsAtOnce))
        {
            await tables.WriteAllAsync(to, some, static (_, written) =>
            {
                if (!written.Refused) return;
                var why = written.Items.First(i => i.Refusal != WriteRefusal.Accepted);
                throw new TableCallException(
                    Failures.NotExecuted(ErrorCode.InvalidArgument, $"an item cannot be copied: {why.Refusal} {why.Message}"));
            }, ct).ConfigureAwait(false);
        }
    }
}
