using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>Resolves the locks that the nodes of their transactions have left behind. This class is thread-safe.</summary>
sealed class GrainLockKeeper(NodeTransactions node) : IGrainLockKeeper, IGrainLocks
{
    /// <summary>The maximum number of grains in one request, and of a partition's transactions that one check resolves.</summary>
    const int AtOnce = 1_000;

    /// <summary>The partitions whose locks are being checked.</summary>
    readonly ConcurrentDictionary<uint, bool> _checking = new();

    public void Check()
    {
        foreach (var led in node.Context.State.Led)
        {
            if (node.Context.State.Replica(led.Partition.Group) is not { } replica || !replica.Part<GrainStatePart>().Locks.HasAny) continue;
            if (_checking.TryAdd(replica.Partition.Id, true)) _ = CheckAsync(replica);
        }
    }

    public async Task<IReadOnlySet<TransactionId>> FinishAsync(IEnumerable<(TransactionId Transaction, string Grain)> committed, CancellationToken ct)
    {
        var map = node.Context.State.Map!;
        var batches = committed.GroupBy(one => map.Find(GrainStatePart.IdentityOf(one.Grain)).Id).SelectMany(partition => partition.Chunk(AtOnce));
        var left = await Task.WhenAll(batches.Select(async batch =>
        {
            var resolutions = batch.Select(one => ResolutionOf(one.Transaction, commit: true, [one.Grain]));
            return await ResolveAsync([.. resolutions], ct).ConfigureAwait(false) is null ? [] : batch;
        })).ConfigureAwait(false);
        await node.YieldAsync();
        return left.SelectMany(batch => batch, (_, one) => one.Transaction).ToHashSet();
    }

    public async Task<Failure?> SettleAsync(IEnumerable<GrainLock> locks, bool aborts, CancellationToken ct)
    {
        var failures = await Task.WhenAll(locks.GroupBy(locked => locked.Transaction, locked => locked.Key()).Select(async grains =>
        {
            var (response, failure) = await node.Caller.CallAsync(DecisionRequest(grains.Key, aborts), ct).ConfigureAwait(false);
            if (response?.TableReply.Transaction.Standing is not (not TransactionStanding.Undecided and { } standing)) return failure;
            return await ResolveAsync([ResolutionOf(grains.Key, standing == TransactionStanding.Committed, grains)], ct).ConfigureAwait(false);
        })).ConfigureAwait(false);
        await node.YieldAsync();
        return Array.Find(failures, failure => failure is not null) is { } first
            ? Failures.NotExecuted(ErrorCode.NoQuorum, $"a transaction has locked a grain, and its outcome is not available yet: {first.Message}")
            : null;
    }

    public async ValueTask<(T? Value, Failure? Failure)> ReadCommittedAsync<T>(
        PartitionReplica replica, string kind, ulong lastHash, Func<PartitionStateMachine, T> read, CancellationToken ct)
    {
        var ((locks, value), failure) = await replica.ReadAsync(lastHash, ReadUnlessLocked, ct).ConfigureAwait(false);
        if (failure is not null || locks.Length == 0) return (value, failure);
        failure = await SettleAsync(locks, aborts: false, ct).ConfigureAwait(false);
        return failure is null ? await replica.ReadAsync(lastHash, read, ct).ConfigureAwait(false) : (default, failure);

        (GrainLock[], T?) ReadUnlessLocked(PartitionStateMachine machine)
        {
            GrainLock[] found = [.. machine.Part<GrainStatePart>().Locks.All.Where(locked => locked.Turn.Kind == kind && locked.Writes())];
            return (found, found.Length == 0 ? read(machine) : default);
        }
    }

    public async ValueTask<(T? Value, Failure? Failure)> ReadCommittedAsync<T>(
        PartitionReplica replica, string kind, string identity, Func<PartitionStateMachine, T> read, CancellationToken ct)
    {
        var ((locked, value), failure) = await replica.ReadAsync(identity, ReadUnlessLocked, ct).ConfigureAwait(false);
        if (failure is not null || locked is null) return (value, failure);
        failure = await SettleAsync([locked], aborts: false, ct).ConfigureAwait(false);
        return failure is null ? await replica.ReadAsync(identity, read, ct).ConfigureAwait(false) : (default, failure);

        (GrainLock?, T?) ReadUnlessLocked(PartitionStateMachine machine) =>
            machine.Part<GrainStatePart>().Locks.Find(kind, identity) is { } found ? (found, default) : (null, read(machine));
    }

    /// <summary>Settles the locks that outlast a wait. Whatever fails is found again by the next check.</summary>
    async Task CheckAsync(PartitionReplica replica)
    {
        try
        {
            var (before, _) = await ReadAsync(replica, _ => true, node.StepDeadline).ConfigureAwait(false);
            var known = (before ?? []).Select(locked => locked.Transaction).Distinct().OrderBy(id => id.UntilMs).Take(AtOnce).ToHashSet();
            await Task.Delay(TimeSpan.FromMilliseconds(TransactionLimits.LockMs), node.Context.Time).ConfigureAwait(false);
            if (!replica.Part<GrainStatePart>().Locks.HasAny) return;
            var (old, _) = await ReadAsync(replica, locked => known.Contains(locked.Transaction), node.StepDeadline).ConfigureAwait(false);
            await SettleAsync(old ?? [], aborts: true, node.StepDeadline).ConfigureAwait(false);
        }
        finally
        {
            _checking.TryRemove(replica.Partition.Id, out _);
        }
    }

    static ValueTask<(GrainLock[]? Locks, Failure? Failure)> ReadAsync(
        PartitionReplica replica, Func<GrainLock, bool> matches, CancellationToken ct) =>
        replica.ReadAsync(machine => machine.Part<GrainStatePart>().Locks.All.Where(matches).ToArray(), ct);

    async Task<Failure?> ResolveAsync(Resolution[] resolutions, CancellationToken ct)
    {
        var key = GrainStatePart.IdentityOf(resolutions[0].Grains[0]);
        var step = new CommitRequest { Key = key, LookFirst = true, Resolve = new Resolutions { Transactions = { resolutions } } };
        return (await node.FindLeaderAndCallAsync(step, node.Caller.AttemptTimeout, ct).ConfigureAwait(false)).Rejection;
    }

    static Resolution ResolutionOf(TransactionId id, bool commit, IEnumerable<string> grains) =>
        new() { Outcome = new ResolvedTransaction { Transaction = id, Commit = commit }, Grains = { grains } };

    static PartitionRequest DecisionRequest(TransactionId id, bool aborts)
    {
        var route = TransactionRows.RouteOf(id.Home);
        return new PartitionRequest(route, aborts ? Effect.Harmless : Effect.None, _ => new LinkMessage
        {
            TableRequest = aborts
                ? new TableRequest { Route = route, Decide = new DecideTransaction { Transaction = id } }
                : new TableRequest { Route = route, AskTransaction = new AskTransaction { Transaction = id } },
        });
    }
}
