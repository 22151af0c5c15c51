using ActorCluster.Protocol;

namespace ActorCluster.Keyspace;

/// <summary>Decides to which fit replicas an impaired node transfers the partitions that it leads. Without a fit replica, nothing moves.</summary>
sealed class LeaderEvacuation
{
    const long FirstRetryMs = 500;
    const long LongestRetryMs = 10_000;

    readonly Dictionary<uint, (int Attempts, long DelayMs, long DueMs)> _tried = [];

    /// <summary>Returns the transfers that are due.</summary>
    /// <param name="nowMs">The current time.</param>
    /// <param name="led">The partitions that this node should give away.</param>
    /// <param name="isFit">Returns whether another node may take a partition.</param>
    public List<(PartitionView Partition, NodeUid To)> Decide(long nowMs, IReadOnlyList<PartitionView> led, Func<NodeUid, bool> isFit)
    {
        foreach (var gone in _tried.Keys.Except(led.Select(partition => partition.Id)).ToList()) _tried.Remove(gone);
        var due = new List<(PartitionView, NodeUid)>();
        foreach (var partition in led)
        {
            var tried = _tried.GetValueOrDefault(partition.Id);
            var heirs = partition.Replicas.Where(isFit).ToList();
            if (heirs.Count == 0 || nowMs < tried.DueMs) continue;

            // The partitions spread over the heirs. An heir that lags is declined, so each retry chooses the next one.
            var first = heirs[0] == partition.PreferredLeader ? 0 : partition.Id;
            due.Add((partition, heirs[(int)((first + tried.Attempts) % heirs.Count)]));

            // Each attempt defers the partition's calls, so the attempts become rarer.
            var delay = Math.Clamp(2 * tried.DelayMs, FirstRetryMs, LongestRetryMs);
            _tried[partition.Id] = (tried.Attempts + 1, delay, nowMs + delay);
        }

        return due;
    }
}
