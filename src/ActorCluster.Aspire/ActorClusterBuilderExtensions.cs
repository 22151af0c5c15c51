using System.Reflection;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace Aspire.Hosting;

/// <summary>A cluster on the developer's machine, started and watched by an AppHost. Elsewhere it runs by the files in deploy/.</summary>
public static class ActorClusterBuilderExtensions
{
    const string Endpoint = "cluster";

    /// <summary>
    /// Adds a cluster whose nodes are a project of yours, with your grains: one that has <c>AddActorCluster(builder.Configuration.GetSection("ActorCluster"))</c>.
    /// Callers get its addresses by <c>WithReference</c>, as a connection string.
    /// </summary>
    /// <typeparam name="TProject">The project: <c>Projects.Shop</c>.</typeparam>
    /// <param name="builder">The AppHost.</param>
    /// <param name="name">Name of the cluster. Its nodes are NAME-1, NAME-2 …</param>
    /// <param name="nodes">How many there are.</param>
    /// <param name="port">Cluster port of the first node; the others have the next ones. Null: any that are free.</param>
    /// <param name="configure">
    /// More for each node. What it holds is in memory, unless <c>ActorCluster__DataDirectory</c> is set here; then give a port too.
    /// </param>
    public static IResourceBuilder<ActorClusterResource> AddActorCluster<TProject>(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int nodes = 3,
        int? port = null,
        Action<IResourceBuilder<ProjectResource>>? configure = null)
        where TProject : IProjectMetadata, new() =>
        // A launch profile has one port for all of them.
        builder.Add(name, nodes, port, configure, node => builder.AddProject<TProject>(node, project => project.ExcludeLaunchProfile = true)
            .WithHttpEndpoint()
            .WithEnvironment("DOTNET_ENVIRONMENT", builder.Environment.EnvironmentName));

    /// <summary>
    /// Adds a cluster that has keys, tables and counters, but no grains of yours. Its nodes are the tool <c>actorcluster-node</c>, which the SDK fetches from the
    /// package feeds of the AppHost's folder.
    /// </summary>
    /// <param name="builder">The AppHost.</param>
    /// <param name="name">Name of the cluster. Its nodes are NAME-1, NAME-2 …</param>
    /// <param name="nodes">How many there are.</param>
    /// <param name="port">Cluster port of the first node; the others have the next ones. Null: any that are free.</param>
    /// <param name="configure">
    /// More for each node. What it holds is in memory, unless <c>ActorCluster__DataDirectory</c> is set here; then give a port too.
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
            var tool = builder.AddExecutable(node, "dotnet", ".", "tool", "exec", "actorcluster-node", "--version", Version(), "--yes").WithHttpEndpoint();
            if (first is null) first = tool.Resource;
            else tool.OnBeforeResourceStarted((_, _, ct) => fetch.WaitAsync(first.GetEndpoint(Endpoint), ct));
            return tool
                .WithEnvironment("ActorCluster__Http", $"127.0.0.1:{tool.GetEndpoint("http").Property(EndpointProperty.TargetPort)}")
                .WithOtlpExporter();
        });
    }

    static IResourceBuilder<ActorClusterResource> Add<T>(
        this IDistributedApplicationBuilder builder, string name, int nodes, int? port, Action<IResourceBuilder<T>>? configure, Func<string, IResourceBuilder<T>> add)
        where T : IResourceWithEndpoints, IResourceWithEnvironment
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        // Without a proxy: nodes tell each other where they listen, and send their probes to the UDP port of the same number.
        var members = Enumerable.Range(0, nodes)
            .Select(i => add(FormattableString.Invariant($"{name}-{i + 1}")).WithEndpoint(port: port + i, scheme: "tcp", name: Endpoint, isProxied: false))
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

    /// <summary>The cluster runs when all its nodes do, and are well: that is what <c>WaitFor</c> waits for.</summary>
    static async Task StartAsync(ActorClusterResource cluster, InitializeResourceEvent start, CancellationToken ct)
    {
        foreach (var node in cluster.Nodes) await start.Notifications.WaitForResourceHealthyAsync(node.Resource.Name, ct).ConfigureAwait(false);
        await start.Eventing.PublishAsync(new ConnectionStringAvailableEvent(cluster, start.Services), ct).ConfigureAwait(false);
        await start.Notifications.PublishUpdateAsync(cluster, state => state with { State = KnownResourceStates.Running }).ConfigureAwait(false);
    }

    /// <summary>Of this package, which is that of the tool too.</summary>
    static string Version() => typeof(ActorClusterBuilderExtensions).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];
}
