using System.Diagnostics.CodeAnalysis;
using ActorCluster.Protocol;

namespace ActorCluster.Keyspace;

/// <summary>The replica that executes a request, or the reason why this node rejects the request.</summary>
/// <param name="Failure">The reason for the rejection, or null if the request is admitted.</param>
/// <param name="Partition">The request's partition, or null if the request was rejected before the partition was found.</param>
/// <param name="Map">The map in which the partition was found.</param>
/// <param name="Replica">This node's replica of the partition.</param>
/// <param name="IsLeader">Whether the replica was the leader when the request was admitted.</param>
/// <param name="Term">The replica's term when the request was admitted.</param>
readonly record struct AdmissionResult(
    Failure? Failure,
    PartitionView? Partition = null,
    PartitionMapView? Map = null,
    PartitionReplica? Replica = null,
    bool IsLeader = false,
    ulong Term = 0)
{
    /// <summary>Gets a value that indicates whether the request is rejected.</summary>
    [MemberNotNullWhen(true, nameof(Failure))]
    [MemberNotNullWhen(false, nameof(Partition), nameof(Map), nameof(Replica))]
    public bool IsRejected => Failure is not null;
}
