using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>The rules that keep a member that has lost its disk from serving a second, empty cluster.</summary>
static class LostDisks
{
    /// <summary>
    /// Returns the members that may come back with an empty directory: those that are Unreachable, or were removed without having left. A removed
    /// member whose name or address belongs to another member has been replaced.
    /// </summary>
    public static IEnumerable<Member> Missing(MembershipSnapshot table)
    {
        var gone = table.Members.Values
            .Where(m => m is { State: MemberState.Unreachable } or { State: MemberState.Removed, HasLeft: false }).ToList();
        if (gone.Count == 0) return gone;
        var current = table.Members.Values.Where(m => m.State != MemberState.Removed).ToList();
        var names = current.Select(m => m.Name).ToHashSet(StringComparer.Ordinal);
        var addresses = current.Select(m => m.Address).ToHashSet(StringComparer.Ordinal);
        return gone.Where(m => m.State != MemberState.Removed || !(names.Contains(m.Name) || addresses.Contains(m.Address)));
    }

    /// <summary>
    /// Returns whether a blank node that gossip has reached belongs in this cluster. Addresses are reused, so it may be meant for another one.
    /// </summary>
    public static bool IsExpected(NodeInfo blank, MembershipSnapshot table, IReadOnlyList<string> seeds) =>
        seeds.Contains(blank.Address) || table.Members.Values.Any(member => member.Name == blank.Name && !member.HasLeft);

    /// <summary>Returns the report by which this node's cluster is a second one, or null if the message has none.</summary>
    /// <param name="gossip">A message from any cluster.</param>
    /// <param name="self">This node.</param>
    /// <param name="clusterId">The ID of this node's cluster.</param>
    /// <param name="table">Its members. Only one of them can pass a report on, and only about one of them.</param>
    /// <param name="isFounder">
    /// Whether this node has formed its cluster. One that has only joined it is a reused machine, which must not stop that cluster.
    /// </param>
    public static OlderCluster? FindOlderCluster(Gossip gossip, NodeInfo self, string clusterId, MembershipSnapshot table, bool isFounder)
    {
        if (gossip.OlderCluster is not { } older || !ClusterIds.IsOlder(older.ClusterId, than: clusterId)) return null;
        var isPassedOn = gossip.ClusterId == clusterId && table.Find(new NodeUid(gossip.Sender.Uid)) is not null
            && table.Members.Values.Any(member => member.Name == older.Name && member.Address == older.Address);
        return isPassedOn || (isFounder && older.Name == self.Name && older.Address == self.Address) ? older : null;
    }
}
