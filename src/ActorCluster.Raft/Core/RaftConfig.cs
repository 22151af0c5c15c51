using ActorCluster.Protocol;
using ActorCluster.Raft.Support;

namespace ActorCluster.Raft;

/// <summary>The immutable settings of a replica's Raft core. Durations are in ticks; the host provides the clock for lease reads.</summary>
sealed record RaftConfig(GroupId Group, NodeUid Self)
{
    /// <summary>The number of ticks between a leader's heartbeats.</summary>
    public int HeartbeatTicks { get; init; } = 2;

    /// <summary>
    /// The minimum election timeout. Each timeout is chosen randomly from [ElectionTicks, 2 × ElectionTicks) (Raft paper, section 5.2). A follower
    /// that heard from its leader less than ElectionTicks ago grants no votes (leader stickiness, Raft thesis, section 6.2), and a leader that has
    /// not heard from a quorum within ElectionTicks steps down (check-quorum).
    /// </summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>
    /// The number of idle ticks after which a leader puts its group to sleep. If it is 0, the replica neither proposes sleep nor agrees to it. Use a
    /// positive value only if the host calls <see cref="RaftNode.PeerLost"/>, because no timer runs in a sleeping group.
    /// </summary>
    public int SleepAfterTicks { get; init; }

    /// <summary>
    /// Whether a leader that holds a lease serves reads without contacting a quorum (see <see cref="Core.Lease"/>). If enabled, the host must keep
    /// <see cref="RaftNode.Now"/> up to date, and the broken-connection hint does not speed up elections. The lease is safe only within
    /// <see cref="MaxClockDrift"/>.
    /// </summary>
    public bool LeaseReads { get; init; }

    /// <summary>
    /// The clock drift bound that lease reads depend on: over any interval, one node's clock advances by at most (1 + this value) times as much as
    /// another's. The absolute clock values, and when the clocks were set, do not matter.
    /// </summary>
    public double MaxClockDrift { get; init; } = 0.1;

    /// <summary>
    /// This replica's leader priority. A leader transfers leadership to a voter with a higher priority, and a voter with a lower priority than
    /// another waits longer before it starts an election. Priority does not affect safety: any caught-up voter leads if no preferred voter does.
    /// </summary>
    public int Priority { get; init; } = 1;

    /// <summary>The duration of a tick in microseconds. Used only for lease reads.</summary>
    public long TickMicros { get; init; } = 50_000;

    /// <summary>The number of ticks after which a leader steps down if its own disk has not completed a write.</summary>
    public int StalledWriteTicks { get; init; } = 20;

    /// <summary>The number of ticks without progress after which a snapshot transfer to a follower is aborted.</summary>
    public int SnapshotTimeoutTicks { get; init; } = 100;

    /// <summary>The number of ticks after which a follower rejects a forwarded read that got no response, so that the caller does not hang.</summary>
    public int ForwardedReadTicks { get; init; } = 20;

    /// <summary>The maximum total payload bytes in one append message. A single larger entry is sent alone.</summary>
    public int MaxAppendBytes { get; init; } = RaftLimits.AppendBytes;

    /// <summary>The maximum number of unacknowledged append messages to one follower.</summary>
    public int MaxInflightMessages { get; init; } = 128;

    /// <summary>The maximum unacknowledged payload bytes to one follower.</summary>
    public long MaxInflightBytes { get; init; } = RaftLimits.InflightBytes;

    /// <summary>The maximum uncommitted payload bytes in a leader's log. Further proposals are rejected as overloaded.</summary>
    public long MaxUncommittedBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>The maximum number of committed entries in one Ready, so that a long catch-up does not make the replica unresponsive.</summary>
    public int MaxCommittedEntriesPerReady { get; init; } = 1024;

    /// <summary>The maximum payload bytes of the committed entries in one Ready. A single larger entry is returned alone.</summary>
    public long MaxCommittedBytesPerReady { get; init; } = 8 * 1024 * 1024;

    /// <summary>The maximum number of reads that can wait for confirmation. Further reads are rejected.</summary>
    public int MaxPendingReads { get; init; } = 65536;

    /// <summary>
    /// The number of entries before a snapshot that are kept in memory, so that a slightly lagging follower does not need a snapshot.
    /// </summary>
    public int KeepTailEntries { get; init; } = 1000;

    /// <summary>The maximum payload bytes of the entries before a snapshot that are kept in memory.</summary>
    public long KeepTailBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// The payload bytes that a leader keeps in memory for followers that are receiving a snapshot, so that they do not need another one. If the
    /// snapshot is larger than this value, its size is the limit instead.
    /// </summary>
    public long KeepForSnapshotBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>The maximum bytes of the entries before a snapshot that are kept for an absent member, in addition to the tail.</summary>
    internal long KeepForAbsentBytes { get; init; }

    /// <summary>The epochs of the replica's node, or null if that node does not respond to pings.</summary>
    internal ISupportEpochs? SupportEpochs { get; init; }

    /// <summary>Validates the settings, and throws an exception that names the first invalid one.</summary>
    public RaftConfig Validated()
    {
        if (Self.IsNone) throw new ArgumentException("RaftConfig.Self must be a valid node uid");
        ArgumentOutOfRangeException.ThrowIfLessThan(HeartbeatTicks, 1);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(ElectionTicks, HeartbeatTicks);
        ArgumentOutOfRangeException.ThrowIfNegative(SleepAfterTicks);
        ArgumentOutOfRangeException.ThrowIfNegative(Priority);
        ArgumentOutOfRangeException.ThrowIfNegative(MaxClockDrift);
        ArgumentOutOfRangeException.ThrowIfLessThan(TickMicros, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ElectionTicks * TickMicros, uint.MaxValue, "ElectionTicks * TickMicros");
        ArgumentOutOfRangeException.ThrowIfLessThan(StalledWriteTicks, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(SnapshotTimeoutTicks, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(ForwardedReadTicks, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxAppendBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxInflightMessages, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxInflightBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxUncommittedBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxCommittedEntriesPerReady, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxCommittedBytesPerReady, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxPendingReads, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(KeepTailEntries);
        ArgumentOutOfRangeException.ThrowIfNegative(KeepTailBytes);
        ArgumentOutOfRangeException.ThrowIfNegative(KeepForSnapshotBytes);
        return this;
    }
}
