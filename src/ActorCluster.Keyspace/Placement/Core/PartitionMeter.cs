using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace.Loads;

/// <summary>The counters of a partition's leader.</summary>
/// <param name="Partition">The partition ID.</param>
/// <param name="Generation">The partition's generation. Counting restarts after a split.</param>
/// <param name="Requests">The cumulative number of requests.</param>
/// <param name="Bytes">The cumulative number of bytes written to the log.</param>
/// <param name="StateBytes">The current size of the state.</param>
readonly record struct PartitionCounts(uint Partition, uint Generation, long Requests, long Bytes, long StateBytes);

/// <summary>
/// Measures requests and bytes per second of the partitions that a node leads, as moving averages weighted toward the last 30 seconds. A partition
/// that the node has led only briefly has no value yet, so consumers keep the previous leader's. Not thread-safe.
/// </summary>
sealed class PartitionMeter
{
    /// <summary>The time constant: the average reflects 63% of a change after this time.</summary>
    const double SmoothMs = 30_000;

    /// <summary>The minimum number of samples for a meaningful average.</summary>
    const int MinSamples = 10;

    readonly Dictionary<uint, Rates> _rates = [];

    /// <summary>Gets the loads of the partitions that have been measured long enough.</summary>
    public IEnumerable<PartitionLoad> Loads => _rates.Values.Where(r => r.Looks >= MinSamples).Select(r => r.Load);

    /// <summary>Samples all partitions that the node leads.</summary>
    /// <param name="nowMs">The node's monotonic clock.</param>
    /// <param name="led">The partitions' counters.</param>
    public void Look(long nowMs, IReadOnlyCollection<PartitionCounts> led)
    {
        foreach (var gone in _rates.Keys.Except(led.Select(p => p.Partition)).ToArray()) _rates.Remove(gone);
        foreach (var counts in led)
        {
            if (_rates.TryGetValue(counts.Partition, out var known) && known.Goes(counts)) known.Look(nowMs, counts);
            else _rates[counts.Partition] = new Rates(nowMs, counts);
        }
    }

    sealed class Rates(long atMs, PartitionCounts last)
    {
        double _requests;
        double _bytes;

        /// <summary>The share of the averages that comes from measurements rather than from the initial 0.</summary>
        double _measured;

        public int Looks { get; private set; }

        public PartitionLoad Load => new()
        {
            Partition = last.Partition,
            Requests = _requests / _measured,
            Bytes = _bytes / _measured,
            StateBytes = (ulong)last.StateBytes,
        };

        public bool Goes(PartitionCounts next) => next.Generation == last.Generation && next.Requests >= last.Requests && next.Bytes >= last.Bytes;

        public void Look(long nowMs, PartitionCounts counts)
        {
            var passed = nowMs - atMs;
            if (passed <= 0) return;
            var share = 1 - Math.Exp(-passed / SmoothMs);
            _requests += share * (((counts.Requests - last.Requests) * 1000.0 / passed) - _requests);
            _bytes += share * (((counts.Bytes - last.Bytes) * 1000.0 / passed) - _bytes);
            _measured += share * (1 - _measured);
            (atMs, last) = (nowMs, counts);
            Looks++;
        }
    }
}
