using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Keyspace.Merging;

/// <summary>
/// Computes the partition map changes of a merge. First, the upper partition gets the lower one's replicas. Both are then frozen until the merged
/// partition is known to be live and replaces them. Every step follows from the coordinator's log, so no node has to drive it. Deterministic.
/// </summary>
static class MergePlan
{
    /// <summary>The number of ended groups that the map remembers. A node that was down for longer keeps the remains of older ones.</summary>
    const int MaxEndedGroups = 1000;

    /// <summary>Returns the map with a merge planned, or the reason why the merge is rejected.</summary>
    public static (PartitionMap? Map, Failure? Refused) Apply(PartitionMapView before, PlanMerge merge)
    {
        if (before.ById(merge.Partition) is not { } lower) return Refuse(ErrorCode.NotFound, $"there is no partition {merge.Partition}");
        if (lower.Generation != merge.Generation)
            return Refuse(ErrorCode.Conflict, $"partition {lower.Id} has generation {lower.Generation} by now, not {merge.Generation}");
        if (before.Above(lower) is not { } upper)
            return Refuse(ErrorCode.InvalidArgument, $"partition {lower.Id} has the highest hashes: there is none above it");
        if (lower.Root != upper.Root)
        {
            return Refuse(
                ErrorCode.InvalidArgument,
                $"partitions {lower.Id} and {upper.Id} did not come out of one: merges take back splits, "
                    + $"and the cluster keeps the partitions that it began with");
        }

        foreach (var partition in new[] { lower, upper })
        {
            if (before.IsMerging(partition)) return Refuse(ErrorCode.Conflict, $"partition {partition.Id} is being merged already");
            if (partition.CarriedBy is not null || before.CarriedBy(partition.Group) is not null)
                return Refuse(ErrorCode.Conflict, $"partition {partition.Id} is being split");
        }

        var map = Next(before);
        Find(map, lower).TakesNext = true;
        return (map, null);

        static (PartitionMap?, Failure?) Refuse(ErrorCode code, string message) => (null, Failures.NotExecuted(code, message));
    }

    /// <summary>Returns the map after the next step of a planned merge, or null if no step is due.</summary>
    /// <param name="now">The current map.</param>
    /// <param name="group">An unused group ID for the merged partition.</param>
    public static PartitionMap? GoOn(PartitionMapView now, GroupId group)
    {
        foreach (var lower in now.Partitions)
        {
            if (!now.TakesNext(lower) || now.Above(lower) is not { } upper || !lower.IsSettled || !upper.IsSettled) continue;
            return lower.Replicas.ToHashSet().SetEquals(upper.Replicas)
                ? Begin(now, lower, upper, group)
                : PlacementPolicy.WithReplicas(now, upper, lower.Replicas);
        }

        return null;
    }

    /// <summary>Returns the map after a report of a merge's outcome, or null if the outcome is already known.</summary>
    public static PartitionMap? End(PartitionMapView before, ReplicasSettled settled)
    {
        if (before.Merges.FirstOrDefault(m => m.Result.Group.Value == settled.Group) is not { } merge) return null;
        var map = Next(before);
        var lower = Find(map, merge.Lower);
        if (settled.Refused)
        {
            // Both partitions stay marked as changing until their leaders report that their replicas are settled.
            (lower.TakesNext, lower.Merged) = (false, null);
            return map;
        }

        var result = lower.Merged;
        result.Holders.Clear();
        result.SettledIndex = settled.Index;
        map.Partitions[map.Partitions.IndexOf(lower)] = result;
        map.Partitions.Remove(Find(map, merge.Upper));
        map.HighestPartition = before.HighestId;
        map.Over.Add([merge.Lower.Group.Value, merge.Upper.Group.Value]);
        while (map.Over.Count > MaxEndedGroups) map.Over.RemoveAt(0);
        return map;
    }

    /// <summary>
    /// Freezes both partitions' replicas, which are the new group's founders. A member that is removed in the meantime is replaced in the new group.
    /// </summary>
    static PartitionMap Begin(PartitionMapView now, PartitionView lower, PartitionView upper, GroupId group)
    {
        var map = Next(now);
        foreach (var partition in new[] { Find(map, lower), Find(map, upper) })
        {
            if (partition.Founders.Count == 0) partition.Founders.Add(partition.Replicas);
            partition.Holders.Add(partition.Replicas);
            partition.ReplicasVersion++;
        }

        var replicas = lower.Replicas.Select(r => r.Value).ToArray();
        Find(map, lower).Merged = new Partition
        {
            Id = lower.Id,
            FirstHash = lower.FirstHash,
            Group = group.Value,
            Generation = Math.Max(lower.Generation, upper.Generation) + 1,
            Replicas = { replicas },
            Holders = { replicas },
            // This makes late reports about the lower partition's replicas refer to older versions.
            ReplicasVersion = Find(map, lower).ReplicasVersion + 1,
            Founders = { replicas },
            Root = lower.Root,
            Lost = { Find(map, lower).Lost },
        };
        return map;
    }

    static PartitionMap Next(PartitionMapView before)
    {
        var map = before.Map.Clone();
        map.Version++;
        return map;
    }

    static Partition Find(PartitionMap map, PartitionView partition) => map.Partitions.Single(p => p.Id == partition.Id);
}
