using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Decides whether a node's load has changed enough to report again. Every update of a node's information goes to all members, so an idle cluster
/// must not produce any.
/// </summary>
static class LoadNews
{
    const uint Percents = 20;
    const uint Few = 16;

    /// <summary>The percentage points by which the figures of an idle node vary.</summary>
    const uint Noise = 1;

    /// <summary>
    /// Returns whether a percentage moved by at least 20 points, or a count more than halved or doubled and also changed by more than 16.
    /// </summary>
    public static bool IsNews(NodeLoad? told, NodeLoad now) => told is null
        || Moved(told.CpuPercent, now.CpuPercent) || Moved(told.MemoryPercent, now.MemoryPercent)
        || Changed(told.Actors, now.Actors) || Changed(told.Leads, now.Leads);

    /// <summary>
    /// Returns whether a report is so old that a smaller change of a percentage is news too, because operators read these figures. The age grows
    /// with the cluster, which therefore gets at most one such report per second.
    /// </summary>
    internal static bool IsOutdated(NodeLoad told, NodeLoad now, long ageMs, int members) => ageMs >= members * 1000L
        && Math.Max(Difference(told.CpuPercent, now.CpuPercent), Difference(told.MemoryPercent, now.MemoryPercent)) > Noise;

    static bool Moved(uint before, uint now) => Difference(before, now) >= Percents;

    static bool Changed(uint before, uint now) => Difference(before, now) > Math.Max(Few, Math.Max(before, now) / 2);

    static uint Difference(uint a, uint b) => a > b ? a - b : b - a;
}
