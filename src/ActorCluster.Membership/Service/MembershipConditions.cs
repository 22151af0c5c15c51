using ActorCluster.Membership.Actors;
using ActorCluster.Raft;

namespace ActorCluster.Membership;

/// <summary>The warnings about a node's contact with the other members.</summary>
static class MembershipConditions
{
    public static NodeCondition[] Of(MembershipService membership) =>
    [
        new("join_rejected", _ => membership.JoinProblem is { } problem ? $"the cluster rejects its request to join: {problem}" : null),
        new(UpgradeGate.Condition, _ => UpgradeGate.Of(membership.Current)?.Text),
        new("replicas_lost", _ => LostReplicas.Describe(membership.Current)),
        new("peer_quarantined", _ => membership.Quarantined is [var first, ..]
            ? $"the process at {first.Address} is in quarantine: {first.Reason}"
            : null),
        new("seeds_unreadable", _ => CheckSeeds(membership.Seeds)),
        new("udp_unavailable", _ => membership.UdpProblem is { } problem
            ? $"it cannot open its UDP port ({problem}), so other members may mistake a busy thread pool for a crash"
            : null),
    ];

    /// <summary>A member does not read its seeds again while it is in contact with others, so the warning would never clear without this.</summary>
    static string? CheckSeeds(SeedList seeds)
    {
        var problem = seeds.Problem;
        if (problem is not null) _ = seeds.LookAgainAsync();
        return problem;
    }
}
