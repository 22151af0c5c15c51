using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Hosting;

/// <summary>Resolves the locks of prepared transactions for code that needs the committed data of their grains.</summary>
interface IGrainLocks
{
    /// <summary>Resolves locks of one partition, and returns null or a transient failure. It can abort undecided transactions.</summary>
    Task<Failure?> SettleAsync(IEnumerable<GrainLock> locks, bool aborts, CancellationToken ct);

    /// <summary>Reads the stored grains of a kind, after the partition has applied the commits that it had not learned of yet.</summary>
    ValueTask<(T? Value, Failure? Failure)> ReadCommittedAsync<T>(
        PartitionReplica replica, string kind, ulong lastHash, Func<PartitionStateMachine, T> read, CancellationToken ct);

    /// <summary>Reads one stored grain, after the partition has applied a commit that it had not learned of yet.</summary>
    ValueTask<(T? Value, Failure? Failure)> ReadCommittedAsync<T>(
        PartitionReplica replica, string kind, string identity, Func<PartitionStateMachine, T> read, CancellationToken ct);
}
