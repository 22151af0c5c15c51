using System.Net;
using ActorCluster.Raft.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Cluster.Tests.Hosting;

/// <summary>A web application whose node takes long to open its data directory.</summary>
public sealed class SlowStartTests : IDisposable
{
    readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("actorcluster-slow-start-");

    public void Dispose() => _data.Delete(recursive: true);

    [Theory]
    [InlineData("urls")]
    [InlineData("kestrel")]
    public async Task The_application_is_alive_but_not_ready_until_its_node_has_started(string configuredBy)
    {
        var (cluster, web, disk) = (Ports.TakeAddress(), Ports.TakeAddress(), new HangingDisk(OsFileSystem.Instance));
        var builder = WebApplication.CreateBuilder();
        if (configuredBy == "urls") builder.Configuration["urls"] = $"http://{web}";
        else builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPEndPoint.Parse(web)));
        builder.Services.AddSingleton<IFileSystem>(disk).AddActorCluster(node =>
        {
            (node.Name, node.Listen, node.Seeds, node.Expect) = ("n1", cluster, [cluster], 1);
            (node.Partitions, node.DataDirectory) = (1, _data.FullName);
        });
        builder.Services.AddAuthorization().AddHostedService<NeedsStartedNode>();
        await using var app = new TestApplication(builder, builder.Build);
        ((WebApplication)app.Host).MapGroup("/cluster").MapActorCluster().RequireAuthorization(policy => policy.RequireAssertion(_ => true));
        ((WebApplication)app.Host).MapGet("/hello", () => "hello");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://{web}") };

        disk.Hang();
        var start = app.StartAsync();
        try
        {
            Assert.Equal(HttpStatusCode.OK, await StatusOnceListeningAsync(http, "/cluster/health/live"));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusOnceListeningAsync(http, "/cluster/health"));
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusOnceListeningAsync(http, "/hello"));
            Assert.False(start.IsCompleted);
        }
        finally
        {
            disk.Release();
            await start;
        }

        Assert.Equal("hello", await http.GetStringAsync("/hello"));
        Assert.Contains("\"Up\"", await http.GetStringAsync("/cluster/health/live"), StringComparison.Ordinal);
    }

    static async Task<HttpStatusCode> StatusOnceListeningAsync(HttpClient http, string path)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (true)
        {
            try
            {
                using var response = await http.GetAsync(path);
                return response.StatusCode;
            }
            catch (HttpRequestException) when (!timeout.IsCancellationRequested)
            {
                await poll.WaitForNextTickAsync();
            }
        }
    }

    /// <summary>Services that are registered after the node rely on it having started.</summary>
    sealed class NeedsStartedNode(ClusterNode node) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            Assert.Empty(node.Starting);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
