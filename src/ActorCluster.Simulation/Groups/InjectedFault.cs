namespace ActorCluster.Simulation.Groups;

/// <summary>
/// Bugs that other systems have shipped (see tests/FAULTS.md), injected on purpose, because a harness that does not find them proves nothing. They
/// exist only in the simulated shell; the product has no such switches.
/// </summary>
enum InjectedFault
{
    None,

    /// <summary>Storage reports a write as durable before the sync.</summary>
    AcknowledgeBeforeSync,

    /// <summary>A restarted replica forgets its vote in the current term.</summary>
    ForgetVoteOnRestart,

    /// <summary>A leader serves reads from its own state without confirming its leadership with a majority.</summary>
    ReadWithoutQuorum,

    /// <summary>A new leader serves reads before it has committed an entry of its own term.</summary>
    ReadBeforeOwnCommit,

    /// <summary>The state machine executes a duplicate request again.</summary>
    NoSessionDeduplication,

    /// <summary>A waiting proposal is completed by its index alone, whichever entry was committed at that index.</summary>
    WakeByIndexOnly,

    /// <summary>Sessions are not part of snapshots.</summary>
    SnapshotWithoutSessions,

    /// <summary>A write that was pending when its leader lost leadership is reported as definitely not executed.</summary>
    ReportLostLeadershipAsNotExecuted,

    /// <summary>A replica whose log was damaged votes and stands for election as if it had lost nothing.</summary>
    TrustDamagedLog,

    /// <summary>A leader commits an entry of an older term by counting replicas (Raft paper, figure 8).</summary>
    CommitOldTermByCounting,

    /// <summary>An append removes everything beyond its entries, although nothing conflicts.</summary>
    AppendTruncatesTooMuch,

    /// <summary>A vote compares the last term and the last index separately, and requires both to be at least the voter's.</summary>
    VoteComparedFieldByField,

    /// <summary>The applied index is persisted separately from the state, and earlier.</summary>
    AppliedIndexSavedApart,

    /// <summary>A client's reads share one id, so a late response to an earlier read confirms the latest one.</summary>
    ReadIdReused,

    /// <summary>The log is truncated up to a snapshot that is not durable yet.</summary>
    LogReleasedBeforeSnapshot,

    /// <summary>A learner's log counts toward the commit quorum.</summary>
    LearnerCountedInQuorum,

    /// <summary>A node that lost its disk responds and votes with its old uid.</summary>
    WipedDiskKeepsUid,

    /// <summary>A lease is measured in ticks instead of by the clock, so a paused leader does not notice that it has expired.</summary>
    LeaseCountedInTicks,

    /// <summary>Sleeping groups are not notified of peers that are lost or have restarted.</summary>
    SleepersNotWoken,

    /// <summary>A memory or code fault on one node applies some entries differently.</summary>
    StateGoesWrong,

    /// <summary>A replica leaves a term without incrementing its node's support epoch, so the node keeps confirming the old leader's reads.</summary>
    SupportNotWithdrawn,

    /// <summary>A node reads its stamp before a request is queued, so the request carries the stamp of the node's previous frame.</summary>
    StampBeforeRequest,

    /// <summary>A caller confirms a read with the stamps that it had received before it made that read.</summary>
    StampOfEarlierPing,
}
