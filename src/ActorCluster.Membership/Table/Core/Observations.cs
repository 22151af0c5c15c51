using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Orders the observations about one subject by (incarnation, counter, severity), as in SWIM (section 4.2). Merging takes the greater of two, so it
/// is commutative, associative and idempotent. Ties are broken by observer, evidence and node information, so that all nodes converge on the same
/// observation.
/// </summary>
static class Observations
{
    /// <summary>The maximum length of the evidence, in characters.</summary>
    public const int MaxEvidence = 400;

    public static int Compare(Observation a, Observation b)
    {
        if (ReferenceEquals(a, b)) return 0;
        var order = a.Incarnation.CompareTo(b.Incarnation);
        if (order != 0) return order;
        order = a.Counter.CompareTo(b.Counter);
        if (order != 0) return order;
        order = a.Reachability.CompareTo(b.Reachability);
        if (order != 0) return order;
        order = a.Observer.CompareTo(b.Observer);
        if (order != 0) return order;
        order = string.CompareOrdinal(a.Evidence, b.Evidence);
        return order != 0 ? order : CompareNodes(a.Node, b.Node);
    }

    /// <summary>Returns the greater of two observations about the same subject.</summary>
    public static Observation Merge(Observation a, Observation b) => Compare(a, b) >= 0 ? a : b;

    static int CompareNodes(NodeInfo? a, NodeInfo? b)
    {
        if (a is null || b is null) return (a is null ? 0 : 1) - (b is null ? 0 : 1);
        if (a.Equals(b)) return 0; // This is the usual case, because most gossiped observations are already known.
        return WireBytes.Of(a).AsSpan().SequenceCompareTo(WireBytes.Of(b));
    }
}
