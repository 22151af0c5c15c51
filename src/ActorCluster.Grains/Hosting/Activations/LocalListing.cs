using ActorCluster.Keyspace;

namespace ActorCluster.Grains.Hosting;

/// <summary>An activation as this node lists it, for a partition that it led at that time.</summary>
/// <param name="Replica">The partition's replica.</param>
/// <param name="Epoch">The epoch under which the activation is listed.</param>
readonly record struct LocalListing(PartitionReplica Replica, Epoch Epoch);
