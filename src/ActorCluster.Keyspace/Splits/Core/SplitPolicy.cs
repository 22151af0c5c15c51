namespace ActorCluster.Keyspace.Splitting;

/// <summary>Settings for splitting partitions automatically.</summary>
public sealed record SplitPolicyOptions
{
    /// <summary>
    /// The uncompressed state size, in bytes, at which a partition is split. 0 disables splitting by size. Writes to keys that move wait until the
    /// new group has its state on disk, so partitions with more state in memory pause for longer.
    /// </summary>
    public long Bytes { get; init; } = 128L << 20;

    /// <summary>The number of requests per second at which a partition is split. 0 disables splitting by load.</summary>
    public int RequestsPerSecond { get; init; }

    /// <summary>How long the request rate must stay at or above the threshold, in milliseconds.</summary>
    public long LoadedMs { get; init; } = 10_000;

    /// <summary>The number of partitions at which automatic splits stop. An idle partition is cheap, but not free.</summary>
    public int MostPartitions { get; init; } = 1024;
}

/// <summary>A partition's size and load, as seen by its leader.</summary>
/// <param name="Partition">The partition ID.</param>
/// <param name="Bytes">The size of the state, in bytes.</param>
/// <param name="Requests">The cumulative number of requests. Between samples, it increases or restarts at 0.</param>
readonly record struct PartitionWork(uint Partition, long Bytes, long Requests);

/// <summary>A split that is due.</summary>
/// <param name="Partition">The ID of the partition to split.</param>
/// <param name="IsForLoad">True to halve the partition's requests; false to halve its bytes.</param>
readonly record struct DueSplit(uint Partition, bool IsForLoad);

/// <summary>
/// Selects which of the partitions that a node leads to split next. A partition that is still too large after a split, or cannot be halved because
/// one key dominates, is retried only after it has shrunk by a quarter or doubled in size. One that is still too busy must stay so for another full
/// period. Not thread-safe.
/// </summary>
sealed class SplitPolicy(SplitPolicyOptions options)
{
    /// <summary>The delay before a rejected split is retried. Finding the split point reads the whole partition.</summary>
    const long RefusedMs = 10_000;

    readonly Dictionary<uint, Seen> _seen = [];

    /// <summary>Evaluates all partitions that this node leads.</summary>
    /// <param name="nowMs">The node's monotonic clock.</param>
    /// <param name="led">The partitions.</param>
    /// <param name="partitions">The number of partitions in the cluster.</param>
    /// <returns>The most urgent split, or null. It is returned again until <see cref="IsTried"/> or <see cref="IsRefused"/> is called.</returns>
    public DueSplit? Decide(long nowMs, IReadOnlyList<PartitionWork> led, int partitions)
    {
        foreach (var gone in _seen.Keys.Except(led.Select(p => p.Partition)).ToArray()) _seen.Remove(gone);
        foreach (var work in led)
        {
            if (!_seen.TryGetValue(work.Partition, out var seen)) _seen[work.Partition] = seen = new Seen { AtMs = nowMs, Requests = work.Requests };
            seen.Look(nowMs, work, options);
        }

        if (partitions >= options.MostPartitions) return null;
        return _seen.SelectMany(p => p.Value.Due(nowMs, options).Select(due => (Split: new DueSplit(p.Key, due.IsForLoad), due.Share)))
            .OrderByDescending(due => due.Share).ThenBy(due => due.Split.Partition).Select(due => (DueSplit?)due.Split).FirstOrDefault();
    }

    /// <summary>Records that a split was planned, or that the partition cannot be halved.</summary>
    public void IsTried(DueSplit split)
    {
        if (_seen.TryGetValue(split.Partition, out var seen)) seen.IsTried(split.IsForLoad);
    }

    /// <summary>Records that the coordinator rejected the split or could not be reached.</summary>
    public void IsRefused(DueSplit split, long nowMs)
    {
        if (_seen.TryGetValue(split.Partition, out var seen)) seen.NotBeforeMs = nowMs + RefusedMs;
    }

    sealed class Seen
    {
        long? _busySinceMs;

        /// <summary>The size and the request rate as fractions of their thresholds. A value of 1 or more is too high.</summary>
        double _ofBytes;
        double _ofRequests;

        /// <summary>The size fraction at the last attempt, until the size changes enough to justify another.</summary>
        double? _tried;

        public long AtMs { get; set; }

        public long Requests { get; set; }

        public long NotBeforeMs { get; set; }

        public void Look(long nowMs, PartitionWork work, SplitPolicyOptions options)
        {
            var (passed, requests) = (nowMs - AtMs, Math.Max(0, work.Requests - Requests));
            (AtMs, Requests) = (nowMs, work.Requests);
            _ofBytes = options.Bytes > 0 ? (double)work.Bytes / options.Bytes : 0;
            if (_ofBytes < _tried * 0.75 || _ofBytes >= _tried * 2) _tried = null;
            _ofRequests = options.RequestsPerSecond > 0 && passed > 0 ? requests * 1000.0 / passed / options.RequestsPerSecond : 0;
            _busySinceMs = _ofRequests >= 1 ? _busySinceMs ?? nowMs - passed : null;
        }

        public IEnumerable<(bool IsForLoad, double Share)> Due(long nowMs, SplitPolicyOptions options)
        {
            if (nowMs < NotBeforeMs) yield break;
            if (_tried is null && _ofBytes >= 1) yield return (false, _ofBytes);
            if (nowMs - _busySinceMs >= options.LoadedMs) yield return (true, _ofRequests);
        }

        public void IsTried(bool isForLoad)
        {
            if (isForLoad) _busySinceMs = null;
            else _tried = _ofBytes;
        }
    }
}
