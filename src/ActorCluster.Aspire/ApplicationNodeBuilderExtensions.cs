using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace Aspire.Hosting;

/// <summary>Extension methods that add application nodes, which run your grains and store nothing, to a cluster of standalone nodes.</summary>
public static class ApplicationNodeBuilderExtensions
{
    const string Http = "http";

    /// <summary>
    /// Runs one of your projects as application nodes of a cluster. The project must call
    /// <c>AddActorCluster(builder.Configuration.GetSection("ActorCluster"))</c>. <c>WaitFor</c> on the cluster also waits until they have attached.
    /// </summary>
    /// <typeparam name="TProject">The project, such as <c>Projects.Shop</c>.</typeparam>
    /// <param name="cluster">A cluster that <c>AddActorCluster</c> has added without a project.</param>
    /// <param name="name">The prefix of the nodes' names, which are NAME-1, NAME-2, and so on. It must differ from the cluster's name.</param>
    /// <param name="nodes">The number of application nodes.</param>
    /// <param name="configure">Further configuration for each application node.</param>
    /// <returns>The cluster.</returns>
    /// <exception cref="InvalidOperationException">The cluster's nodes run a project.</exception>
    public static IResourceBuilder<ActorClusterResource> WithApplicationNodes<TProject>(
        this IResourceBuilder<ActorClusterResource> cluster,
        [ResourceName] string name,
        int nodes = 2,
        Action<IResourceBuilder<ProjectResource>>? configure = null)
        where TProject : IProjectMetadata, new()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        var builder = cluster.ApplicationBuilder;
        var storage = cluster.Resource.Nodes.Select(node => node.Resource).ToList();
        if (!storage.TrueForAll(node => node is ExecutableResource))
            throw new InvalidOperationException($"Application nodes need standalone nodes. Add '{cluster.Resource.Name}' without a project.");
        for (var i = 1; i <= nodes; i++)
        {
            // Exclude the launch profile, which would give all nodes the same port.
            var node = builder.AddProject<TProject>(FormattableString.Invariant($"{name}-{i}"), project => project.ExcludeLaunchProfile = true);
            var attached = $"{node.Resource.Name}_attached";
            builder.Services.AddHealthChecks().AddCheck(
                attached, new ApplicationNodeReadiness(node.Resource.Name, [.. storage.Select(member => member.GetEndpoint(Http))]));
            node.WithHttpEndpoint()
                .WithHealthCheck(attached)
                .WithEnvironmentOfAppHost()
                .WithEnvironment("ActorCluster__Storage", "false")
                .WithEnvironment("ActorCluster__Name", node.Resource.Name)
                .WithEnvironment("ActorCluster__Seeds", cluster.Resource.ConnectionStringExpression)
                .WithParentRelationship(cluster.Resource);
            foreach (var member in storage) node.WaitFor(builder.CreateResourceBuilder(member));
            cluster.Resource.ApplicationNodes.Add(node.Resource);
            configure?.Invoke(node);
        }

        return cluster;
    }
}
