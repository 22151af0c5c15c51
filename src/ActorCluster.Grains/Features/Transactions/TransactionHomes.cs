using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>
/// Creates the IDs of the transactions that this node's partitions decide. An ID has a route to its partition and a deadline by that partition's
/// clock. Both are cached; an outdated one only makes the partition reject the commit. This class is thread-safe.
/// </summary>
sealed class TransactionHomes(NodeTransactions node)
{
    /// <summary>How long a decision can be made and is retained, in milliseconds.</summary>
    const ulong RetainedMs = 30_000;

    const long FreshMs = 5_000;

    /// <summary>The number of routes to try. A partition with a millionth of the keyspace is expected to have 67 of them.</summary>
    const ulong Routes = 1 << 26;

    readonly ConcurrentDictionary<uint, (HashRange Range, ulong Route, ulong TimeMs, long ReadMs)> _homes = new();
    ulong _lastNumber;

    public async ValueTask<(TransactionId? Id, Failure? Failure)> CreateAsync(PartitionReplica replica, HashRange range)
    {
        var (partition, nowMs) = (replica.Partition.Id, node.Context.NowMs);
        var isKnown = _homes.TryGetValue(partition, out var home) && home.Range == range;
        if (!isKnown || nowMs - home.ReadMs > FreshMs)
        {
            var (timeMs, failure) = await replica.ReadAsync(machine => machine.Part<ITransactionTables>().CoordinatorMs(), node.StepDeadline)
                .ConfigureAwait(false);
            if (failure is not null) return (null, failure);
            _homes[partition] = home = (range, isKnown ? home.Route : RouteTo(range), timeMs, nowMs);
        }

        return home.Route < Routes
            ? (new TransactionId { UntilMs = home.TimeMs + RetainedMs, Home = home.Route, Number = NextNumber() }, null)
            : (null, TransactionFailures.Invalid($"the hash range of partition {partition} is too narrow to decide transactions; merge it"));
    }

    /// <summary>The numbers ascend from a random one, so that consecutive decisions are stored in adjacent rows.</summary>
    ulong NextNumber()
    {
        if (Volatile.Read(ref _lastNumber) == 0) Interlocked.CompareExchange(ref _lastNumber, node.Caller.DrawNumber(), 0);
        return Interlocked.Increment(ref _lastNumber);
    }

    static ulong RouteTo(HashRange range)
    {
        var route = 0UL;
        while (route < Routes && !range.Contains(TransactionRows.RouteOf(route))) route++;
        return route;
    }
}
