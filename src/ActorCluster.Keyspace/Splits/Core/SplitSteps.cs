using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Splitting;

/// <summary>
/// Determines a split's remaining steps from one node's view: the partition map has the plan, and the partition's state shows the progress.
/// Deterministic.
/// </summary>
static class SplitSteps
{
    /// <summary>
    /// Returns whether a planned split has not been applied yet. The partition's members must not change until it is, because they are the new
    /// group's founders.
    /// </summary>
    public static bool IsDue(PartitionView partition, OwnPlace place) => partition.Generation > place.Generation;

    /// <summary>
    /// Returns whether a node takes part in a split, as leader or follower. A node copies one state at a time, so the keys of another split would be
    /// unavailable for the duration of both.
    /// </summary>
    internal static bool IsUnderWayOn(NodeUid node, PartitionMapView map) =>
        map.Partitions.Any(partition => partition.CarriedBy is not null && partition.Founders.Contains(node));

    /// <summary>Returns the next command for a partition's leader to propose, or null.</summary>
    /// <param name="map">The latest map known to this node.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="place">The partition's position, from its state.</param>
    /// <param name="carried">The initial state that the partition holds for a split-off partition.</param>
    /// <param name="timeMs">The leader's time.</param>
    /// <param name="clockMs">The partition's clock, if it has expiring keys or leases.</param>
    internal static ByteString? Next(
        PartitionMapView map, PartitionView partition, OwnPlace place, SplitOff? carried, ulong timeMs, ulong clockMs)
    {
        if (IsDue(partition, place) && map.CarriedBy(partition.Group) is { } half)
        {
            var split = new SplitPartition
            {
                At = half.FirstHash,
                Partition = half.Id,
                Group = half.Group.Value,
                Generation = partition.Generation,
                FirstHash = partition.FirstHash,
                LastHash = map.RangeOf(half).Last,
                ClosesShards = true,
                DividesReplies = true,
                SharesFiles = true,
            };
            split.Voters.AddRange(half.Founders.Select(f => f.Value));
            return Commands.Split(split, timeMs, clockMs);
        }

        // The new group's leader has reported a commit, so a majority has the initial state, and other replicas get it from them.
        return carried is not null && (map.ByGroup(carried.Group) is { CarriedBy: null } || map.IsOver(carried.Group))
            ? Commands.DropSplitOff(carried.Group, timeMs)
            : null;
    }

    /// <summary>Determines how to start a replica that this node has no record of.</summary>
    /// <param name="partition">A partition that a split created.</param>
    /// <param name="self">This node.</param>
    /// <param name="carried">The initial state that this node's replica of the parent holds, or null if it holds none or does not exist.</param>
    /// <param name="mayCarry">Whether this node has or will have a replica of the parent, which may come to hold the state.</param>
    public static Beginning Begin(PartitionView partition, NodeUid self, SplitOff? carried, bool mayCarry)
    {
        if (carried?.Group == partition.Group && partition.Founders.Contains(self)) return Beginning.WithState;
        if (partition.CarriedBy is not null && mayCarry) return Beginning.Later;
        return partition.Founders.Any(f => f != self) ? Beginning.Empty : Beginning.Later;
    }
}

/// <summary>Specifies how a replica starts.</summary>
enum Beginning
{
    /// <summary>The replica starts with the split-off state.</summary>
    WithState,

    /// <summary>
    /// The replica starts like a joining one, and does not count itself as a voter until a leader sends it the state. Otherwise, empty replicas could
    /// together elect a leader that has no data.
    /// </summary>
    Empty,

    /// <summary>The replica cannot start yet.</summary>
    Later,
}
