using System.Collections.Immutable;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Maintains the most recent decisions about members, oldest first, each with its basis. The history is part of the coordinator's replicated state,
/// so it survives leader changes. It is bounded both per member and in total.
/// </summary>
static class DecisionHistory
{
    public const int MaxPerMember = 16;
    public const int Max = 1024;

    public static ImmutableArray<Decision> Add(ImmutableArray<Decision> history, Decision decision)
    {
        var kept = history.ToBuilder();
        var latest = -1;
        int oldest = -1, count = 0;
        for (var i = 0; i < kept.Count; i++)
        {
            if (kept[i].Subject != decision.Subject) continue;
            if (count++ == 0) oldest = i;
            latest = i;
        }

        // Collapse identical rejections, so that a node that keeps retrying does not evict the history that explains them.
        if (latest >= 0 && decision.Refused && kept[latest].Refused && string.Equals(kept[latest].Reason, decision.Reason, StringComparison.Ordinal))
            kept.RemoveAt(latest);
        else if (count == MaxPerMember) kept.RemoveAt(oldest);
        else if (kept.Count == Max) kept.RemoveAt(0);
        kept.Add(decision);
        return kept.ToImmutable();
    }

    /// <summary>
    /// Returns the decisions about a node, identified by a current or former name, address or uid. A node that lost its disk has several uids.
    /// </summary>
    public static IEnumerable<Decision> About(ImmutableArray<Decision> history, string node) =>
        history.Where(decision => Names.Mean(node, decision.Subject, decision.Name, decision.Address));
}
