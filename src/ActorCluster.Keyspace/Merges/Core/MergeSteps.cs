using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Merging;

/// <summary>
/// Determines a merge's remaining steps from one node's view: the partition map has the plan, and the partitions' states show the progress.
/// Deterministic.
/// </summary>
static class MergeSteps
{
    /// <summary>
    /// Returns the next command for the leader of either partition to propose, or null. The upper partition decides whether both end, so the lower
    /// one waits for it.
    /// </summary>
    /// <param name="map">The latest map known to this node.</param>
    /// <param name="merge">The merge.</param>
    /// <param name="partition">The partition that this node leads.</param>
    /// <param name="lower">The lower partition's position, from its local state.</param>
    /// <param name="upper">The upper partition's position, from its local state.</param>
    /// <param name="isTooLarge">Whether the two partitions together exceed the merge size limit.</param>
    /// <param name="timeMs">The leader's time.</param>
    /// <param name="clockMs">The partition's clock, if it has keys that expire.</param>
    public static ByteString? Next(
        PartitionMapView map, Merge merge, PartitionView partition, OwnPlace lower, OwnPlace upper, bool isTooLarge, ulong timeMs, ulong clockMs)
    {
        var isUpper = partition.Id == merge.Upper.Id;
        if (isUpper ? upper.HasEnded || IsRefused(merge, upper) : lower.HasEnded || upper.Ending?.Group != merge.Result.Group) return null;
        var range = map.RangeOf(partition);
        return Commands.End(
            new EndPartition
            {
                Group = merge.Result.Group.Value,
                Generation = merge.Result.Generation,
                FirstHash = range.First,
                LastHash = range.Last,
                Upper = isUpper,
                Refuse = isUpper && isTooLarge,
            },
            timeMs, clockMs);
    }

    /// <summary>Returns whether the upper partition has rejected the merge, so that both partitions continue as before.</summary>
    public static bool IsRefused(Merge merge, OwnPlace upper) => upper.Refused >= merge.Result.Group.Value;

    /// <summary>Returns the merge outcome that this node can report to the coordinator, or null if it knows none yet.</summary>
    /// <param name="merge">The merge.</param>
    /// <param name="livesUpTo">The merged partition's commit index if this node leads it; otherwise, null.</param>
    /// <param name="upper">The upper partition's position, if this node leads it.</param>
    public static ReplicasSettled? Report(Merge merge, ulong? livesUpTo, OwnPlace? upper)
    {
        if (livesUpTo is null && (upper is null || !IsRefused(merge, upper))) return null;
        return new ReplicasSettled
        {
            Partition = merge.Lower.Id,
            Group = merge.Result.Group.Value,
            Index = livesUpTo ?? 0,
            Refused = livesUpTo is null,
        };
    }
}
