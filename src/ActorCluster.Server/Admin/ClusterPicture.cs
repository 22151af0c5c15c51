using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;

namespace ActorCluster.Admin;

/// <summary>A node's view of the cluster at one moment, collected from its components so that a response is consistent.</summary>
/// <param name="NodeName">The name of the responding node.</param>
/// <param name="Formed">Whether the node belongs to a cluster.</param>
/// <param name="WaitingFor">While the cluster is forming, human-readable descriptions of the missing nodes.</param>
/// <param name="Membership">The member table.</param>
/// <param name="Map">The partition map, once there is one.</param>
/// <param name="Groups">The replicas on this node.</param>
/// <param name="LeaderOf">Returns a partition's leader as known to this node (None if unknown), and the term in which it leads.</param>
/// <param name="Stopping">A human-readable notice if the node is about to stop; otherwise empty.</param>
sealed record ClusterPicture(
    string NodeName,
    bool Formed,
    IReadOnlyList<string> WaitingFor,
    MembershipSnapshot Membership,
    PartitionMapView? Map,
    IReadOnlyList<GroupStatus> Groups,
    Func<PartitionView, KnownLeader> LeaderOf,
    string Stopping = "")
{
    /// <summary>Gets the function that returns the approximate size of a partition's state, or 0 if the node has no replica of it.</summary>
    public Func<PartitionView, long> BytesOf { get; init; } = static _ => 0;

    /// <summary>Gets the function that returns a partition's load, or null if the node does not know it.</summary>
    public Func<PartitionView, PartitionLoad?> LoadOf { get; init; } = static _ => null;

    /// <summary>Gets the state of the continuous backup, or null if the node has none configured.</summary>
    internal Protocol.Backup.BackupStatus? Backup { get; init; }

    /// <summary>Gets the size at which the node splits a partition, or 0.</summary>
    internal long SplitBytes { get; init; }

    /// <summary>Gets the uid of the responding node.</summary>
    public NodeUid Uid => Membership.Self;
}

/// <summary>A partition's leader as known to a node. The uid is None if no leader is known.</summary>
readonly record struct KnownLeader(NodeUid Uid, ulong Term);
