using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Tracks the support that this follower has given, with which its node confirms the leader's reads on its behalf.
/// Invariant: the support is withdrawn before the replica enters another term or ends.
/// </summary>
sealed class GivenSupport(RaftConfig config)
{
    NodeUid _leader;

    /// <summary>Adds support to the response to a heartbeat of the current term.</summary>
    public void Give(NodeUid leader, HeartbeatResponse response)
    {
        if (config.SupportEpochs is not { } epochs) return;

        _leader = leader;
        (response.SupportIncarnation, response.SupportCounter) = epochs.Current;
    }

    public void Withdraw()
    {
        if (_leader.IsNone) return;

        config.SupportEpochs?.Withdraw(_leader, config.Group);
        _leader = NodeUid.None;
    }
}
