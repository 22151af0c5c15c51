using ActorCluster.Raft.Checking;

namespace ActorCluster.Raft.Replicas;

/// <summary>Holds the divergence that the last consistency check found, if any. Only <see cref="ReplicaCheck"/> modifies it.</summary>
sealed class OwnDivergence(RaftNode core)
{
    /// <summary>Gets the finding. It is set on the leader that ran the comparison and on the affected replica.</summary>
    public Divergence? Finding { get; private set; }

    /// <summary>
    /// Gets a value that indicates whether this replica's state differs from the majority's. If so, the replica serves no requests and does not
    /// replace its log with a snapshot, except for an erasure.
    /// </summary>
    public bool IsOwn => Finding is { } found && (found.Index == 0 || found.OddOnes.Contains(core.Self));

    public void Become(Divergence finding) => Finding = finding;

    public void Clear() => Finding = null;
}
