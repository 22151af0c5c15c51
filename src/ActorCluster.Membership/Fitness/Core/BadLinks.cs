using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>Attributes the bad links that the members report to nodes. The links of an Unreachable member count against no node.</summary>
sealed class BadLinks
{
    readonly MembershipSnapshot _members;
    readonly HashSet<(NodeUid From, NodeUid To)> _down = [];
    readonly HashSet<(NodeUid From, NodeUid To)> _slow = [];

    /// <param name="members">The members, with their reports.</param>
    /// <param name="own">This node's links, which are newer than its report.</param>
    public BadLinks(MembershipSnapshot members, LinkMeter own)
    {
        _members = members;
        Add(members.Self, own.Down, own.Slow);
        foreach (var member in members.Members.Values)
        {
            if (member.Uid == members.Self || member.Node.Fitness is not { } report) continue;
            Add(member.Uid, report.DownLinks.Select(uid => new NodeUid(uid)), report.SlowLinks.Select(uid => new NodeUid(uid)));
        }
    }

    /// <summary>Returns the active members that share a group with a node.</summary>
    public static HashSet<NodeUid> PeersOf(NodeUid node, MembershipSnapshot members)
    {
        HashSet<NodeUid> peers = members.CoordinatorVoters.Contains(node) ? [.. members.CoordinatorVoters] : [];
        foreach (var partition in members.Partitions?.Partitions ?? [])
        {
            if (partition.Replicas.Contains(node.Value)) peers.UnionWith(partition.Replicas.Select(uid => new NodeUid(uid)));
        }

        peers.RemoveWhere(peer => peer == node || members.Find(peer) is not { IsActive: true });
        return peers;
    }

    /// <summary>Returns how the links impair this node, with the other end if a single link does.</summary>
    public (Impairment Cause, NodeUid Peer) Blame()
    {
        var self = _members.Self;
        var cutOff = WithMostLinksIn(_down);
        if (cutOff.Contains(self)) return (Impairment.LinkDown, NodeUid.None);
        var unreached = _down.Where(link => link.From == self && !cutOff.Contains(link.To)).Select(link => link.To).Order().FirstOrDefault();
        if (!unreached.IsNone) return (Impairment.LinkDown, unreached);

        var slowNodes = WithMostLinksIn(_slow);

        // Both ends measure the same round trip, so a slow link that only one of them reports is noise.
        var slowLinks = _slow.Where(link => _slow.Contains((link.To, link.From)) && !slowNodes.Contains(link.From) && !slowNodes.Contains(link.To));
        HashSet<NodeUid> suspects = [.. slowNodes, .. slowLinks.Select(link => link.From)];
        if (!suspects.Contains(self) || !MayImpair(suspects)) return (Impairment.Fit, NodeUid.None);
        return (Impairment.Slow, slowLinks.Where(link => link.From == self).Select(link => link.To).Order().FirstOrDefault());
    }

    void Add(NodeUid reporter, IEnumerable<NodeUid> down, IEnumerable<NodeUid> slow)
    {
        if (!IsActive(reporter)) return;
        _slow.UnionWith(slow.Where(IsActive).Select(peer => (reporter, peer)));

        // A member that also misses its probes has probably stopped, and a node that hears from no member takes long to conclude that.
        foreach (var peer in down.Where(peer => _members.Find(peer) is { IsActive: true, Suspected: false }))
        {
            // A link that works in only one direction impairs both ends.
            _down.Add((reporter, peer));
            _down.Add((peer, reporter));
        }
    }

    bool IsActive(NodeUid node) => _members.Find(node) is { IsActive: true };

    /// <summary>Returns the nodes to which most of their peers have a bad link. One link does not show which of its ends is at fault.</summary>
    HashSet<NodeUid> WithMostLinksIn(HashSet<(NodeUid From, NodeUid To)> links) =>
        [.. links.CountBy(link => link.To).Where(bad => bad.Value > 1 && 2 * bad.Value > PeersOf(bad.Key, _members).Count).Select(bad => bad.Key)];

    /// <summary>Slowness impairs at most a third of the nodes, or one, because their work may make the next node slow.</summary>
    bool MayImpair(HashSet<NodeUid> suspects)
    {
        var active = _members.Members.Values.Where(member => member.IsActive).ToList();
        var impaired = active.Where(member => member.Impairment == Impairment.Slow).Select(member => member.Uid).ToList();
        return impaired.Contains(_members.Self) || suspects.Union(impaired).Count() <= Math.Max(1, active.Count / 3);
    }
}
