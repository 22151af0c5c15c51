using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Transfers leadership to another voter (Raft thesis, section 3.10): on request, because the leader cannot continue, or because the other voter has
/// a higher priority. Also limits the rate of priority transfers.
/// </summary>
sealed class HandOver(
    RaftConfig config,
    TickClock clock,
    RaftLog log,
    RoleState roleState,
    Membership membership,
    Transfer transfer,
    Priorities priorities,
    Lease lease,
    Sleep sleep,
    AppendsDue appendsDue,
    Outbox outbox,
    RoleChanges roles)
{
    /// <summary>The delay from a leader's election to its first priority transfer, in minimum election timeouts.</summary>
    const int FirstForPriority = 2;

    /// <summary>The minimum interval between two priority transfers, in minimum election timeouts.</summary>
    const int NextForPriority = 8;

    long _mayYieldAtTick;
    bool _yields = true;

    /// <summary>Resets the transfer state when this replica is elected.</summary>
    public void BeginTerm()
    {
        transfer.End();
        lease.BeginTerm();
        _mayYieldAtTick = clock.Now + (FirstForPriority * config.ElectionTicks);
    }

    /// <summary>Changes this replica's priority and allows an immediate transfer, because another voter may now have a higher one.</summary>
    public void ChangePriority(int priority, bool yields)
    {
        if (priority == priorities.Own && yields == _yields) return;
        _yields = yields;
        priorities.ChangeOwn(priority);
        _mayYieldAtTick = clock.Now;
        sleep.StayAwake(); // a sleeping leader does not transfer leadership
    }

    /// <summary>Starts a transfer to the given voter, or to the most up-to-date voter if none is given.</summary>
    public bool To(NodeUid to)
    {
        if (!roleState.IsLeader || to == config.Self) return false;
        var members = membership.Members;
        var target = to.IsNone ? members.MostUpToDateOther(clock.ActiveSince) : members.Find(to);
        if (target is not { IsIncoming: true, Inquiry: 0 }) return false;
        sleep.StayAwake();
        transfer.Begin(target.Uid);
        appendsDue.Want();
        CompleteIfCaughtUp(target);
        return true;
    }

    /// <summary>Starts a transfer to a voter only if it has caught up, so that the group does not have to wait for it.</summary>
    public bool ToCaughtUp(NodeUid to) =>
        !transfer.IsInProgress
        && membership.Members.Find(to) is { State: ProgressState.Replicate, IsIncoming: true } target
        && target.HeardAtTick >= clock.ActiveSince
        && target.CountedMatch >= log.Committed
        && target.Priority >= priorities.Own
        && To(to);

    /// <summary>Sends TimeoutNow to the transfer target if it has the whole log.</summary>
    public void CompleteIfCaughtUp(Progress target)
    {
        if (target.Uid == transfer.To && target.CountedMatch == log.LastIndex) SendTimeoutNow(target);
    }

    /// <summary>
    /// Starts a transfer to a voter with a higher priority. Called on every tick. Does nothing during a membership change or another transfer, or
    /// before the leader has committed an entry in its term.
    /// </summary>
    public void YieldToHigherPriority()
    {
        if (!_yields || clock.Now < _mayYieldAtTick || transfer.IsInProgress || membership.Target is not null) return;
        if (!membership.ConfigIsCommitted || membership.Config.IsJoint() || !log.IsCommittedIn(roleState.Term)) return;
        Progress? best = null;
        var members = membership.Members;
        foreach (var member in members.All)
        {
            if (member == members.Self || member.Priority <= priorities.Own || !member.IsIncoming || member.Inquiry != 0) continue;
            if (member.State != ProgressState.Replicate || member.HeardAtTick < clock.ActiveSince || member.Match < log.Committed) continue;
            if (best is null || (member.Priority, member.Match).CompareTo((best.Priority, best.Match)) > 0) best = member;
        }

        if (best is null) return;
        _mayYieldAtTick = clock.Now + (NextForPriority * config.ElectionTicks);
        To(best.Uid);
    }

    /// <summary>
    /// Steps down because this replica cannot continue as leader. Sends TimeoutNow to the most up-to-date voter, so that it does not have to wait for
    /// its election timeout.
    /// </summary>
    public void StepDown()
    {
        if (membership.Members.MostUpToDateOther(clock.ActiveSince) is { } successor) SendTimeoutNow(successor);
        roles.BecomeFollower();
    }

    /// <summary>
    /// Sends TimeoutNow after releasing the lease. The message may be delayed, so from now on another replica can become leader at any moment.
    /// </summary>
    void SendTimeoutNow(Progress successor)
    {
        lease.GiveUp();
        outbox.Send(outbox.NewMessage(successor.Uid, new TimeoutNow()));
    }
}
