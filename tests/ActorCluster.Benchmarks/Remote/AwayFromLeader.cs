using ActorCluster.Grains;
using ActorCluster.Membership;

namespace ActorCluster.Benchmarks.Remote;

/// <summary>Spreads the grains of each partition over the nodes that do not lead it.</summary>
sealed class AwayFromLeader : IGrainPlacement
{
    public Member? Choose(PlacementRequest request) => request.Candidates
        .Where(member => member.Uid != request.Leader.Uid)
        .MinBy(member => HashCode.Combine(member.Uid, request.Identity));
}
