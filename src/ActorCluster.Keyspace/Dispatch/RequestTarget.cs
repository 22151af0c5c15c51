namespace ActorCluster.Keyspace;

/// <summary>Identifies the partition that a request is for. The default value identifies none.</summary>
readonly record struct RequestTarget
{
    /// <summary>Gets the key, grain identity or table route that selects the partition.</summary>
    public string? Key { get; private init; }

    /// <summary>Gets the ID by which the request names the partition.</summary>
    public uint? Id { get; private init; }

    /// <summary>Gets the partition, if it is known without a lookup.</summary>
    public PartitionView? Partition { get; private init; }

    /// <summary>Gets the partition in which the caller opened its session. A request that is for another partition is rejected.</summary>
    public uint? SessionPartition { get; init; }

    /// <summary>Gets further keys that the partition must own.</summary>
    public IEnumerable<string>? OtherKeys { get; init; }

    /// <summary>Gets whether the partition serves the request during a restore, because the restore itself may need it.</summary>
    public bool IsForRestore { get; init; }

    public static RequestTarget OfKey(string key) => new() { Key = key };

    public static RequestTarget OfId(uint id) => new() { Id = id };

    public static RequestTarget Of(PartitionView? partition) => new() { Partition = partition };
}
