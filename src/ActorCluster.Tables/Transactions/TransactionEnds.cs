using ActorCluster.Calls;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// Finishes transactions that other callers started, on behalf of participant partitions and transaction coordinators. The caller must retry later
/// whatever cannot be done now.
/// </summary>
sealed class TransactionEnds(TableCaller tables, PartitionCaller caller)
{
    /// <summary>Makes the transaction coordinator abort a transaction if it is undecided, and makes a partition apply the outcome.</summary>
    public async Task EndAsync(TransactionId transaction, uint partition, CancellationToken ct)
    {
        var (reply, failure) = await GiveUpAsync(tables, transaction, ct);
        if (failure is not null) return;
        var resolved = Resolution(transaction, reply!.Transaction);
        await tables.AskAsync(
            new TableCaller.Place("", partition),
            Effect.Harmless,
            new TableRequest { Resolve = new ResolveTransactions { Transactions = { resolved } } },
            ct);
    }

    /// <summary>Returns what a partition must know of a decided transaction.</summary>
    internal static ResolvedTransaction Resolution(TransactionId transaction, TransactionState decided) =>
        new() { Transaction = transaction, Commit = decided.Standing == TransactionStanding.Committed, CommitMs = decided.CommitMs };

    /// <summary>Requests that the coordinator abort a transaction, unless it is already decided. The reply has its state.</summary>
    internal static async Task<(TableReply? Reply, Protocol.Failure? Failure)> GiveUpAsync(
        TableCaller tables, TransactionId transaction, CancellationToken ct)
    {
        var decide = new TableRequest { Decide = new DecideTransaction { Transaction = transaction } };
        return await tables.AskAsync(new TableCaller.Place(TableKeys.RouteOf(transaction.Home)), Effect.Harmless, decide, ct);
    }

    /// <summary>
    /// Makes all partitions that may still hold locks of committed transactions apply them, so that the coordinator no longer needs to track them for
    /// that purpose.
    /// </summary>
    /// <param name="home">The coordinator partition that committed the transactions.</param>
    /// <param name="committed">The transactions, with the routes to their items.</param>
    /// <param name="ct">Cancels the operation.</param>
    public async Task FinishAsync(uint home, IReadOnlyList<(TransactionId Transaction, IReadOnlyList<ulong> Routes)> committed, CancellationToken ct)
    {
        var told = new SortedDictionary<uint, ResolveTransactions>();
        foreach (var (transaction, routes) in committed)
        {
            foreach (var route in routes)
            {
                var (partition, unknown) = await caller.FindAsync(TableKeys.RouteOf(route), ct);
                if (unknown is not null) return;
                if (!told.TryGetValue(partition, out var resolve)) told.Add(partition, resolve = new ResolveTransactions { LookFirst = true });
                resolve.Routes.Add(route);
                if (resolve.Transactions.Count == 0 || !resolve.Transactions[^1].Transaction.Equals(transaction))
                    resolve.Transactions.Add(new ResolvedTransaction { Transaction = transaction, Commit = true });
            }
        }

        var ended = await Task.WhenAll(told.Select(async one =>
        {
            var (_, failure) = await tables.AskAsync(
                new TableCaller.Place("", one.Key), Effect.Harmless, new TableRequest { Resolve = one.Value }, ct);
            return failure is null ? [] : one.Value.Transactions.Select(t => t.Transaction);
        }));
        var left = ended.SelectMany(t => t).ToHashSet();
        var finish = new FinishTransactions { Transactions = { committed.Select(c => c.Transaction).Where(t => !left.Contains(t)) } };
        if (finish.Transactions.Count > 0)
            await tables.AskAsync(new TableCaller.Place("", home), Effect.Harmless, new TableRequest { Finish = finish }, ct);
    }
}
