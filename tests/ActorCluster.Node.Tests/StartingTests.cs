using System.Net;
using System.Text.Json;
using ActorCluster.Hosting;
using ActorCluster.Raft.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActorCluster.Node.Tests;

/// <summary>
/// Replaying a large log takes minutes. Meanwhile the node must report that it is alive, but not that it is ready.
/// </summary>
public class StartingTests
{
    static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task During_log_replay_the_node_is_live_but_not_ready_and_reports_progress()
    {
        var options = ClusterBuilder.LoneOptions("data");
        var files = new HeldBackFiles();
        await RunOnceAsync(options, files);

        var log = new LogLines();
        files.HoldBack();
        await using var node = new ClusterNode(options, new ClusterNodeSetup { Files = files, Loggers = log });
        await using var services = new ServiceCollection().AddSingleton(node).BuildServiceProvider();
        var given = Options.Create(options);
        await using var service = new HttpService(node, new NodeApi(services, given, log), given, services, log);
        await service.StartingAsync(CancellationToken.None);
        using var http = new HttpClient { BaseAddress = service.Address };
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/health/live")).StatusCode);

        var started = Task.Run(node.StartAsync);
        await files.Reached.WaitAsync(Soon);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/health/live")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/metrics")).StatusCode);
        foreach (var path in new[] { "/health", "/health/ready", "/health/cluster" })
        {
            var health = await JsonAsync(await http.GetAsync(path));
            Assert.Equal("Unhealthy", health.GetProperty("status").GetString());
            Assert.Matches("^n1 is starting: it has read [0-9]+ of 64 MiB of its log$", health.GetProperty("reasons")[0].GetString());
        }

        var put = await http.PutAsync("/v1/kv/a", new StringContent("b"));
        foreach (var answer in new[] { put, await http.GetAsync("/v1/kv/a"), await http.GetAsync("/v1/members") })
        {
            var refused = await JsonAsync(answer);
            Assert.True(refused.GetProperty("retrySafe").GetBoolean());
            Assert.Contains("of its log", refused.GetProperty("message").GetString(), StringComparison.Ordinal);
        }

        files.Release();
        await started.WaitAsync(Soon);
        await node.Joined.WaitAsync(Soon);
        Assert.Equal("", node.Starting);
        Assert.Equal(HttpStatusCode.OK, (await http.PutAsync("/v1/kv/a", new StringContent("b"))).StatusCode);
    }

    [Fact]
    public async Task A_node_can_be_stopped_during_log_replay_and_releases_its_directory()
    {
        var files = new HeldBackFiles();
        var options = ClusterBuilder.LoneOptions("data");
        await RunOnceAsync(options, files);

        files.HoldBack();
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddActorCluster(options.CopyTo);
        builder.Services.AddSingleton(_ => new ClusterNode(options, new ClusterNodeSetup { Files = files }));
        using var host = builder.Build();
        var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        var running = host.RunAsync();
        await files.Reached.WaitAsync(Soon);
        lifetime.StopApplication();
        files.Release();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running.WaitAsync(Soon));

        await using var after = new ClusterNode(options, new ClusterNodeSetup { Files = files });
        await after.StartAsync();
        await after.Joined.WaitAsync(Soon);
    }

    /// <summary>Writes a log for the next start to replay.</summary>
    static async Task RunOnceAsync(ActorClusterOptions options, IFileSystem files)
    {
        await using var node = new ClusterNode(options, new ClusterNodeSetup { Files = files });
        await node.StartAsync();
        await node.Joined.WaitAsync(Soon);
    }

    static async Task<JsonElement> JsonAsync(HttpResponseMessage answer)
    {
        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        return JsonDocument.Parse(await answer.Content.ReadAsStringAsync()).RootElement;
    }

    /// <summary>In-memory files whose segment reads can be blocked.</summary>
    sealed class HeldBackFiles() : FileSystemDecorator(new InMemoryFileSystem())
    {
        readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        readonly ManualResetEventSlim _free = new(true);

        public Task Reached => _reached.Task;

        public void HoldBack() => _free.Reset();

        public void Release() => _free.Set();

        public override IStorageFile Open(string path, FileOpening mode) =>
            new File(this, Files.Open(path, mode), path.Contains("log", StringComparison.Ordinal));

        sealed class File(HeldBackFiles all, IStorageFile file, bool isLog) : StorageFileDecorator(file)
        {
            public override int Read(long offset, Span<byte> buffer)
            {
                if (isLog && !all._free.IsSet)
                {
                    all._reached.TrySetResult();
                    Assert.True(all._free.Wait(Soon));
                }

                return base.Read(offset, buffer);
            }
        }
    }
}
