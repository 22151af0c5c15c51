namespace ActorCluster.Grains.BuiltIn;

/// <summary>What a shard needs to know about the nodes and their code.</summary>
interface IShardEnvironment
{
    /// <summary>Gets a number that changes whenever a node may have received other code.</summary>
    ulong Deployment { get; }

    /// <summary>Gets whether the stored state is close to this node's memory limit.</summary>
    bool IsMemoryShort { get; }

    /// <summary>Returns the kinds that have a handler on any node, each with the number of shards that it declares.</summary>
    IEnumerable<(string Kind, uint Shards)> SubscribersOf(string handler);

    /// <summary>Returns whether the partition of a shard accepts only turns that free space.</summary>
    bool IsFull(string identity);

    /// <summary>Returns the full backlogs and topics that the subscribers of a shard wait for, directly or not.</summary>
    IEnumerable<string> BlockersOf(string identity);

    /// <summary>Receives each committed state of a shard.</summary>
    void Report(string identity, Google.Protobuf.ByteString state);
}
