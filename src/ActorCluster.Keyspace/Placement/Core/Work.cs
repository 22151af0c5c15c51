using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace.Loads;

/// <summary>
/// Computes the work that partitions cause for the nodes that host and lead them. The unit is one idle partition, so without significant load,
/// balancing work means balancing partition counts. Deterministic.
/// </summary>
/// <param name="loads">The loads by partition ID. A missing partition is idle.</param>
/// <param name="replicationFactor">The map's replication factor.</param>
sealed class Work(IReadOnlyDictionary<uint, PartitionLoad> loads, int replicationFactor)
{
    /// <summary>The number of requests or KiB written per second that is negligible. Twice as many equal the work of two idle partitions.</summary>
    public const double Idle = 100;

    /// <summary>
    /// The share of its load by which a node must exceed another to be relieved. It is far above the measurement noise, so moves are not reversed.
    /// </summary>
    public const double Tolerance = 0.2;

    /// <summary>Returns a replica's work: it performs every write, and any replica may become the leader.</summary>
    public double OfReplica(uint partition) => loads.TryGetValue(partition, out var load)
        ? Math.Max(1, ((load.Bytes / 1024) + (load.Requests / replicationFactor)) / Idle)
        : 1;

    public double OfLeader(uint partition) => loads.TryGetValue(partition, out var load)
        ? Math.Max(1, ((load.Bytes / 1024) + load.Requests) / Idle)
        : 1;

    /// <summary>Returns the size of one copy of a partition, in bytes.</summary>
    public long StateBytes(uint partition) => loads.TryGetValue(partition, out var load) ? (long)load.StateBytes : 0;

    /// <summary>
    /// Returns how much more work than another node a node must have to trigger rebalancing. Partitions rarely divide evenly among the nodes, so the
    /// tolerance comes on top of the load of an average partition.
    /// </summary>
    /// <param name="work">The node's work.</param>
    /// <param name="partitions">The node's number of partitions.</param>
    public static double Margin(double work, int partitions) => 2 + ((Tolerance + (1.0 / Math.Max(1, partitions))) * (work - partitions));

    /// <summary>
    /// Returns whether moving part of a node's work is worthwhile. The parts that make up most of a node's work are at least half its mean size, so a
    /// few moves suffice.
    /// </summary>
    /// <param name="part">The work that would move.</param>
    /// <param name="gap">How much more work the node has than the target node.</param>
    /// <param name="work">The node's work.</param>
    /// <param name="partitions">The node's number of partitions.</param>
    public static bool Helps(double part, double gap, double work, int partitions) => part <= 0.75 * gap && part >= work / partitions / 2;
}
