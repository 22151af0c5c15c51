using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Keyspace.Statistics;
using ActorCluster.Protocol;

namespace ActorCluster.Keyspace.Actors;

/// <summary>Limits and timeouts of the keyspace on one node.</summary>
public sealed record KeyspaceOptions
{
    /// <summary>The maximum number of requests in flight in this node's router. Further requests are rejected as <c>Overloaded</c>.</summary>
    public int MaxInFlight { get; init; } = 16_384;

    /// <summary>The maximum number of requests in flight at one partition's leader. Further requests are rejected as <c>Overloaded</c>.</summary>
    public int MaxInFlightPerPartition { get; init; } = 8_192;

    /// <summary>
    /// The estimated memory size of one partition's state, in bytes, above which puts and grain turns are rejected as <c>Overloaded</c>.
    /// </summary>
    public long MaxPartitionBytes { get; init; } = 1L << 30;

    /// <summary>The maximum number of recent key changes that a partition retains for watches.</summary>
    public int MaxHistoryChanges { get; init; } = 10_000;

    /// <summary>
    /// The maximum size, in bytes, of the key changes that a partition retains for watches. The limit is lower if all partitions together would use
    /// more than an eighth of the node's memory budget for state.
    /// </summary>
    public long MaxHistoryBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// The node's memory budget. When the share for state or for logs is exhausted, puts and grain turns are rejected as <c>Overloaded</c>.
    /// </summary>
    internal MemoryBudget Memory { get; init; } = MemoryBudget.OfProcess();

    /// <summary>The record of the node's requests, or null if none is kept.</summary>
    internal PartitionHistory? History { get; init; }

    /// <summary>Whether replicas track their changes for a continuous backup.</summary>
    internal bool TracksChanges { get; init; }

    /// <summary>Gets how long the continuous backup keeps its points, or zero if there is none.</summary>
    internal TimeSpan BackupRetention { get; init; }

    /// <summary>How long one attempt at another node may take before the router retries. A paused leader never responds.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The timeout for requests that have no deadline.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The initial delay between attempts. It doubles up to <see cref="MaxRetryPause"/>.</summary>
    public TimeSpan MinRetryPause { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The maximum delay between attempts.</summary>
    public TimeSpan MaxRetryPause { get; init; } = TimeSpan.FromMilliseconds(40);

    /// <summary>How long a session may be idle before the leader expires it. Later retries in that session are rejected.</summary>
    public TimeSpan SessionIdle { get; init; } = TimeSpan.FromMinutes(15);

    /// <summary>How often a leader checks whether its group has the replicas that the partition map specifies.</summary>
    public TimeSpan SettleEvery { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How often the coordinator checks whether partitions need different replicas.</summary>
    public TimeSpan PlacementInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The settings for splitting partitions automatically.</summary>
    public SplitPolicyOptions Splits { get; init; } = new();

    /// <summary>The settings for merging partitions.</summary>
    public MergePolicyOptions Merges { get; init; } = new();

    /// <summary>The settings for transferring a partition's leadership to the preferred leader in the partition map.</summary>
    public LeaderBalanceOptions LeaderBalance { get; init; } = new();

    /// <summary>How often a leader checks for idle sessions.</summary>
    public TimeSpan SessionSweep { get; init; } = TimeSpan.FromMinutes(1);
}
