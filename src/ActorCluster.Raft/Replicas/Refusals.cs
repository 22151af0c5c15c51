using ActorCluster.Protocol;

namespace ActorCluster.Raft.Replicas;

/// <summary>Rejects requests that this replica does not execute. This class has no state of its own.</summary>
sealed class Refusals(RaftNode core, ReplicaGroup handle)
{
    public const string Diverged = "the state of this replica differs from a majority's";

    public void Refuse(Pending pending, ErrorCode error, string message)
    {
        handle.Release(pending);
        pending.Refuse(error, core.Leader, message);
    }

    /// <summary>Rejects a request because another replica is the leader or no leader is known.</summary>
    public void RefuseForLeader(Pending pending, string message)
    {
        if (!core.Leader.IsNone) Refuse(pending, ErrorCode.NotLeader, message);
        else if (core.Suspicion is not { } suspicion) Refuse(pending, ErrorCode.NoQuorum, "no leader is known");
        else Refuse(pending, ErrorCode.NoQuorum, $"no leader is known, and this replica is suspect: {suspicion}");
    }
}
