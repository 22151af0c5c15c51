using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using LoadsById = System.Collections.Generic.IReadOnlyDictionary<uint, ActorCluster.Protocol.Keyspace.PartitionLoad>;

namespace ActorCluster.Keyspace.Loads;

/// <summary>
/// Keeps samples of the recent loads, so that only a lasting imbalance moves partitions. Nodes report at different times, so a load that rises or
/// falls evenly looks uneven for a while.
/// </summary>
sealed class EarlierLoads
{
    /// <summary>With a check every second, the samples cover the last minute.</summary>
    const int ChecksPerSample = 15;

    const int Samples = 5;

    readonly Queue<LoadsById> _samples = new();
    long _checks;

    /// <summary>Gets a version that increases with every sample.</summary>
    public long Version { get; private set; }

    /// <summary>Counts a check of the placement, and takes a sample if one is due.</summary>
    public void Check(LoadsById loads)
    {
        if (_checks++ % ChecksPerSample != 0) return;
        if (_samples.Count == Samples) _samples.Dequeue();
        _samples.Enqueue(new Dictionary<uint, PartitionLoad>(loads));
        Version++;
    }

    /// <summary>
    /// Returns the plan for the current loads, unless an earlier sample needs no change. A change of the members needs one under any load.
    /// </summary>
    public PartitionMap? Confirm(LoadsById loads, Func<LoadsById, PartitionMap?> plan) =>
        plan(loads) is { } planned && _samples.All(sample => plan(sample) is not null) ? planned : null;
}
