using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>Changes the <see cref="ApplicationBuildsPart"/> of the coordinator.</summary>
interface IBuildRegistry
{
    /// <summary>Gets whether this node is the coordinator's leader, which retires builds.</summary>
    bool IsLeader { get; }

    /// <summary>Commits a change, and returns why it may not have been applied, or null. A change can safely be retried.</summary>
    Task<Failure?> ChangeAsync(ChangeBuilds change, CancellationToken ct);
}
