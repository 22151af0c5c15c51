using ActorCluster.Membership;

namespace Market.Grains;

public sealed class Tally
{
    public int Count { get; set; }
}

public abstract class LocatedGrain(ClusterNode node) : Grain<Tally>, ILocated
{
    public Task<(string Node, int Calls)> Locate() => Task.FromResult((node.Name, ++State.Count));
}

[Grain("on-leader")]
public sealed class LeaderGrain(ClusterNode node) : LocatedGrain(node);

[Grain("in-role"), KindOptions(Placement = "InRole:role-n2")]
public sealed class RoleGrain(ClusterNode node) : LocatedGrain(node);

[Grain("in-zone"), KindOptions(Placement = "InZone:zone-n1")]
public sealed class ZoneGrain(ClusterNode node) : LocatedGrain(node);

[Grain("local"), KindOptions(Placement = "Local")]
public sealed class LocalGrain(ClusterNode node) : LocatedGrain(node);

[Grain("least-loaded"), KindOptions(Placement = "LeastLoaded")]
public sealed class LeastLoadedGrain(ClusterNode node) : LocatedGrain(node);

[Grain("pinned")]
public sealed class PinnedGrain(ClusterNode node) : LocatedGrain(node);

public sealed class LastNode : IGrainPlacement
{
    public Member? Choose(PlacementRequest request) => request.Candidates.MaxBy(member => member.Name, StringComparer.Ordinal);
}

[Grain("scheduler"), KindOptions(IsSingleton = true)]
public sealed class SchedulerGrain : Grain<Tally>
{
    protected override Task OnActivateAsync(CancellationToken ct)
    {
        Send(grains => grains.Once("started").Cart("scheduler").Add(Identity, 1));
        return Task.CompletedTask;
    }
}
