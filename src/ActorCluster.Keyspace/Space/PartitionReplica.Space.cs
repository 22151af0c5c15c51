using ActorCluster.Protocol;

namespace ActorCluster.Keyspace;

sealed partial class PartitionReplica
{
    /// <summary>Gets the memory that the keys use, in bytes.</summary>
    internal long KeysBytes => machine.Store.Bytes;

    /// <inheritdoc cref="PartitionStateMachine.ResidentRows"/>
    internal long ResidentRows => machine.ResidentRows;

    /// <inheritdoc cref="Space.FullFollowers.Check"/>
    Failure? FollowerFull(double factor) => Cluster?.FullFollowers.Check(Cluster.Map, partition.Id, factor);

    /// <summary>Returns the failure for a write if this disk is full, or so many others that each commit would use up their last space.</summary>
    Failure? DiskFull()
    {
        if (group.IsDiskFull) return Failures.NotExecuted(ErrorCode.Overloaded, "the disk of this node is full");
        if (Cluster is not { FullDisks: { Length: > 0 } full } || Cluster.Map?.ById(partition.Id)?.Replicas is not { } replicas) return null;
        string[] names = [.. full.Where(member => replicas.Contains(member.Uid)).Select(member => member.Name)];
        return names.Length > (replicas.Count - 1) / 2
            ? Failures.NotExecuted(
                ErrorCode.Overloaded, $"partition {partition.Id} needs a replica on {string.Join(" or ", names)}, whose disk is full")
            : null;
    }
}
