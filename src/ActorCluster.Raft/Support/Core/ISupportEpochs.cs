using ActorCluster.Protocol;

namespace ActorCluster.Raft.Support;

/// <summary>A node's <see cref="SupportEpochs"/>, as its replicas use them.</summary>
interface ISupportEpochs
{
    SupportEpoch Current { get; }

    /// <summary>Voids the support that a replica has given to a leader. Every response to a ping reflects that from now on.</summary>
    void Withdraw(NodeUid leader, GroupId group);
}
