using ActorCluster.Protocol;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Holds this replica's role state: its role, term, vote and known leader. All components read it. <see cref="Elections"/>, <see cref="Voting"/> and
/// <see cref="RoleChanges"/> modify it, as does <see cref="Membership"/> when a follower gains or loses voter status. Invariants: the term never
/// decreases, and the vote is set at most once per term.
/// </summary>
sealed class RoleState(RaftConfig config, GivenSupport support, ulong term, NodeUid vote)
{
    public NodeUid Self => config.Self;
    public GroupId Group => config.Group;
    public RaftRole Role { get; private set; } = RaftRole.Follower;
    public ulong Term { get; private set; } = term;
    public NodeUid Vote { get; private set; } = vote;
    public NodeUid Leader { get; private set; }

    public bool IsLeader => Role == RaftRole.Leader;

    /// <summary>Gets a value that indicates whether the replica is a follower or a learner.</summary>
    public bool IsFollowing => Role is RaftRole.Follower or RaftRole.Learner;

    public bool IsCandidate => Role is RaftRole.PreCandidate or RaftRole.Candidate;

    public Leadership Leadership => new(Role, Term, Leader);

    public void EnterTerm(ulong term)
    {
        Invariant.Check(term > Term, $"term must increase, but changes from {Term} to {term}");
        support.Withdraw();
        Term = term;
        Vote = NodeUid.None;
    }

    /// <param name="leader">The leader of the term, or None if it is not known.</param>
    /// <param name="isVoter">Whether the replica is a voter. A non-voter becomes a learner.</param>
    public void Follow(NodeUid leader, bool isVoter)
    {
        Leader = leader;
        Role = isVoter ? RaftRole.Follower : RaftRole.Learner;
    }

    /// <summary>Switches between follower and learner when a configuration changes this replica's voter status.</summary>
    public void ChangeVoice(bool isVoter)
    {
        if (IsFollowing) Role = isVoter ? RaftRole.Follower : RaftRole.Learner;
    }

    public void LoseLeader() => Leader = NodeUid.None;

    public void VoteFor(NodeUid candidate) => Vote = candidate;

    public void BecomePreCandidate()
    {
        Role = RaftRole.PreCandidate;
        Leader = NodeUid.None;
    }

    /// <summary>Starts a new term as a candidate and votes for this replica.</summary>
    public void BecomeCandidate()
    {
        EnterTerm(Term + 1);
        Role = RaftRole.Candidate;
        Vote = Self;
        Leader = NodeUid.None;
    }

    public void BecomeLeader()
    {
        Invariant.Check(Role == RaftRole.Candidate, $"a {Role} cannot become leader");
        Role = RaftRole.Leader;
        Leader = Self;
    }
}
