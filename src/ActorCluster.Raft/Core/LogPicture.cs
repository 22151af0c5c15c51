using ActorCluster.Protocol;

namespace ActorCluster.Raft;

/// <summary>A replica's diagnostic view of the group's logs.</summary>
/// <param name="LastTerm">The term of the replica's last entry.</param>
/// <param name="BaseTerm">The term of the entry before the replica's first entry.</param>
/// <param name="Followers">On a leader, the replication progress of the other members.</param>
sealed record LogPicture(ulong LastTerm, ulong BaseTerm, IReadOnlyList<FollowerLog> Followers);

/// <summary>The leader's view of another replica's log.</summary>
/// <param name="Uid">The uid of the replica's node.</param>
/// <param name="Next">The index of the next entry to send.</param>
/// <param name="Match">The index up to which the replica's log matches the leader's.</param>
readonly record struct FollowerLog(NodeUid Uid, ulong Next, ulong Match);
