using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>A reading of the partition's clock. The default value means that the clock was not read.</summary>
/// <param name="Term">The term of the leader that read the clock. A command with this reading is appended in that term or not at all.</param>
/// <param name="Ms">The partition's clock, or 0 if the command does not depend on it.</param>
readonly record struct ClockStamp(ulong Term, ulong Ms);

/// <summary>
/// Reads the partition's clock on its leader. Any thread may call it.
/// Invariant: a reading reaches the log only from a leader that had applied all entries of its predecessors, and only in the term in which it was
/// taken. A predecessor that restarted has a clock that is behind, and grants locks by it. Until this replica applies those entries its own
/// clock is ahead, and would expire the locks early.
/// </summary>
sealed class LeaderClock(PartitionReplica replica, KeyFeed feed)
{
    /// <summary>Gets whether this replica leads and may still lack entries of earlier terms.</summary>
    public bool IsCatchingUp => replica.Group.Status is { Role: RaftRole.Leader, LeaderReady: false };

    /// <summary>Returns the clock, or null unless this replica leads and has applied the first entry of its term.</summary>
    public ClockStamp? TryRead() => replica.Group.Status is { Role: RaftRole.Leader, LeaderReady: true } status ? ReadIn(status.Term) : null;

    /// <summary>Returns the clock. A leader that was just elected first waits until it has caught up.</summary>
    public async ValueTask<(ClockStamp Stamp, Failure? Failure)> ReadAsync(CancellationToken ct)
    {
        var status = replica.Group.Status;
        if (status.Role != RaftRole.Leader) return (default, NotLeader());
        if (status.LeaderReady) return (ReadIn(status.Term), null);

        // A linearizable read on a new leader completes only after the first entry of its term is applied.
        var (appliedTerm, failure) = await replica.ReadAsync(machine => machine.AppliedTerm, ct);
        return failure is null && appliedTerm == status.Term ? (ReadIn(status.Term), null) : (default, failure ?? NotLeader());
    }

    ClockStamp ReadIn(ulong term) => new(term, feed.ClockMs(term));

    static Failure NotLeader() => Failures.NotExecuted(ErrorCode.NotLeader, "only the partition's leader can decide whether a key has expired");
}
