using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Coordinates the leader's work at the start of its term, on every tick, and before a <see cref="Ready"/> is taken. Its components hold the state.
/// </summary>
sealed class Leading(
    TickClock clock,
    RaftLog log,
    RoleState roleState,
    Membership membership,
    Transfer transfer,
    PendingWrites writes,
    Lease lease,
    Reads reads,
    ReceivedSupport support,
    Sleep sleep,
    ElectionTimer timer,
    Heartbeats heartbeats,
    AppendsDue appendsDue,
    RoleChanges roles,
    LeaderLog leaderLog,
    HandOver handOver,
    MemberChanges changes,
    FollowerSnapshots snapshots,
    Replication replication)
{
    public LeaderLog Log => leaderLog;
    public HandOver HandOver => handOver;
    public MemberChanges Changes => changes;
    public FollowerSnapshots Snapshots => snapshots;
    public Replication Replication => replication;

    /// <summary>Gets a value that indicates whether <see cref="Flush"/> has something to send.</summary>
    public bool HasSomething => appendsDue.Any && roleState.IsLeader || reads.CanFlush || heartbeats.AreUrgent;

    /// <summary>Starts the term after this replica is elected.</summary>
    public void BeginTerm()
    {
        timer.StartOver();
        heartbeats.StartOver();
        handOver.BeginTerm();
        leaderLog.BeginTerm();
    }

    public void Tick()
    {
        // A sole voter has no successor. Stepping down would stop the activations that it hosts and gain nothing.
        if (writes.AreStalled && !membership.Members.SelfIsQuorum)
        {
            handOver.StepDown();
            return;
        }

        // Check-quorum: a leader that cannot reach a quorum must step down (Raft thesis, section 6.2).
        if (timer.TickLeader() && !membership.Members.IsQuorumActive(clock.ActiveSince))
        {
            roles.BecomeFollower();
            return;
        }

        transfer.Tick();
        snapshots.Tick();
        changes.Advance();
        handOver.YieldToHigherPriority();
        appendsDue.WantCommits();
        sleep.Tick();
        if (!sleep.IsAsleep && heartbeats.Tick()) SendHeartbeats();
    }

    /// <summary>Sends the messages that have become due since the last Ready.</summary>
    public void Flush()
    {
        if (reads.Flush()) SendHeartbeats();
        if (heartbeats.AreUrgent) SendHeartbeats();
        if (appendsDue.Any) replication.SendAppends();
    }

    /// <summary>Handles a heartbeat response, which shows that the member is alive and reports its state and priority.</summary>
    public void Handle(HeartbeatResponse response, Progress from)
    {
        if (!roleState.IsLeader) return;
        from.Hear(clock.Now);
        if (from.NoteInquiry(response.Inquiry)) appendsDue.Want();
        from.SetPriority((int)response.Priority - 1);
        // Reads cause many heartbeats per tick, and most of them overtake an append that is not lost.
        var checksForLoss = response.ReadContext == 0 || from.CheckedAtTick != clock.Now;
        if (checksForLoss && from.CheckForLoss(log.LastIndex, clock.Now)) appendsDue.Want();
        if (response.SentAt != 0) from.Echo(Math.Min(response.SentAt, lease.LeaderNow));
        support.Take(response, from);
        reads.Confirm(response.ReadContext, from);
        sleep.NoteAsleep(response.Asleep, from);
    }

    /// <summary>Steps down as a leader that is barred from leading and will not request votes afterward.</summary>
    public void Abdicate()
    {
        // Wake the followers first, because sleeping followers would not notice that the leader has stepped down.
        sleep.StayAwake();
        SendHeartbeats();
        handOver.StepDown();
    }

    void SendHeartbeats() => heartbeats.Broadcast(reads.Context, sleep.Attempt);
}
