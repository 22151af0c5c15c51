using ActorCluster.Grains.Features.Applications;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;

namespace ActorCluster.Simulation.Applications;

/// <summary>The way of one simulated node to the builds that the coordinator stores. The first node acts as the coordinator's leader.</summary>
sealed class SimBuildRegistry(SimNode node, SimCoordinator coordinator) : IBuildRegistry
{
    const int LongestCommitMicros = 20_000;

    public bool IsLeader => node.Index == 0;

    public Task<Failure?> ChangeAsync(ChangeBuilds change, CancellationToken ct)
    {
        var applied = new TaskCompletionSource<Failure?>();
        node.After(node.Draw("builds", LongestCommitMicros), () => applied.SetResult(coordinator.Change(change)));
        return applied.Task;
    }
}
