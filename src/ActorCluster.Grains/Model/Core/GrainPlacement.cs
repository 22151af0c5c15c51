using ActorCluster.Membership;
using ActorCluster.Protocol;

namespace ActorCluster.Grains;

/// <summary>
/// Provides the built-in placement strategies for <see cref="GrainKindOptions.Placement"/>. Without a strategy, a grain runs on the node that leads
/// its partition.
/// </summary>
public static class GrainPlacement
{
    /// <summary>A node with at least this CPU or memory load gets grains only if the alternatives are busy too.</summary>
    const uint BusyPercent = 80;

    /// <summary>
    /// Gets a strategy that places a grain on the node that the first call comes from. For a call from a client or a reminder, it uses the
    /// partition's leader.
    /// </summary>
    public static IGrainPlacement Local { get; } = new Rule(static request => request.Caller ?? request.Leader);

    /// <summary>
    /// Gets a strategy that picks two nodes by the grain's identity and places the grain on the one with fewer actors. Load information is several
    /// seconds old, so if all nodes chose the single least loaded node, it would soon be the most loaded.
    /// </summary>
    public static IGrainPlacement LeastLoaded { get; } = new Rule(
        static request => ByRank(request, static _ => true).Take(2).MinBy(static m => (IsBusy(m), m.Node.Load?.Actors ?? 0)));

    /// <summary>
    /// Returns a strategy that places grains on a node with the given role. It prefers the partition's leader. Otherwise, an identity always gets the
    /// same node for as long as that node is available.
    /// </summary>
    public static IGrainPlacement InRole(string role)
    {
        ArgumentException.ThrowIfNullOrEmpty(role);
        return new Rule(request => Prefer(request, m => m.Node.Roles.Contains(role)));
    }

    /// <summary>Returns a strategy that places grains on a node in the given zone. It chooses among the zone's nodes as <c>InRole</c> does.</summary>
    public static IGrainPlacement InZone(string zone)
    {
        ArgumentException.ThrowIfNullOrEmpty(zone);
        return new Rule(request => Prefer(request, m => m.Node.Zone == zone));
    }

    static Member? Prefer(PlacementRequest request, Func<Member, bool> fits) => fits(request.Leader)
        ? request.Leader
        : ByRank(request, fits).FirstOrDefault();

    /// <summary>Ranks the nodes by rendezvous hashing. The order differs between identities, and is stable when other nodes join or leave.</summary>
    static IEnumerable<Member> ByRank(PlacementRequest request, Func<Member, bool> fits) =>
        request.Candidates.Where(fits).OrderByDescending(m => StableHash.Of($"{m.Uid.Value}/{request.Identity}"));

    static bool IsBusy(Member member) => member.Node.Load is { } load && Math.Max(load.CpuPercent, load.MemoryPercent) >= BusyPercent;

    sealed class Rule(Func<PlacementRequest, Member?> choose) : IGrainPlacement
    {
        public Member? Choose(PlacementRequest request) => choose(request);
    }
}
