using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Runs elections (Raft paper, section 5.2), each preceded by a pre-vote (Raft thesis, section 9.6), and counts the votes.
/// <see cref="ElectionTimer"/>, <see cref="ElectionTurns"/> and <see cref="Eligibility"/> determine when an election starts.
/// </summary>
sealed class Elections(
    RaftConfig config,
    RaftLog log,
    RoleState roleState,
    Membership membership,
    PendingWrites writes,
    Lease lease,
    Priorities priorities,
    ElectionTimer timer,
    ElectionTurns turns,
    Eligibility eligibility,
    Sleep sleep,
    Reads reads,
    Outbox outbox,
    RoleChanges roles,
    Leading leading)
{
    /// <summary>The number of ticks after which the candidate with the more up-to-date log retries a split vote.</summary>
    const int RivalRetryTicks = 2;

    /// <summary>Processes a tick on a replica that is not the leader.</summary>
    public void Tick()
    {
        if (!timer.Tick()) return;
        if (roleState.Role == RaftRole.Learner && !eligibility.IsElectable) AskWhetherLeftOut();
        else CampaignIfFree();
    }

    /// <summary>Handles a broken connection to the leader: ends leader stickiness and starts an election when this replica's turn comes.</summary>
    public void LeaderLost(NodeUid leader)
    {
        if (leader.IsNone || roleState.Leader != leader || !roleState.IsFollowing) return;
        sleep.StayAwake();
        roleState.LoseLeader();
        turns.LeaderIsLost(leader);
        reads.RejectForwarded();
        if (eligibility.IsElectable && timer.EndIn(turns.TicksUntilTurn())) CampaignIfFree();
    }

    /// <summary>Starts an election without waiting for the timeout, because the group has never had a leader.</summary>
    public void StandFirst()
    {
        if (roleState.Leader.IsNone && roleState.Role is RaftRole.Follower or RaftRole.PreCandidate) CampaignIfFree();
    }

    /// <summary>Starts an election if this replica's own vote wins it. The timeout only protects other leaders, and there can be none.</summary>
    public void StandIfAlone()
    {
        if (membership.Members.SelfIsQuorum) StandFirst();
    }

    /// <summary>Starts an election at the leader's request, as part of a leadership transfer.</summary>
    public void TakeOver()
    {
        if (eligibility.MayCampaign && roleState.Role == RaftRole.Follower) BecomeCandidate(leaderTransfer: true);
    }

    /// <summary>Ends the candidacy of a replica that is no longer eligible.</summary>
    public void GiveUp()
    {
        if (roleState.IsCandidate) roles.BecomeFollower();
    }

    public void Handle(RaftMessage message, Progress from)
    {
        var response = message.VoteResponse;
        var expectedTerm = response is { PreVote: true, Granted: true } ? roleState.Term + 1 : roleState.Term;
        if (roleState.Role != (response.PreVote ? RaftRole.PreCandidate : RaftRole.Candidate) || message.Term != expectedTerm) return;
        Count(from, response.Granted);
    }

    /// <summary>Counts this replica's own vote, now that the vote is durable.</summary>
    public void CountOwnVote()
    {
        if (roleState.Role == RaftRole.Candidate && membership.Members.Self is { } self) Count(self, granted: true);
    }

    /// <summary>
    /// Handles a second candidate in the same term, which may mean a split vote. Both candidates notice this immediately, so the one with the more
    /// up-to-date log (or, on a tie, the higher uid) retries without waiting for a full timeout. It retries immediately if no remaining vote could
    /// decide the election.
    /// </summary>
    public void MeetRival(NodeUid rival, LogEnd itsLog)
    {
        var order = log.End.CompareTo(itsLog);
        if (order < 0 || (order == 0 && config.Self.CompareTo(rival) < 0)) return;
        RuleOut(rival); // the rival has voted for itself
        RuleOut(turns.LostLeader); // the lost leader is unreachable
        if (membership.Members.CountVotes() == VoteResult.Lost && eligibility.MayCampaign && !lease.IsBinding) BecomePreCandidate();
        else timer.EndWithin(RivalRetryTicks);
    }

    void CampaignIfFree()
    {
        if (!eligibility.MayCampaign) return;

        // The other voters last heard from the leader at about the same time, so their promises expire together. Replicas that waited take turns.
        if (lease.IsBinding) timer.WaitForLease();
        else if (timer.WaitsForLease) timer.TakeTurnAfterLease(turns.TicksUntilTurn());
        else BecomePreCandidate();
    }

    void BecomePreCandidate()
    {
        reads.RejectForwarded();
        roleState.BecomePreCandidate();
        priorities.HoldBackNoMore();
        timer.Restart();
        var members = membership.Members;
        members.ClearVotes();
        members.Self?.Vote(granted: true);
        if (members.CountVotes() == VoteResult.Won) BecomeCandidate(leaderTransfer: false);
        else RequestPreVotes();
    }

    void RequestPreVotes()
    {
        var members = membership.Members;
        foreach (var member in members.All)
        {
            if (member.IsVoter && member != members.Self)
                outbox.Send(RequestTo(member.Uid, roleState.Term + 1, preVote: true, leaderTransfer: false));
        }
    }

    /// <summary>
    /// Checks whether this learner was removed from the group. A learner that does not hear from a leader may have been removed, and would never be
    /// notified because it never requests votes. It therefore sends pre-vote requests and ignores the votes in the responses.
    /// </summary>
    void AskWhetherLeftOut()
    {
        timer.Restart();
        if (eligibility.MayBeLeftOut) RequestPreVotes();
    }

    void BecomeCandidate(bool leaderTransfer)
    {
        reads.RejectForwarded();
        roleState.BecomeCandidate();
        timer.Restart();
        var members = membership.Members;
        members.ClearVotes();

        // The candidate counts its own vote and sends vote requests only after the vote is durable. Otherwise a candidate that lost the tail of its
        // log in a crash and campaigned again in the same term could be elected by responses to its first request.
        writes.Promise(outbox.NewMessage(config.Self, new VoteResponse { Granted = true }));
        foreach (var member in members.All)
        {
            if (member.IsVoter && member != members.Self) writes.Promise(RequestTo(member.Uid, roleState.Term, preVote: false, leaderTransfer));
        }
    }

    RaftMessage RequestTo(NodeUid to, ulong term, bool preVote, bool leaderTransfer)
    {
        var message = outbox.NewMessage(
            to, new VoteRequest { PreVote = preVote, LastLogIndex = log.LastIndex, LastLogTerm = log.LastTerm, LeaderTransfer = leaderTransfer });
        message.Term = term;
        return message;
    }

    void RuleOut(NodeUid voter) => membership.Members.Find(voter)?.Vote(granted: false);

    void Count(Progress from, bool granted)
    {
        from.Vote(granted);
        switch (membership.Members.CountVotes())
        {
            case VoteResult.Won when roleState.Role == RaftRole.PreCandidate:
                BecomeCandidate(leaderTransfer: false);
                break;
            case VoteResult.Won:
                roleState.BecomeLeader();
                turns.LeaderIsKnown();
                leading.BeginTerm();
                break;
            case VoteResult.Lost when roleState.Role == RaftRole.PreCandidate:
                roles.BecomeFollower();
                break;
            case VoteResult.Lost:
                // Remain a candidate so that the timer is not reset: a rival in the same term may have shortened it.
                break;
        }
    }
}
