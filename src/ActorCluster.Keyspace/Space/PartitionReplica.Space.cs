namespace ActorCluster.Keyspace.Actors;

public sealed partial class PartitionReplica
{
    /// <summary>Gets the memory that the keys use, in bytes.</summary>
    internal long KeysBytes => machine.Store.Bytes;

    /// <inheritdoc cref="PartitionStateMachine.ResidentRows"/>
    internal long ResidentRows => machine.ResidentRows;

    /// <inheritdoc cref="Space.FullFollowers.Check"/>
    Protocol.Failure? FollowerFull(double factor) => Cluster?.FullFollowers.Check(Cluster.Map, partition.Id, factor);
}
