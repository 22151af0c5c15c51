using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster;

/// <summary>Extension methods for work that must finish before an application's grains run.</summary>
public static class NodeStartServices
{
    /// <summary>
    /// Adds a task, such as a database migration, that finishes before the node starts, and therefore before any grain runs on it. Tasks run one
    /// after the other in the order in which they were added, before or after <c>AddActorCluster</c>. If one throws, the application does not start.
    /// </summary>
    /// <param name="services">The application's services, which must include a node (<see cref="ActorClusterServices"/>).</param>
    /// <param name="task">
    /// The task. It gets a service scope of its own, and a token that is canceled when the application stops. It cannot call through the node.
    /// </param>
    public static IServiceCollection RunBeforeNodeStarts(this IServiceCollection services, Func<IServiceProvider, CancellationToken, Task> task)
    {
        ArgumentNullException.ThrowIfNull(task);
        return services.AddSingleton(new NodeLifetime.Preparation(task));
    }
}
