using ActorCluster.Protocol;

namespace ActorCluster.Raft.Support;

/// <summary>The support with which a leader's reads can be confirmed. It is immutable, so any thread may use it.</summary>
/// <param name="Group">The group.</param>
/// <param name="Term">The leader's term.</param>
/// <param name="ConfigIndex">The index of the configuration, which is committed and not joint.</param>
/// <param name="Needed">The number of supporters that form a quorum together with the leader.</param>
/// <param name="Supporters">At least that many other voters, each with the epoch in which it responded to a heartbeat of the term.</param>
sealed record LeaderSupport(GroupId Group, ulong Term, ulong ConfigIndex, int Needed, (NodeUid Voter, SupportEpoch Epoch)[] Supporters)
{
    /// <summary>Returns the position of the supporter that a stamp belongs to, or -1.</summary>
    public int IndexOf(SupportStamp? stamp)
    {
        for (var i = 0; stamp is not null && i < Supporters.Length; i++)
            if (Supporters[i].Voter.Value == stamp.Node) return i;
        return -1;
    }
}
