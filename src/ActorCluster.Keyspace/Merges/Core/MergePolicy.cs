using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace.Merging;

/// <summary>
/// Selects partitions to merge automatically, one pair at a time: two that were split from the same partition, are small, and have been nearly idle
/// for a long time. A new coordinator leader restarts the idle timers. Not thread-safe.
/// </summary>
/// <param name="options">The merge settings.</param>
/// <param name="mostBytes">The maximum combined size of two partitions to merge.</param>
sealed class MergePolicy(MergePolicyOptions options, long mostBytes)
{
    /// <summary>The number of requests per second below which a partition is idle.</summary>
    const double Idle = 1;

    /// <summary>The time at which each idle partition became idle.</summary>
    readonly Dictionary<uint, long> _since = [];

    /// <summary>Resets the idle timers when another node leads the coordinator, because this node no longer observes the partitions.</summary>
    public void Forget() => _since.Clear();

    /// <summary>Evaluates all partitions.</summary>
    /// <param name="nowMs">A monotonic clock.</param>
    /// <param name="map">The current map.</param>
    /// <param name="loads">The latest loads that leaders reported, by partition ID.</param>
    /// <returns>The merge to plan, or null. It is not returned again for a full idle period, because the partitions may reject it.</returns>
    public PlanMerge? Decide(long nowMs, PartitionMapView map, IReadOnlyDictionary<uint, PartitionLoad> loads)
    {
        foreach (var busy in _since.Keys.Where(id => map.ById(id) is null || !loads.TryGetValue(id, out var load) || load.Requests >= Idle).ToArray())
            _since.Remove(busy);
        foreach (var (id, load) in loads)
            if (load.Requests < Idle) _since.TryAdd(id, nowMs);

        if (map.Partitions.Any(p => !p.IsSettled || p.CarriedBy is not null || map.IsMerging(p))) return null;
        foreach (var lower in map.Partitions)
        {
            if (map.Above(lower) is not { } upper || upper.Root != lower.Root || !IsDue(lower) || !IsDue(upper)) continue;
            if ((long)(loads[lower.Id].StateBytes + loads[upper.Id].StateBytes) > mostBytes) continue;
            _since[lower.Id] = _since[upper.Id] = nowMs;
            return new PlanMerge { Partition = lower.Id, Generation = lower.Generation };
        }

        return null;

        bool IsDue(PartitionView partition) => _since.TryGetValue(partition.Id, out var since) && nowMs - since >= options.IdleMs;
    }
}
