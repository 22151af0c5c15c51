using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Keyspace.Splitting;

/// <summary>
/// Computes the partition map change of a split: from the new version on, a partition's upper hashes belong to a new partition with the same
/// replicas. The new partition's state is created when the parent's group applies the split. Deterministic.
/// </summary>
static class SplitPlan
{
    /// <summary>Returns the map after a split, or the reason why the split is rejected.</summary>
    /// <param name="before">The current map.</param>
    /// <param name="split">The requested split.</param>
    /// <param name="id">An unused ID for the new partition.</param>
    /// <param name="group">An unused group ID for the new partition.</param>
    public static (PartitionMap? Map, Failure? Refused) Apply(PartitionMapView before, PlanSplit split, uint id, GroupId group)
    {
        if (before.ById(split.Partition) is not { } partition) return Refuse(ErrorCode.NotFound, $"there is no partition {split.Partition}");
        if (partition.Generation != split.Generation)
            return Refuse(ErrorCode.Conflict, $"partition {partition.Id} has generation {partition.Generation} by now, not {split.Generation}");
        if (!partition.IsSettled || partition.CarriedBy is not null)
            return Refuse(ErrorCode.Conflict, $"the replicas of partition {partition.Id} are being changed");
        if (before.IsMerging(partition)) return Refuse(ErrorCode.Conflict, $"partition {partition.Id} is being merged");
        if (before.CarriedBy(partition.Group) is { } other)
            return Refuse(ErrorCode.Conflict, $"partition {partition.Id} is being split already: partition {other.Id} comes out of it");
        if (before.Partitions.Count >= PartitionMapView.MaxPartitions)
            return Refuse(ErrorCode.Overloaded, $"there are {PartitionMapView.MaxPartitions} partitions; no more are allowed");
        var range = before.RangeOf(partition);
        if (range.First == range.Last) return Refuse(ErrorCode.InvalidArgument, $"partition {partition.Id} has one hash");
        var at = split.At == 0 ? range.First + ((range.Last - range.First) / 2) + 1 : split.At;
        if (at <= range.First || at > range.Last)
            return Refuse(ErrorCode.InvalidArgument, $"{at:x16} does not divide partition {partition.Id}, which has {range}");

        var map = before.Map.Clone();
        map.Version++;
        var index = 0;
        while (map.Partitions[index].Id != partition.Id) index++;
        map.Partitions[index].Generation++;
        var replicas = partition.Replicas.Select(r => r.Value).ToArray();
        map.Partitions.Insert(index + 1, new Partition
        {
            Id = id,
            FirstHash = at,
            Group = group.Value,
            Generation = partition.Generation + 1,
            Replicas = { replicas },
            // As after any replica change, the leader reports when all replicas are voters, which shows that the group is live.
            Holders = { replicas },
            ReplicasVersion = 1,
            Founders = { replicas },
            CarriedBy = partition.Group.Value,
            Root = partition.Root,
            Lost = { map.Partitions[index].Lost },
        });
        return (map, null);

        static (PartitionMap?, Failure?) Refuse(ErrorCode code, string message) => (null, Failures.NotExecuted(code, message));
    }
}
