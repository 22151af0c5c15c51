using ActorCluster.Protocol;
using ActorCluster.Raft.Checking;

namespace ActorCluster.Raft;

/// <summary>
/// Published on the actor system's event stream when a check finds that the replicas of a group have different states. Both the leader that ran the
/// comparison and the replica that differs from the majority publish it.
/// </summary>
sealed record ReplicaDiverged(GroupId Group, Divergence Finding);
