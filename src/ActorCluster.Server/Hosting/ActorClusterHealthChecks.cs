using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster;

/// <summary>Extension methods that add the application's node to its health checks.</summary>
public static class ActorClusterHealthChecks
{
    /// <summary>
    /// Adds a health check for the node that <c>AddActorCluster</c> registered. It reports the same result as <c>/health/ready</c> in the
    /// <see cref="ActorClusterEndpoints">HTTP API</see>. The status is Degraded when the node serves requests but has warnings that need attention.
    /// </summary>
    /// <param name="checks">The builder that <c>services.AddHealthChecks()</c> returns.</param>
    /// <param name="name">The name of the health check.</param>
    /// <param name="failureStatus">The status of a node that is not ready, or null for Unhealthy.</param>
    /// <param name="tags">Tags that can be used to filter health checks.</param>
    public static IHealthChecksBuilder AddActorCluster(
        this IHealthChecksBuilder checks, string name = "actorcluster", HealthStatus? failureStatus = null, IEnumerable<string>? tags = null)
    {
        checks.Services.TryAddSingleton<NodeHealthCheck>();
        return checks.Add(new HealthCheckRegistration(name, NodeHealthCheck.Factory, failureStatus, tags));
    }
}
