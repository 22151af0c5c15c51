using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Tracks whether this replica is asleep (quiescent), and a leader's attempts to put its group to sleep. A sleeping group sends no messages and
/// counts no ticks, so Raft's timers cannot detect a leader failure. The node-level failure detector (<see cref="PeerLiveness"/>) must therefore
/// trigger <see cref="RaftNode.PeerLost"/>.
/// </summary>
/// <remarks>
/// A leader sleeps only after every member, including learners, has agreed to the same attempt. At that point all logs end at the same entry and are
/// durable, committed and applied, under one committed configuration.
/// Any message other than the sleep handshake wakes a replica. A follower that it wakes waits for its leader for a new election timeout. A
/// leader that wakes sends heartbeats immediately, so that a replica that is requesting votes because it knows no leader learns of it.
/// An awake replica without a leader therefore wakes the others by requesting their votes, and PeerLost wakes a replica that is asleep when its
/// leader fails. Sleep does not affect safety: once awake, a replica votes and responds normally.
/// </remarks>
sealed class Sleep(
    RaftConfig config,
    TickClock clock,
    RaftLog log,
    RoleState roleState,
    Membership membership,
    Transfer transfer,
    SelfSuspicion suspicion,
    PendingWrites writes,
    Reads reads,
    ElectionTimer timer,
    Heartbeats heartbeats,
    AppendsDue appendsDue)
{
    /// <summary>The number of consecutive ticks for which the leader has been idle.</summary>
    int _idleTicks;

    /// <summary>
    /// The number of attempts that the leader has started. Responses to earlier attempts are ignored, because they may be outdated.
    /// </summary>
    ulong _attempts;

    int _attemptTicks;

    public bool IsAsleep { get; private set; }

    /// <summary>Gets the number of the leader's current attempt to put the group to sleep, or 0 if there is none.</summary>
    public ulong Attempt { get; private set; }

    /// <summary>Records activity: resets the idle timer, cancels any sleep attempt, and wakes the replica if it is asleep.</summary>
    public void StayAwake()
    {
        _idleTicks = 0;
        Attempt = 0;
        if (!IsAsleep) return;
        IsAsleep = false;
        if (roleState.IsLeader)
        {
            // Restart check-quorum, because no heartbeats were sent during sleep.
            timer.StartOver();
            heartbeats.MakeUrgent();
        }
        else
        {
            timer.Restart();
        }
    }

    /// <summary>
    /// Wakes a follower whose leader's node has restarted, or has been silent for an election timeout. That time counts toward the follower's own
    /// timeout, so a group that only serves reads fails over about as fast as one that is awake.
    /// </summary>
    public void WakeWithoutLeader()
    {
        var wasAsleep = IsAsleep;
        StayAwake();
        if (wasAsleep) timer.RestartAfterSilence();
    }

    /// <summary>Cancels the sleep attempt when this replica stops being the leader.</summary>
    public void EndAttempt() => Attempt = 0;

    /// <summary>Returns whether a message leaves a sleeping replica asleep. Only the messages of the sleep handshake do.</summary>
    public bool IsLeftBy(RaftMessage message) => message.Term == roleState.Term && message.BodyCase switch
    {
        RaftMessage.BodyOneofCase.Heartbeat => message.Heartbeat.Sleep != 0 && message.From == roleState.Leader.Value,
        RaftMessage.BodyOneofCase.HeartbeatResponse => message.HeartbeatResponse.Asleep == _attempts && roleState.IsLeader,
        _ => false,
    };

    /// <summary>Starts an attempt to put an idle group to sleep, or aborts one. Called on every tick of a leader.</summary>
    public void Tick()
    {
        if (config.SleepAfterTicks == 0) return;
        if (!GroupIsAtRest())
        {
            _idleTicks = 0;
            Attempt = 0;
            return;
        }

        if (Attempt != 0)
        {
            // The heartbeats carry the commit index. An append would wake the members that are already asleep.
            appendsDue.HoldCommits();
            if (++_attemptTicks < config.ElectionTicks) return;

            // A member has not agreed in time. The next heartbeats are ordinary ones, which wake the other members.
            StayAwake();
            heartbeats.MakeDue();
        }
        else if (++_idleTicks >= config.SleepAfterTicks)
        {
            Attempt = ++_attempts;
            _attemptTicks = 0;
            appendsDue.HoldCommits();
            if (!FallAsleepIfAllAgree()) heartbeats.MakeDue();
        }
    }

    /// <summary>
    /// Puts this follower to sleep if it can agree to the current leader's proposal, and returns whether it did. The leader's log is fully committed
    /// and ends at <paramref name="leaderCommit"/>.
    /// </summary>
    public bool Agrees(ulong leaderCommit)
    {
        if (config.SleepAfterTicks == 0 || log.LastIndex != leaderCommit || !IsAtRest())
        {
            StayAwake();
            return false;
        }

        return IsAsleep = true;
    }

    /// <summary>Records, on the leader, a member's agreement to a sleep attempt.</summary>
    public void NoteAsleep(ulong attempt, Progress from)
    {
        if (attempt == 0 || attempt != Attempt) return;
        from.FallAsleep(attempt);
        FallAsleepIfAllAgree();
    }

    bool FallAsleepIfAllAgree()
    {
        var members = membership.Members;
        foreach (var member in members.All)
        {
            if (member != members.Self && member.AsleepInAttempt != Attempt) return false;
        }

        if (!GroupIsAtRest()) return false;
        return IsAsleep = true;
    }

    /// <summary>Returns whether the leader has no pending work and every member has the whole log.</summary>
    bool GroupIsAtRest()
    {
        var members = membership.Members;
        if (!IsAtRest() || !log.IsCommittedIn(roleState.Term) || !members.SelfIsVoter) return false;
        if (membership.Config.IsJoint() || membership.Target is not null || transfer.IsInProgress || reads.AreQueued) return false;
        foreach (var member in members.All)
        {
            if (member == members.Self) continue;
            var isComplete = member is { State: ProgressState.Replicate, Inquiry: 0, Nudge: false }
                && member.Match == log.LastIndex;
            if (!isComplete || member.HeardAtTick < clock.ActiveSince) return false;
        }

        return true;
    }

    /// <summary>
    /// Returns whether the whole local log, including its latest configuration, is durable, committed and applied, and no write or read is pending.
    /// </summary>
    bool IsAtRest() =>
        log.Applied == log.LastIndex
        && log.Durable == log.LastIndex
        && writes.AreDone
        && !reads.AreForwarded
        && !suspicion.IsSuspect;
}
