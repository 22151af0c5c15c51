using ActorCluster.Links;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Membership;

/// <summary>The warnings about a node's own fitness. They last as long as the cause, and not while the node recovers.</summary>
static class FitnessConditions
{
    const int MaxNamed = 3;

    public static NodeCondition[] Of(MembershipService membership, NodeLinks links) =>
    [
        DiskConditions.Full(() => membership.Fitness.Report is { Impairment: Impairment.DiskFull, IsRecovering: false }),
        new("impaired", _ => Impaired(membership.Fitness.Report, membership.Current)),
        new("peer_unreachable", _ => Unreached(membership.Fitness.Report, membership.Current, links)),
    ];

    static string? Impaired(NodeFitness? report, MembershipSnapshot members) =>
        report is { Impairment: not (Impairment.Fit or Impairment.DiskFull), IsRecovering: false }
            ? $"it is impaired, and leads only groups that no fit node can lead: {ImpairmentText.Of(report, members)}"
            : null;

    /// <summary>Indirect probes keep such a member Up, and only this node knows the error of its connection.</summary>
    static string? Unreached(NodeFitness? report, MembershipSnapshot members, NodeLinks links)
    {
        var peers = (report?.DownLinks ?? []).Select(uid => members.Find(new NodeUid(uid))).OfType<Member>().Where(peer => peer.IsActive).ToList();
        if (peers.Count == 0) return null;
        var named = peers.Take(MaxNamed).Select(peer => $"{peer.Name} at {peer.Address}: {links.CheckDown(peer.Address) ?? "no response"}");
        return $"it cannot connect to {string.Join("; ", named)}{(peers.Count > MaxNamed ? "; and others" : "")}. "
            + "The cluster considers these members reachable, and requests through this node fail for the partitions that they lead";
    }
}
