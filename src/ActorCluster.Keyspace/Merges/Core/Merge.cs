using ActorCluster.Protocol;

namespace ActorCluster.Keyspace.Merging;

/// <summary>A merge of two adjacent partitions, as recorded in the partition map.</summary>
/// <param name="Lower">The partition with the lower hashes, whose ID is kept.</param>
/// <param name="Upper">The partition with the upper hashes. It has the same replicas.</param>
/// <param name="Result">The merged partition: a new group, which takes effect once it is known to be live.</param>
sealed record Merge(PartitionView Lower, PartitionView Upper, PartitionView Result);

/// <summary>A merge of two adjacent partitions, as seen by the parts of their state.</summary>
/// <param name="Lower">The ID of the partition with the lower hashes.</param>
/// <param name="LowerRange">The lower partition's hash range.</param>
/// <param name="Upper">The ID of the partition with the upper hashes.</param>
/// <param name="UpperRange">The upper partition's hash range.</param>
/// <param name="Group">The merged partition's group, whose ID was never used before.</param>
sealed record Union(uint Lower, HashRange LowerRange, uint Upper, HashRange UpperRange, GroupId Group)
{
    /// <summary>Gets the time of the merged partition, in milliseconds since 1970.</summary>
    public ulong TimeMs { get; init; }

    /// <summary>
    /// Gets the channel of the merged partition's outbox (<c>OpenSession.channel</c>). It cannot reuse either half's channel, because receivers know
    /// those as two separate senders.
    /// </summary>
    public uint Channel => Splitting.Division.ChannelOf(Group);
}
