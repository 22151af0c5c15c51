using System.Reflection;
using System.Reflection.Emit;
using ActorCluster.Client;
using ActorCluster.Deployments;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Cluster.Tests.Hosting;

/// <summary>An application whose entry point is run by a design-time tool.</summary>
[Collection(nameof(DesignTimeTests))]
[CollectionDefinition(nameof(DesignTimeTests), DisableParallelization = true)] // The tests replace the entry assembly of the process.
public sealed class DesignTimeTests : IDisposable
{
    const string OpenApiTool = "GetDocument.Insider";

    readonly Assembly? _entry = Assembly.GetEntryAssembly();
    readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("actorcluster-design-time-");

    /// <summary>The name is cached, and later tests must not get the tool's.</summary>
    public DesignTimeTests() => _ = EntryAssembly.Name;

    public void Dispose()
    {
        Assembly.SetEntryAssembly(_entry);
        _root.Delete(recursive: true);
    }

    [Theory]
    [InlineData("Production")]
    [InlineData("Development")]
    public async Task The_OpenAPI_tool_starts_the_host_without_a_node(string environment)
    {
        var builder = RunBy(OpenApiTool, environment);
        builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddGrpc();
        await using var app = builder.Build();
        app.MapGroup("/cluster").MapActorCluster();
        app.MapActorClusterGrpc();

        await app.StartAsync();

        Assert.NotEmpty(app.Services.GetRequiredService<ClusterNode>().Starting);
        Assert.Empty(_root.EnumerateFileSystemInfos());
        await app.StopAsync();
    }

    [Fact]
    public async Task A_call_names_the_tool_as_the_reason_for_its_failure()
    {
        var builder = RunBy(OpenApiTool, Environments.Production);
        builder.Services.AddActorCluster(node => node.RequestTimeout = TimeSpan.FromMilliseconds(1));
        await using var app = builder.Build();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => app.Services.GetRequiredService<IGrainCaller>().RunTransactionAsync(() => Task.FromResult(1)));

        Assert.Contains("design-time tool", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(OpenApiTool)]
    [InlineData("ef")]
    [InlineData("dotnet-swagger")]
    [InlineData("NSwag.AspNetCore.Launcher")]
    public async Task A_client_needs_no_connection_string(string tool)
    {
        var builder = RunBy(tool, Environments.Production);
        builder.Services.AddActorClusterClient(connectionString: null);
        await using var app = builder.Build();

        await app.StartAsync();

        var caller = app.Services.GetRequiredService<IGrainCaller>();
        await Assert.ThrowsAnyAsync<ArgumentException>(() => caller.RunTransactionAsync(() => Task.FromResult(1)));
        await app.StopAsync();
    }

    WebApplicationBuilder RunBy(string tool, string environment)
    {
        var assembly = new PersistedAssemblyBuilder(new AssemblyName(tool), typeof(object).Assembly);
        assembly.DefineDynamicModule(tool);
        using var image = new MemoryStream();
        assembly.Save(image);
        Assembly.SetEntryAssembly(Assembly.Load(image.ToArray()));

        var builder = WebApplication.CreateBuilder(new WebApplicationOptions
        {
            ApplicationName = typeof(DesignTimeTests).Assembly.GetName().Name,
            EnvironmentName = environment,
            ContentRootPath = _root.FullName,
        });
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        return builder;
    }
}
