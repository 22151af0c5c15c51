using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Actors;

/// <summary>Connects the routing of calls to the node's transactions.</summary>
interface ITransactionHost : ITransactionParticipants
{
    ITransactionalCalls Methods { get; }

    IGrainLocks Locks { get; }
}

/// <summary>Runs the calls that start a transaction.</summary>
interface ITransactionalCalls
{
    /// <summary>Returns whether a call is known to start a transaction. During a deployment, only the activation's build decides.</summary>
    bool StartsOne(CallGrain request);

    /// <summary>Runs a call until it commits or fails, or attaches a retry to its original.</summary>
    /// <param name="request">The call.</param>
    /// <param name="isRemote">Whether the reply goes to a link instead of application code.</param>
    ValueTask<GrainReply> RunAsync(CallGrain request, bool isRemote = false);

    /// <summary>Aborts the transaction of a call that its caller has canceled, unless it is committing.</summary>
    void Cancel(CallGrain cancellation);
}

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
