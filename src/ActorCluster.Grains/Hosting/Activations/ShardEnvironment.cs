using ActorCluster.Grains.BuiltIn;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Grains.Hosting;

/// <inheritdoc/>
sealed class ShardEnvironment(NodeContext node, KindHosts hosts, TopicMonitor topics, MemoryShare memory) : IShardEnvironment
{
    /// <summary>This lies below the share at which the node warns.</summary>
    const double ShortMemory = 0.7;

    /// <summary>Manifests do not list event types, so every restart counts.</summary>
    public ulong Deployment
    {
        get
        {
            var catalog = hosts.Catalog;
            var parts = catalog.Builds.Concat(catalog.Applications.Attached).Select(build => build.Id)
                .Concat(catalog.Available.Select(member => member.Uid.Value + member.Node.Incarnation));
            return parts.Aggregate(0UL, (sum, part) => sum + part);
        }
    }

    public bool IsMemoryShort => memory.Used >= ShortMemory * memory.Limit;

    /// <summary>Gives the built-in kinds of topics what they need to know about the node.</summary>
    public void Connect(ReplicatedGrain grain, Activation activation)
    {
        if (grain is TopicGrain topic)
        {
            topic.PositionFloor = PositionFloor();
            topic.UnsubscribesOnDelete = hosts.UnsubscribesOnDelete;
        }
        else if (grain is TopicShardGrain shard)
        {
            shard.PositionFloor = PositionFloor();
            shard.Nodes = this;
        }

        ulong PositionFloor() =>
            node.State.Map?.ById(activation.Partition) is { } partition ? node.State.Replica(partition.Group)?.VersionFloor ?? 0 : 0;
    }

    public IEnumerable<(string Kind, uint Shards)> SubscribersOf(string handler) =>
        from build in hosts.Catalog.Builds
        from kind in build.Manifest.Kinds
        let method = build.Find(kind.Name)?.Find(handler)
        where method is not null
        select (kind.Name, method.TopicShards);

    public bool IsFull(string identity) => ReplicaOf(identity)?.Full() is not null;

    public IEnumerable<string> BlockersOf(string identity) => ReplicaOf(identity)?.Part<GrainStatePart>().Delays.ShardBlockers?[identity] ?? [];

    public void Report(string identity, ByteString state) => topics.Report(identity, state);

    PartitionReplica? ReplicaOf(string identity) => node.State.Map?.Find(identity) is { } partition ? node.State.Replica(partition.Group) : null;
}
