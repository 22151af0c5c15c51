using ActorCluster.Raft.Snapshots;

namespace ActorCluster.Raft.Actors;

/// <summary>The settings shared by all Raft groups of a node.</summary>
public sealed record RaftOptions
{
    readonly int? _snapshotEntries;
    readonly int? _keepTailEntries;
    readonly long? _keepTailBytes;
    readonly long? _keepForAbsentBytes;

    /// <summary>The duration of a tick.</summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The number of ticks between heartbeats.</summary>
    public int HeartbeatTicks { get; init; } = 2;

    /// <summary>The minimum election timeout in ticks. The actual timeout is chosen randomly between this value and twice this value.</summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>
    /// The number of idle ticks after which a group goes to sleep; 0 disables sleep. A sleeping group sends no messages and uses no CPU. It wakes on
    /// a request, a message or the loss of a peer.
    /// </summary>
    public int SleepAfterTicks { get; init; } = 30;

    /// <summary>
    /// The minimum number of ticks after which a sleeping replica wakes to check on its group; the maximum is twice this value (5 to 10 minutes by
    /// default). This bounds the effect of a lost message: a replica that was removed from its group finds out only when it contacts the group.
    /// </summary>
    public int SleepAtMostTicks { get; init; } = 6000;

    /// <summary>
    /// Whether partition leaders serve reads under a lease, without contacting a quorum (see <see cref="RaftConfig.LeaseReads"/>). This slows down
    /// failover, because no replica starts an election before the lease expires, even if the leader's process is known to be dead. The coordinator
    /// group never uses leases, because it serves too few reads to justify the tradeoff.
    /// </summary>
    public bool LeaseReads { get; init; }

    /// <summary>
    /// The maximum fraction by which the clock rates of two nodes may differ when lease reads are enabled (see
    /// <see cref="RaftConfig.MaxClockDrift"/>).
    /// </summary>
    public double MaxClockDrift { get; init; } = 0.1;

    /// <summary>The node's priority for leading its groups (see <see cref="RaftConfig.Priority"/>).</summary>
    public int LeaderPriority { get; init; } = 1;

    /// <summary>
    /// The number of entries since the last snapshot after which a group takes a new one. If it is not set, it is 10,000, and a group also waits
    /// until those entries have about an eighth of the last snapshot's size.
    /// </summary>
    public int SnapshotEntries { get => _snapshotEntries ?? 10_000; init => _snapshotEntries = value; }

    /// <summary>Gets whether <see cref="SnapshotEntries"/> was set, and so applies whatever a snapshot costs.</summary>
    internal bool HasFixedSnapshotEntries => _snapshotEntries is not null;

    /// <summary>
    /// The minimum size in bytes of the entries since the last snapshot that triggers a new snapshot. The entries must also be at least as large as
    /// the last snapshot.
    /// </summary>
    public long SnapshotBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// The maximum number of local snapshots that the node writes concurrently. Other groups wait, and their logs grow in the meantime.
    /// </summary>
    public int MaxSnapshotsWritten { get; init; } = 2;

    /// <summary>The number of entries before a snapshot that are kept in memory for slightly lagging followers.</summary>
    public int KeepTailEntries { get => _keepTailEntries ?? 1000; init => _keepTailEntries = value; }

    /// <summary>The maximum payload bytes of the entries before a snapshot that are kept in memory.</summary>
    public long KeepTailBytes { get => _keepTailBytes ?? 8 * 1024 * 1024; init => _keepTailBytes = value; }

    /// <summary>
    /// The maximum bytes of the entries before a snapshot that a group also keeps in memory for an absent member, while they are cheaper to send than
    /// the snapshot. The default is 64 MiB, or 0 if <see cref="KeepTailEntries"/> or <see cref="KeepTailBytes"/> is set.
    /// </summary>
    public long KeepForAbsentBytes
    {
        get => _keepForAbsentBytes ?? (_keepTailEntries is null && _keepTailBytes is null ? 64 * 1024 * 1024 : 0);
        init => _keepForAbsentBytes = value;
    }

    /// <summary>The settings for snapshot transfers between nodes.</summary>
    public SnapshotOptions Snapshots { get; init; } = new();

    /// <summary>The maximum number of pending proposals per group. Further proposals are rejected as Overloaded.</summary>
    public int MaxPendingProposals { get; init; } = 16_384;

    /// <summary>The maximum number of pending reads per group. Further reads are rejected as Overloaded.</summary>
    public int MaxPendingReads { get; init; } = 65_536;

    /// <summary>The maximum payload bytes of uncommitted entries in a leader's log, per group.</summary>
    public long MaxUncommittedBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The maximum payload bytes in flight to one follower, per group. A follower may buffer this much for each group before it processes the
    /// entries.
    /// </summary>
    public long MaxInflightBytes { get; init; } = RaftLimits.InflightBytes;

    /// <summary>
    /// The interval between comparisons of a group's replica states. A group is checked only if it has applied something since the last check. Zero
    /// disables the checks.
    /// </summary>
    public TimeSpan ReplicaCheckInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The maximum rate at which the node reads the states of all its replicas for those comparisons. Zero means no limit.</summary>
    public long ReplicaCheckBytesPerSecond { get; init; } = 8 * 1024 * 1024;

    /// <summary>The scheduler for writing, reading and restoring snapshots. This work blocks and must not delay an actor.</summary>
    public TaskScheduler BlockingWork { get; init; } = TaskScheduler.Default;
}
