using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Packages.Tests;

/// <summary>Tests the application model of a cluster in a .NET Aspire AppHost. Only .ci/checks/aspire starts one.</summary>
public sealed class AspireTests
{
    [Fact]
    public async Task Each_node_gets_its_identity_and_all_seeds()
    {
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
        var cluster = builder.AddActorCluster("store", port: 4050);
        var caller = builder.AddExecutable("caller", "caller", ".").WithReference(cluster).WaitFor(cluster);
        await using var app = builder.Build();
        var nodes = builder.Resources.OfType<ExecutableResource>().Where(node => node != caller.Resource).ToList();
        Assert.Equal(["store-1", "store-2", "store-3"], nodes.Select(node => node.Name));
        for (var i = 0; i < nodes.Count; i++)
        {
            Allocate(nodes[i], "cluster", 4050 + i);
            Allocate(nodes[i], "http", 9000 + i);
        }

        const string All = "localhost:4050,localhost:4051,localhost:4052";
        Assert.Equal(All, await cluster.Resource.ConnectionStringExpression.GetValueAsync(CancellationToken.None));
        var variables = await VariablesAsync(app, nodes[1]);
        Assert.Equal(
            ("store-2", "127.0.0.1:4051", All, "3", "memory:"),
            (
                variables["ActorCluster__Name"],
                variables["ActorCluster__Listen"],
                variables["ActorCluster__Seeds"],
                variables["ActorCluster__Expect"],
                variables["ActorCluster__DataDirectory"]));
        Assert.StartsWith("127.0.0.1:", variables["ActorCluster__Http"], StringComparison.Ordinal);
        Assert.Equal(All, (await VariablesAsync(app, caller.Resource))["ConnectionStrings__store"]);
    }

    [Fact]
    public async Task A_custom_application_can_be_the_node()
    {
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
        builder.AddActorCluster<Shop>(
            "shop", nodes: 2, configure: node => node.WithEnvironment("ActorCluster__DataDirectory", $"data/{node.Resource.Name}"));
        await using var app = builder.Build();
        var nodes = builder.Resources.OfType<ProjectResource>().ToList();
        Assert.Equal(["shop-1", "shop-2"], nodes.Select(node => node.Name));
        for (var i = 0; i < nodes.Count; i++)
        {
            Allocate(nodes[i], "cluster", 5001 + i);
            Allocate(nodes[i], "http", 9000 + i);
        }

        var variables = await VariablesAsync(app, nodes[0]);
        Assert.Equal(
            ("127.0.0.1:5001", "2", "data/shop-1"),
            (variables["ActorCluster__Listen"], variables["ActorCluster__Expect"], variables["ActorCluster__DataDirectory"]));
        Assert.DoesNotContain("ActorCluster__Http", variables.Keys);
        // Without a health check, Aspire considers a node healthy as soon as its process runs.
        Assert.All(nodes, node => Assert.Single(node.Annotations.OfType<HealthCheckAnnotation>()));
    }

    [Fact]
    public async Task Application_nodes_get_the_seeds_and_no_storage()
    {
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
        builder.AddActorCluster("store", nodes: 1).WithApplicationNodes<Shop>("shop", configure: node => node.WithEnvironment("Mine", "yes"));
        Assert.Throws<InvalidOperationException>(() => builder.AddActorCluster<Shop>("embedded").WithApplicationNodes<Shop>("other"));
        await using var app = builder.Build();
        Allocate(builder.Resources.Single(node => node.Name == "store-1"), "cluster", 4050);
        var second = builder.Resources.Single(node => node.Name == "shop-2");
        Allocate(second, "http", 9000);

        var variables = await VariablesAsync(app, second);
        Assert.Equal(
            ["ActorCluster__Name=shop-2", "ActorCluster__Seeds=localhost:4050", "ActorCluster__Storage=false"],
            variables.Where(v => v.Key.StartsWith("ActorCluster__", StringComparison.Ordinal)).Select(v => $"{v.Key}={v.Value}")
                .Order(StringComparer.Ordinal));
        Assert.Equal("yes", variables["Mine"]);
        Assert.Single(second.Annotations.OfType<HealthCheckAnnotation>());
    }

    static void Allocate(IResource node, string endpoint, int port)
    {
        var annotation = node.Annotations.OfType<EndpointAnnotation>().Single(e => e.Name == endpoint);
        annotation.AllocatedEndpoint = new AllocatedEndpoint(
            annotation, "localhost", port, targetPortExpression: port.ToString(System.Globalization.CultureInfo.InvariantCulture));
    }

    static async Task<Dictionary<string, string>> VariablesAsync(DistributedApplication app, IResource resource)
    {
        var variables = await ExecutionConfigurationBuilder.Create(resource).WithEnvironmentVariablesConfig().BuildAsync(
            app.Services.GetRequiredService<DistributedApplicationExecutionContext>());
        Assert.Null(variables.Exception);
        return variables.EnvironmentVariables.ToDictionary(StringComparer.Ordinal);
    }

    sealed class Shop : IProjectMetadata
    {
        public string ProjectPath => Path.Combine(Build.RepositoryRoot, "examples", "Shop", "Shop.csproj");
    }
}
