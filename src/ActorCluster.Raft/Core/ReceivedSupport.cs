using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Support;

namespace ActorCluster.Raft.Core;

/// <summary>Collects the support that a leader's followers have given, so that its node can confirm reads without the group.</summary>
sealed class ReceivedSupport(RaftConfig config, RaftLog log, RoleState roleState, Membership membership)
{
    /// <summary>What <see cref="_current"/> was derived from, or null if a follower's support has changed since.</summary>
    (ulong Term, ulong ConfigIndex)? _derivedFrom;

    LeaderSupport? _current;

    /// <summary>Gets the support, or null if reads need a ReadIndex round.</summary>
    public LeaderSupport? Current
    {
        get
        {
            // Only heartbeats renew a lease, so the reads of such a group must keep waking it.
            if (!roleState.IsLeader || config.LeaseReads) return null;
            // A leader does not know the commit index until it has committed an entry of its term.
            if (!log.IsCommittedIn(roleState.Term)) return null;
            // A group is awake while its members change, so it would gain little from support.
            if (!membership.ConfigIsCommitted || membership.Config.IsJoint() || !membership.Members.SelfIsVoter) return null;

            var basis = (roleState.Term, membership.ConfigIndex);
            if (_derivedFrom != basis) (_current, _derivedFrom) = (Derive(), basis);
            return _current;
        }
    }

    public void Take(HeartbeatResponse response, Progress from)
    {
        var epoch = new SupportEpoch(response.SupportIncarnation, response.SupportCounter);
        if (epoch == from.Support) return;

        from.SetSupport(epoch);
        _derivedFrom = null;
    }

    public bool LeadsWith(LeaderSupport support) =>
        roleState.IsLeader && roleState.Term == support.Term && membership.ConfigIndex == support.ConfigIndex;

    LeaderSupport? Derive()
    {
        var members = membership.Members;
        var supporters = new List<(NodeUid, SupportEpoch)>();
        foreach (var member in members.All)
        {
            if (member.IsVoter && member != members.Self && !member.Support.IsNone) supporters.Add((member.Uid, member.Support));
        }

        var needed = QuorumMath.Majority(members.Voters.Count) - 1;
        return supporters.Count < needed ? null : new LeaderSupport(config.Group, roleState.Term, membership.ConfigIndex, needed, [.. supporters]);
    }
}
