using System.Reflection;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace Aspire.Hosting;

/// <summary>
/// Extension methods that add a cluster on the developer's machine, started and monitored by an AppHost. For other environments, use the files in
/// deploy/.
/// </summary>
public static class ActorClusterBuilderExtensions
{
    const string Endpoint = "cluster";

    /// <summary>
    /// Adds a cluster whose nodes run one of your projects, with your grains. The project must call
    /// <c>AddActorCluster(builder.Configuration.GetSection("ActorCluster"))</c>. Clients receive the cluster's addresses as a connection string
    /// through <c>WithReference</c>.
    /// </summary>
    /// <typeparam name="TProject">The project, such as <c>Projects.Shop</c>.</typeparam>
    /// <param name="builder">The AppHost's builder.</param>
    /// <param name="name">The name of the cluster. Its nodes are named NAME-1, NAME-2, and so on.</param>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="port">The first node's cluster port. The other nodes use the following ports. If null, free ports are chosen.</param>
    /// <param name="configure">
    /// Further configuration for each node. A node keeps its data in memory unless <c>ActorCluster__DataDirectory</c> is set here, in which case you
    /// should also specify a port.
    /// </param>
    public static IResourceBuilder<ActorClusterResource> AddActorCluster<TProject>(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int nodes = 3,
        int? port = null,
        Action<IResourceBuilder<ProjectResource>>? configure = null)
        where TProject : IProjectMetadata, new() =>
        // Exclude the launch profile, which would give all nodes the same port.
        builder.Add(name, nodes, port, configure, node => builder.AddProject<TProject>(node, project => project.ExcludeLaunchProfile = true)
            .WithHttpEndpoint()
            .WithEnvironmentOfAppHost());

    /// <summary>
    /// Adds a cluster that provides keys, tables and counters but hosts none of your grains. Its nodes run the <c>actorcluster-node</c> tool, which
    /// the SDK downloads from the package feeds that are configured for the AppHost's folder.
    /// </summary>
    /// <param name="builder">The AppHost's builder.</param>
    /// <param name="name">The name of the cluster. Its nodes are named NAME-1, NAME-2, and so on.</param>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="port">The first node's cluster port. The other nodes use the following ports. If null, free ports are chosen.</param>
    /// <param name="configure">
    /// Further configuration for each node. A node keeps its data in memory unless <c>ActorCluster__DataDirectory</c> is set here, in which case you
    /// should also specify a port.
    /// </param>
    public static IResourceBuilder<ActorClusterResource> AddActorCluster(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int nodes = 3,
        int? port = null,
        Action<IResourceBuilder<ExecutableResource>>? configure = null)
    {
        var fetch = new ToolFetch(TimeProvider.System);
        ExecutableResource? first = null;
        return builder.Add(name, nodes, port, configure, node =>
        {
            var tool = builder.AddExecutable(node, "dotnet", ".", "tool", "exec", "actorcluster-node", "--version", Version(), "--yes")
                .WithHttpEndpoint();
            if (first is null) first = tool.Resource;
            else tool.OnBeforeResourceStarted((_, _, ct) => fetch.WaitAsync(first.GetEndpoint(Endpoint), ct));
            return tool
                .WithEnvironment("ActorCluster__Http", $"127.0.0.1:{tool.GetEndpoint("http").Property(EndpointProperty.TargetPort)}")
                .WithOtlpExporter();
        });
    }

    /// <summary>A published container does not inherit the environment, because in Development the routes of MapActorCluster are open.</summary>
    internal static IResourceBuilder<ProjectResource> WithEnvironmentOfAppHost(this IResourceBuilder<ProjectResource> node) =>
        node.ApplicationBuilder.ExecutionContext.IsRunMode
            ? node.WithEnvironment("DOTNET_ENVIRONMENT", node.ApplicationBuilder.Environment.EnvironmentName)
            : node;

    static IResourceBuilder<ActorClusterResource> Add<T>(
        this IDistributedApplicationBuilder builder,
        string name,
        int nodes,
        int? port,
        Action<IResourceBuilder<T>>? configure,
        Func<string, IResourceBuilder<T>> add)
        where T : IResourceWithEndpoints, IResourceWithEnvironment
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        // No proxy is used, because nodes advertise their listening addresses to each other and send probes to the UDP port with the same number.
        var members = Enumerable.Range(0, nodes)
            .Select(i =>
                add(FormattableString.Invariant($"{name}-{i + 1}")).WithEndpoint(port: port + i, scheme: "tcp", name: Endpoint, isProxied: false))
            .ToList();
        var cluster = new ActorClusterResource(name, [.. members.Select(member => member.GetEndpoint(Endpoint))]);
        foreach (var member in members)
        {
            var ready = $"{member.Resource.Name}_ready";
            builder.Services.AddHealthChecks().AddCheck(ready, new NodeReadiness(member.GetEndpoint(Endpoint)));
            member.WithHealthCheck(ready)
                .WithEnvironment("ActorCluster__Name", member.Resource.Name)
                .WithEnvironment("ActorCluster__Listen", $"127.0.0.1:{member.GetEndpoint(Endpoint).Property(EndpointProperty.Port)}")
                .WithEnvironment("ActorCluster__Seeds", cluster.ConnectionStringExpression)
                .WithEnvironment("ActorCluster__Expect", FormattableString.Invariant($"{nodes}"))
                .WithEnvironment("ActorCluster__DataDirectory", "memory:")
                .WithParentRelationship(cluster);
            configure?.Invoke(member);
        }

        return builder.AddResource(cluster)
            .ExcludeFromManifest()
            .WithInitialState(new() { ResourceType = "ActorCluster", State = KnownResourceStates.Waiting, Properties = [] })
            .OnInitializeResource(StartAsync);
    }

    /// <summary>Marks the cluster as running once all its nodes are running and healthy. <c>WaitFor</c> waits for this state.</summary>
    static async Task StartAsync(ActorClusterResource cluster, InitializeResourceEvent start, CancellationToken ct)
    {
        foreach (var node in cluster.Nodes.Select(endpoint => endpoint.Resource).Concat(cluster.ApplicationNodes))
            await start.Notifications.WaitForResourceHealthyAsync(node.Name, ct).ConfigureAwait(false);
        await start.Eventing.PublishAsync(new ConnectionStringAvailableEvent(cluster, start.Services), ct).ConfigureAwait(false);
        await start.Notifications.PublishUpdateAsync(cluster, state => state with { State = KnownResourceStates.Running }).ConfigureAwait(false);
    }

    /// <summary>Returns the version of this package, which is also the version of the tool.</summary>
    static string Version() =>
        typeof(ActorClusterBuilderExtensions).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split(
            '+')[0];
}
