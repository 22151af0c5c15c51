using System.Net;
using System.Net.Sockets;
using ActorCluster.Raft.Storage;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;
using TallyApp;

namespace ActorCluster.Hosting.Tests;

public sealed class TestNodeTests
{
    [Fact]
    public async Task Parallel_hosts_are_ready_when_they_start_and_share_no_state() =>
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(async () =>
        {
            await using var app = TestApplications.Create();
            var partitions = app.Node().Partitions().Partitions_;
            Assert.NotEmpty(partitions);
            Assert.DoesNotContain(partitions, partition => partition.Leader == 0);

            Assert.Equal(1, await app.Tally("a").Add());
            Assert.Equal("1", await app.CreateClient().GetStringAsync("/tallies/a"));
        })));

    [Fact]
    public async Task A_node_starts_and_stops_without_waiting_for_its_clock()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddKeyedSingleton<TimeProvider>("ActorCluster", new FakeTimeProvider(TimeProvider.System.GetUtcNow()));
        builder.Services.UseTestNode().AddActorCluster(_ => { });
        using var host = builder.Build();

        await host.StartAsync().WaitAsync(TimeSpan.FromSeconds(30), TimeProvider.System);
        Assert.DoesNotContain(host.Services.GetRequiredService<ClusterNode>().Partitions().Partitions_, partition => partition.Leader == 0);
        await host.StopAsync().WaitAsync(TimeSpan.FromSeconds(30), TimeProvider.System);
    }

    [Fact]
    public async Task Grains_get_the_services_that_the_test_replaces()
    {
        var recorder = new Recorder();
        await using var app = TestApplications.Create(
            configure: web => web.ConfigureTestServices(services => services.AddSingleton<Breakpoints>(recorder)));

        await app.Tally("a").Add();

        Assert.Equal(["activate", "add"], recorder.Methods);
    }

    [Fact]
    public async Task State_survives_restarts_while_another_test_node_takes_the_port()
    {
        var disk = new InMemoryFileSystem();
        await using (var first = TestApplications.Create(disk)) await first.Tally("a").Add();
        await using (var second = TestApplications.Create(disk)) await second.Tally("a").Add();
        await using var other = TestApplications.Create();
        Assert.Equal(0, await other.Tally("a").Show());

        await using var third = TestApplications.Create(disk);

        Assert.Equal(3, await third.Tally("a").Add());
        Assert.Equal(0, await other.Tally("a").Show());
    }

    [Fact]
    public async Task Each_of_two_concurrent_stops_returns_only_after_the_node_has_released_its_disk()
    {
        var disk = new InMemoryFileSystem();
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.UseTestNode(disk).AddActorCluster(_ => { });
        using var host = builder.Build();
        await host.StartAsync();
        var lockFile = Path.Combine("test-node", "lock");
        Assert.Throws<FileLockedException>(() => disk.Lock(lockFile));

        await Task.WhenAny(host.StopAsync(), host.StopAsync());

        disk.Lock(lockFile).Dispose();
    }

    [Fact]
    public async Task The_ports_and_folders_of_a_production_configuration_stay_untouched()
    {
        var folder = Path.Combine(Path.GetTempPath(), $"actorcluster-untouched-{Guid.NewGuid()}");
        var address = Ports.TakeAddress();
        using var otherProgram = new TcpListener(IPEndPoint.Parse(address));
        otherProgram.Start();
        await using var app = TestApplications.Create(configure: web =>
        {
            web.UseEnvironment(Environments.Production).UseSetting("ActorCluster:Expect", "3");
            foreach (var name in new[] { "Listen", "Advertise", "Seeds", "Http", "LegacyKeyValueApi" })
                web.UseSetting($"ActorCluster:{name}", address);
            foreach (var name in new[] { "DataDirectory", "BackupTo" }) web.UseSetting($"ActorCluster:{name}", Path.Combine(folder, name));
        });

        Assert.Equal(1, await app.Tally("a").Add());

        Assert.False(otherProgram.Pending());
        Assert.False(Directory.Exists(folder));
    }

    sealed class Recorder : Breakpoints
    {
        public List<string> Methods { get; } = [];

        public override Task PassAsync(string method, string identity)
        {
            Methods.Add(method);
            return Task.CompletedTask;
        }
    }
}
