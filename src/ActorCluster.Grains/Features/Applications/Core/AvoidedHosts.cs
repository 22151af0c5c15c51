using ActorCluster.Protocol;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>What a storage node knows about the fitness of an application node that is not stopping.</summary>
/// <param name="Uid">The node.</param>
/// <param name="IsImpaired">Whether it is impaired.</param>
/// <param name="IsSlow">Whether slowness is its only impairment.</param>
/// <param name="IsAvoided">Whether other nodes already take its work.</param>
/// <param name="CpuPercent">Its processor usage.</param>
readonly record struct HostReport(NodeUid Uid, bool IsImpaired, bool IsSlow, bool IsAvoided, uint CpuPercent);

/// <summary>Decides which impaired nodes of one application lose their work.</summary>
static class AvoidedHosts
{
    /// <summary>The most processor usage that the fit nodes may be expected to have after they have taken the work of slow ones.</summary>
    const double MaxCpuPercent = 80;

    public static HashSet<NodeUid> Of(IReadOnlyList<HostReport> nodes)
    {
        var fit = nodes.Where(node => !node.IsImpaired).ToList();

        // Moving work would not end an outage that all nodes share.
        if (fit.Count == 0) return [];

        // The work of a slow node can make the others slow too, so overload must not cascade.
        var hasCapacity = fit.Average(node => (double)node.CpuPercent) * (fit.Count + 1) / fit.Count < MaxCpuPercent;

        // All storage nodes must choose the same ones, in whatever order their reports have arrived.
        var slow = nodes.Where(node => node.IsSlow && (node.IsAvoided || hasCapacity)).OrderBy(node => node.Uid).Take(Math.Max(1, nodes.Count / 3));
        return [.. nodes.Where(node => node is { IsImpaired: true, IsSlow: false }).Concat(slow).Select(node => node.Uid)];
    }
}
