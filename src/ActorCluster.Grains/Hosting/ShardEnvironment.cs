using ActorCluster.Keyspace.Actors;
using Google.Protobuf;

namespace ActorCluster.Grains.Actors;

/// <inheritdoc/>
sealed class ShardEnvironment(GrainHost.Shared shared) : IShardEnvironment
{
    /// <summary>This lies below the share at which the node warns.</summary>
    const double ShortMemory = 0.7;

    /// <summary>Manifests do not list event types, so every restart counts.</summary>
    public ulong Deployment
    {
        get
        {
            var catalog = shared.Hosts.Catalog;
            var parts = catalog.Builds.Select(build => build.Id).Concat(catalog.Available.Select(node => node.Uid.Value + node.Node.Incarnation));
            return parts.Aggregate(0UL, (sum, part) => sum + part);
        }
    }

    public bool IsMemoryShort => shared.StateMemory is { } memory && memory.Used >= ShortMemory * memory.Limit;

    public IEnumerable<(string Kind, uint Shards)> SubscribersOf(string handler) =>
        from build in shared.Hosts.Catalog.Builds
        from kind in build.Manifest.Kinds
        let method = build.Find(kind.Name)?.Find(handler)
        where method is not null
        select (kind.Name, method.TopicShards);

    public bool IsFull(string identity) => ReplicaOf(identity)?.Full() is not null;

    public IEnumerable<string> BlockersOf(string identity) => ReplicaOf(identity)?.Part<GrainStatePart>().Delays.ShardBlockers?[identity] ?? [];

    public void Report(string identity, ByteString state) => shared.Topics.Report(identity, state);

    PartitionReplica? ReplicaOf(string identity) => shared.State.Map?.Find(identity) is { } partition ? shared.State.Replica(partition.Group) : null;
}
