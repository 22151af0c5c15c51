using ActorCluster.Protocol.Tables;

namespace ActorCluster.Keyspace;

/// <summary>Recovers the grains of abandoned transactions, on behalf of the node's transaction keeper.</summary>
interface IGrainLockKeeper
{
    /// <summary>Starts to resolve the old locks of the partitions that this node leads. It is called once per second.</summary>
    void Check();

    /// <summary>Makes partitions apply commits to their grains.</summary>
    /// <returns>The transactions that may still have a locked grain.</returns>
    Task<IReadOnlySet<TransactionId>> FinishAsync(IEnumerable<(TransactionId Transaction, string Grain)> committed, CancellationToken ct);
}
