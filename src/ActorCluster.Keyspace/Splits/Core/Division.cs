using ActorCluster.Protocol;

namespace ActorCluster.Keyspace.Splitting;

/// <summary>A split, as seen by the parts of a partition's state.</summary>
/// <param name="Partition">The ID of the partition being split.</param>
/// <param name="Kept">The hash range that the partition keeps.</param>
/// <param name="Gone">The hash range that becomes a new partition.</param>
/// <param name="Group">The new partition's group, whose ID was never used before.</param>
sealed record Division(uint Partition, HashRange Kept, HashRange Gone, GroupId Group)
{
    /// <summary>The first channel number for splits, which is above all partition IDs.</summary>
    const uint FirstOfSplits = 1u << 31;

    /// <summary>Gets the number of the new partition.</summary>
    public uint GonePartition { get; init; }

    /// <summary>Gets the partition's time at the split, in milliseconds since 1970.</summary>
    public ulong TimeMs { get; init; }

    /// <summary>Gets whether the split closes the shards of the tables' streams, which the splits of release 0.2.0 did not.</summary>
    public bool ClosesShards { get; init; }

    /// <summary>
    /// Gets the channel on which the new partition's outbox sends, as in <c>OpenSession.channel</c>. Both halves start new channels, because neither
    /// knows the other's progress on the old one. Later splits get higher numbers.
    /// </summary>
    public uint GoneChannel => ChannelOf(Group);

    /// <summary>Gets the channel on which this partition's outbox sends from now on.</summary>
    public uint KeptChannel => GoneChannel | 1;

    /// <summary>Returns the outbox channel of a group that started with an initial state.</summary>
    internal static uint ChannelOf(GroupId group) => FirstOfSplits | ((uint)group.Value << 1);
}
