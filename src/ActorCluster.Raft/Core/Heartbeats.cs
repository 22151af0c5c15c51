using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Core;

/// <summary>Schedules and sends the leader's heartbeats.</summary>
sealed class Heartbeats(RaftConfig config, TickClock clock, RaftLog log, Membership membership, Lease lease, NeededEntries needed, Outbox outbox)
{
    int _elapsed;

    /// <summary>Gets a value that indicates whether heartbeats must be sent immediately, to notify all members that the group is awake.</summary>
    public bool AreUrgent { get; private set; }

    public void StartOver() => _elapsed = 0;

    /// <summary>Makes heartbeats due on the current tick.</summary>
    public void MakeDue() => _elapsed = config.HeartbeatTicks;

    public void MakeUrgent() => AreUrgent = true;

    /// <summary>Cancels urgent heartbeats, because another message notifies the members or this replica is no longer the leader.</summary>
    public void NeedNotBeUrgent() => AreUrgent = false;

    /// <summary>Advances the heartbeat timer by one tick.</summary>
    /// <returns>Whether heartbeats are due.</returns>
    public bool Tick() => ++_elapsed >= config.HeartbeatTicks;

    /// <param name="readContext">The context of the reads that the responses confirm, or 0 if there are none.</param>
    /// <param name="sleepAttempt">The number of the current attempt to put the group to sleep, or 0 if there is none.</param>
    public void Broadcast(ulong readContext, ulong sleepAttempt)
    {
        _elapsed = 0;
        AreUrgent = false;
        var members = membership.Members;
        var priority = (uint)members.HighestPriorityOfOthers(clock.ActiveSince);
        var neededFrom = needed.First;
        foreach (var member in members.All)
        {
            if (member == members.Self) continue;

            // Cap the commit index at the match index, because the follower's log may differ beyond it.
            var commit = Math.Min(log.Committed, member.Match);
            var heartbeat = new Heartbeat
            {
                LeaderCommit = commit,
                CommitTerm = log.TermAt(commit) ?? 0,
                ReadContext = readContext,
                Sleep = sleepAttempt,
                Priority = priority,
                NeededFrom = neededFrom,
            };
            lease.AskFor(heartbeat);
            outbox.Send(outbox.NewMessage(member.Uid, heartbeat));
        }
    }
}
