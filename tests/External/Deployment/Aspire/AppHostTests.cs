using System.Collections.Concurrent;
using System.Net.Http.Json;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AppHost.Tests;

/// <summary>The AppHost of examples/Aspire, with Aspire's orchestrator and real processes.</summary>
public sealed class AppHostTests : IDisposable
{
    readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(4));

    /// <summary>Gets a folder with a nuget.config whose only feed has the tool of this build.</summary>
    static string ToolFolder =>
        Environment.GetEnvironmentVariable("TOOL_FOLDER") ?? throw new InvalidOperationException("TOOL_FOLDER is not set; run .ci/checks/aspire");

    CancellationToken Soon => _patience.Token;

    public void Dispose() => _patience.Dispose();

    [Fact]
    public async Task Nodes_of_a_project_form_a_cluster_and_who_waits_for_it_calls_its_grains()
    {
        await using var builder = await ExampleAsync();
        await using var app = await builder.BuildAsync(Soon);
        await app.StartAsync(Soon);

        await app.ResourceNotifications.WaitForResourceAsync("shop", KnownResourceStates.Running, Soon);
        foreach (var node in (string[])["shop-1", "shop-2", "shop-3"])
        {
            using var http = app.CreateHttpClient(node, "http");
            await http.GetStringAsync("/cluster/health", Soon);
        }

        using var web = await WritesAndReadsAsync(app, "web", "shop");
        (await web.PostAsync("/carts/alice/book", null, Soon)).EnsureSuccessStatusCode();
        using var cart = await web.PostAsync("/carts/alice/pen", null, Soon);
        Assert.Matches("book.*pen", await cart.Content.ReadAsStringAsync(Soon));
    }

    [Theory]
    [InlineData("run", "Development")]
    [InlineData("publish", null)]
    public async Task Only_a_node_on_this_machine_runs_in_Development(string operation, string? expected)
    {
        var builder = DistributedApplication.CreateBuilder(["--environment", "Development", "--operation", operation]);
        builder.AddActorCluster<NeverStarted>("embedded", nodes: 1);
        builder.AddActorCluster("store", nodes: 1).WithApplicationNodes<NeverStarted>("application", nodes: 1);

        var nodes = builder.Resources.OfType<ProjectResource>().ToList();
        Assert.Equal(2, nodes.Count);
        foreach (var node in nodes)
        {
            var context = new EnvironmentCallbackContext(builder.ExecutionContext, node);
            foreach (var variables in node.Annotations.OfType<EnvironmentCallbackAnnotation>()) await variables.Callback(context);
            Assert.Equal(expected, context.EnvironmentVariables.GetValueOrDefault("DOTNET_ENVIRONMENT"));
        }
    }

    [Fact]
    public async Task The_cluster_runs_once_its_application_nodes_have_attached()
    {
        await using var builder = await ExampleAsync("--ApplicationNodes=2");
        foreach (var node in builder.Resources.OfType<ExecutableResource>().Where(node => node.Name is "shop-1" or "shop-2" or "shop-3").ToList())
            builder.CreateResourceBuilder(node).WithWorkingDirectory(ToolFolder).WithEnvironment("NUGET_PACKAGES", Path.Combine(ToolFolder, "split"));
        await using var app = await builder.BuildAsync(Soon);
        await app.StartAsync(Soon);

        await app.ResourceNotifications.WaitForResourceAsync("shop", KnownResourceStates.Running, Soon);
        using var storage = app.CreateHttpClient("shop-3", "http");
        Assert.Contains("\"applicationNodes\":{\"count\":2,", await storage.GetStringAsync("/health", Soon), StringComparison.Ordinal);
        using var web = await WritesAndReadsAsync(app, "web", "shop");
        using var cart = await web.PostAsync("/carts/alice/book", null, Soon);
        Assert.Contains("book", await cart.EnsureSuccessStatusCode().Content.ReadAsStringAsync(Soon), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nodes_without_a_project_are_fetched_as_a_tool_and_form_a_cluster()
    {
        var folder = ToolFolder;
        await using var builder = await ExampleAsync();
        builder.Resources.Clear();
        var store = builder.AddActorCluster(
            "store",
            configure: node => node.WithWorkingDirectory(folder).WithEnvironment("NUGET_PACKAGES", Path.Combine(folder, "fetched")));
        builder.AddProject<Projects.Web>("caller").WithHttpEndpoint().WithReference(store, connectionName: "shop").WaitFor(store);
        await using var app = await builder.BuildAsync(Soon);
        var wasFetched = new ConcurrentQueue<bool>();
        builder.Eventing.Subscribe<BeforeResourceStartedEvent>(builder.Resources.Single(resource => resource.Name == "store-3"), (_, _) =>
        {
            wasFetched.Enqueue(Directory.Exists(Path.Combine(folder, "fetched", "actorcluster-node")));
            return Task.CompletedTask;
        });
        await app.StartAsync(Soon);

        using var web = await WritesAndReadsAsync(app, "caller", "store");
        Assert.True(Assert.Single(wasFetched), "nodes that fetch the tool side by side fail at times");
    }

    async Task<IDistributedApplicationTestingBuilder> ExampleAsync(params string[] arguments)
    {
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.AppHost>(arguments, Soon);
        builder.Services.AddLogging(logs => logs.AddSimpleConsole(console => console.SingleLine = true));
        return builder;
    }

    /// <summary>
    /// No request is retried, because <c>WaitFor</c> guarantees a ready cluster. Aspire's proxy holds a request until the program listens.
    /// </summary>
    async Task<HttpClient> WritesAndReadsAsync(DistributedApplication app, string program, string cluster)
    {
        await app.ResourceNotifications.WaitForResourceHealthyAsync(program, Soon);
        var web = app.CreateHttpClient(program, "http");
        Assert.Equal([$"{cluster}-1 is Up", $"{cluster}-2 is Up", $"{cluster}-3 is Up"], (await web.GetFromJsonAsync<string[]>("/", Soon))!);
        (await web.PutAsync("/notes/greeting?text=hello", null, Soon)).EnsureSuccessStatusCode();
        Assert.Equal("hello", await web.GetStringAsync("/notes/greeting", Soon));
        return web;
    }

    sealed class NeverStarted : IProjectMetadata
    {
        public string ProjectPath => Path.Combine(Projects.AppHost.ProjectPath, "AppHost.csproj");

        public LaunchSettings LaunchSettings { get; } = new();
    }
}
