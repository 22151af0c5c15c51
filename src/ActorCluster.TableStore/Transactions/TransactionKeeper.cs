using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>
/// Recovers the transactions of the partitions that this node leads. It aborts abandoned ones, and ensures that all participants learn of commits.
/// It also expires decisions while no new transaction does. For a partition without transactions or decisions, it wakes no group.
/// </summary>
/// <param name="state">Provides the partitions that this node leads.</param>
/// <param name="ends">Finishes transactions.</param>
/// <param name="options">Provides the request timeout, after which a transaction's caller has either finished it or never will.</param>
/// <param name="deadlines">Provides deadlines for this class's own requests.</param>
/// <param name="time">The node's time provider.</param>
/// <param name="fail">Receives unexpected exceptions.</param>
sealed class TransactionKeeper(
    KeyspaceState state, TransactionEnds ends, KeyspaceOptions options, DeadlineTokens deadlines, TimeProvider time, Action<Exception> fail)
        : IDisposable
{
    /// <summary>The check interval. A commit that is still unfinished at the second check is finished then.</summary>
    static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <summary>The maximum number of a partition's transactions to handle in one batch.</summary>
    const int AtOnce = 500;

    /// <summary>When each partition's transactions were first seen, by this node's monotonic clock. Other nodes' clocks are not involved.</summary>
    readonly Dictionary<uint, Dictionary<TransactionId, long>> _seen = [];
    ITimer? _timer;
    int _isLooking;

    /// <summary>Gets the keeper of the grains that transactions have locked.</summary>
    internal IGrainLockKeeper? Grains { get; init; }

    public void Start() => _timer = time.CreateTimer(_ => Look(), null, Every, Every);

    public void Dispose() => _timer?.Dispose();

    void Look()
    {
        if (Interlocked.Exchange(ref _isLooking, 1) == 0) _ = LookAsync();
    }

    async Task LookAsync()
    {
        try
        {
            Grains?.Check();
            foreach (var led in state.Led)
            {
                if (state.Replica(led.Partition.Group) is { } replica && replica.Part<TablePart>().HasTransactions) await KeepAsync(replica);
                else _seen.Remove(led.Partition.Id);
            }

            var replicas = state.Led.Select(led => state.Replica(led.Partition.Group)).OfType<PartitionReplica>();
            await Task.WhenAll(replicas.Where(replica => replica.Part<TablePart>().DecisionsDueMs <= replica.NowMs).Select(ExpireDecisionsAsync));
        }
        catch (Exception e)
        {
            fail(e);
        }
        finally
        {
            Volatile.Write(ref _isLooking, 0);
        }
    }

    /// <summary>A full node rejects new transactions, so they cannot be what frees its memory. After a failure, the next check retries.</summary>
    async Task ExpireDecisionsAsync(PartitionReplica replica)
    {
        var (payload, deadline) = (new TableCommand { ExpireDecisions = new() }.ToByteString(), deadlines.After(options.RequestTimeout));
        while (true)
        {
            var (reply, _, _) = await replica.ProposeWithIndexAsync(Commands.Of(TablePart.PartName, payload, null, 0, replica.NowMs), deadline);
            if (reply is not { Failure: null } || TableReply.Parser.ParseFrom(reply.PartReply).Chores.NextMs > 0) return;
        }
    }

    async Task KeepAsync(PartitionReplica replica)
    {
        var deadline = deadlines.After(options.RequestTimeout);
        await CheckOldestAsync(replica, deadline);
        await CatchUpAsync(replica, deadline);
    }

    /// <summary>
    /// Finishes batches of commits for as long as there is a backlog, because a partition can commit many batches between two checks, and an
    /// unfinished commit keeps its decision stored. It leaves at least one batch, whose callers may still be notifying the participants.
    /// </summary>
    async Task CatchUpAsync(PartitionReplica replica, CancellationToken deadline)
    {
        HashSet<TransactionId> previous = [];
        while (replica.Part<TablePart>().UnfinishedCommits >= 2 * AtOnce)
        {
            var (found, failure) = await replica.ReadAsync(machine => machine.Part<TablePart>().Transactions(AtOnce), deadline);
            // If a commit of the previous batch remains, one of its participants is unavailable. The next check retries.
            if (failure is not null || found.Unfinished.Count == 0 || found.Unfinished.Any(u => previous.Contains(u.Transaction))) return;
            previous = [.. found.Unfinished.Select(u => u.Transaction)];
            await FinishAsync(replica.Partition.Id, found.Unfinished, deadline);
        }
    }

    async Task CheckOldestAsync(PartitionReplica replica, CancellationToken deadline)
    {
        var (found, failure) = await replica.ReadAsync(machine => machine.Part<TablePart>().Transactions(AtOnce), deadline);
        if (failure is not null) return;
        var partition = replica.Partition.Id;
        var before = _seen.GetValueOrDefault(partition) ?? [];
        var now = time.GetTimestamp();
        // A transaction may be in both lists, because its coordinator can also own items.
        var seen = _seen[partition] = [];
        foreach (var transaction in found.Prepared.Concat(found.Unfinished.Select(u => u.Transaction)))
            seen.TryAdd(transaction, before.GetValueOrDefault(transaction, now));

        await Task.WhenAll(
            found.Prepared.Where(t => time.GetElapsedTime(seen[t], now) > options.RequestTimeout).Select(t => ends.EndAsync(t, partition, deadline)));
        var unfinished = found.Unfinished.Where(u => seen[u.Transaction] < now).ToArray();
        if (unfinished.Length > 0) await FinishAsync(partition, unfinished, deadline);
    }

    async Task FinishAsync(uint partition, IReadOnlyList<(TransactionId Id, UnfinishedTransaction Locks)> commits, CancellationToken deadline)
    {
        var grains = commits.SelectMany(commit => commit.Locks.Grains, (commit, grain) => (commit.Id, grain));
        var locked = Grains is null ? grains.Select(grain => grain.Id).ToHashSet() : await Grains.FinishAsync(grains, deadline);
        await ends.FinishAsync(partition, [.. commits.Where(c => !locked.Contains(c.Id)).Select(c => (c.Id, c.Locks.Routes))], deadline);
    }
}
