using ActorCluster.Protocol;

namespace ActorCluster.Raft.Support;

/// <summary>
/// Names the stamps that show a leader's support to stand. That stays true however old this object is, because a supporter's node changes its stamp
/// before the replica leaves the term. It is immutable, so any thread may use it.
/// </summary>
/// <param name="Support">The support.</param>
/// <param name="Condition">Its stamps.</param>
/// <param name="Version">The <see cref="ReadConfirmations{TRead}.Version"/> that it was derived from.</param>
sealed record NamedSupport(LeaderSupport Support, ReadCondition Condition, int Version)
{
    public bool IsCurrent(LeaderSupport support, int version) => ReferenceEquals(support, Support) && version == Version;

    /// <summary>Returns whether a read needs no ping from its leader, which must still check <see cref="RaftNode.LeadsWith"/>.</summary>
    /// <param name="proof">What the caller contributes.</param>
    /// <param name="condition">What the caller must verify, or null.</param>
    public bool NeedsNoPing(CallerProof proof, out ReadCondition? condition)
    {
        condition = null;

        // A caller does not ping its own node, so the leader asks the other supporters if that node's stamp is not enough.
        if (Support.IndexOf(proof.Stamp) >= 0) return Support.Needed == 1 && Condition.Stamps.Contains(proof.Stamp!);
        if (!proof.CallerConfirms || Condition.Stamps.Count < Support.Needed) return false;

        condition = Condition;
        return true;
    }
}
