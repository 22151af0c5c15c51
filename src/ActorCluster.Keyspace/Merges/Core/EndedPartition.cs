using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace.Merging;

/// <summary>
/// The final state of a partition that ended for a merge, which is identical on all its replicas. Immutable; safe to read on any thread.
/// </summary>
sealed class EndedPartition
{
    /// <param name="partition">The partition ID.</param>
    /// <param name="place">The partition's position in the keyspace, including how it ended.</param>
    /// <param name="chunks">The state's chunks, which may be enumerated repeatedly.</param>
    /// <param name="parts">The registered parts. Their state is not read.</param>
    internal EndedPartition(uint partition, OwnPlace place, IEnumerable<PartitionSnapshot> chunks, IReadOnlyList<IPartitionPart> parts) =>
        (Partition, Place, Chunks, Parts) = (partition, place, chunks, parts);

    internal uint Partition { get; }

    internal OwnPlace Place { get; }

    internal IEnumerable<PartitionSnapshot> Chunks { get; }

    internal IReadOnlyList<IPartitionPart> Parts { get; }
}
