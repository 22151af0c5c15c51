using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorCluster.Hosting;
using ActorCluster.Node.Startup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace ActorCluster.Node.Tests;

/// <summary>Tests what a node shares with its application: the exit code, the clock and the metrics pipeline.</summary>
public sealed class HostApplicationTests
{
    [Fact]
    public async Task A_failed_node_sets_the_exit_code_of_its_application()
    {
        var disk = new FailingDisk();
        var directory = Directory.CreateTempSubdirectory("actorcluster-exit-code");
        try
        {
            using var host = Build(services => services.AddSingleton<IFileSystem>(disk), directory.FullName);
            await host.StartAsync();
            await WriteAsync(host);
            disk.IsBroken = true;
            _ = WriteAsync(host);
            await host.WaitForShutdownAsync(Soon);
            Assert.Equal(ExitCode.StorageFailed, Environment.ExitCode);
        }
        finally
        {
            Environment.ExitCode = 0;
            directory.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_serves_although_the_clock_of_its_application_is_frozen(bool isFakeTimeProvider)
    {
        TimeProvider frozen = isFakeTimeProvider ? new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromTicks(1) } : new ManualTime();
        using var host = Build(services => services.AddSingleton(frozen));
        Assert.Same(TimeProvider.System, NodeApi.TimeOf(host.Services));
        await host.StartAsync();
        await WriteAsync(host);
        await host.StopAsync();
        Assert.Same(frozen, host.Services.GetRequiredService<TimeProvider>());
    }

    [Fact]
    public void A_node_uses_a_clock_that_runs_or_that_is_registered_for_it()
    {
        using var running = Build(services => services.AddSingleton<TimeProvider, JumpingTime>());
        Assert.IsType<JumpingTime>(NodeApi.TimeOf(running.Services));
        using var keyed = Build(services => services.AddKeyedSingleton<TimeProvider, ManualTime>("ActorCluster"));
        Assert.IsType<ManualTime>(NodeApi.TimeOf(keyed.Services));
    }

    [Fact]
    public async Task Every_histogram_of_seconds_advises_buckets_that_resolve_milliseconds()
    {
        var instruments = new ConcurrentQueue<Instrument>();
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => instruments.Enqueue(instrument) };
        listener.Start();
        using var host = Build(_ => { });
        await host.StartAsync();
        await WriteAsync(host);
        await host.StopAsync();

        var durations = instruments.OfType<Histogram<double>>()
            .Where(histogram => histogram.Unit == "s" && histogram.Name.StartsWith("actorcluster.", StringComparison.Ordinal))
            .ToList();
        Assert.NotEmpty(durations);
        Assert.All(durations, histogram => Assert.Contains(0.001, histogram.Advice?.HistogramBucketBoundaries ?? []));
    }

    static IHost Build(Action<IServiceCollection> configure, string data = ActorClusterOptions.InMemory)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        var options = ClusterBuilder.LoneOptions(data);
        options.RequestTimeout = TimeSpan.FromMinutes(1);
        configure(builder.Services.AddActorCluster(options.CopyTo));
        return builder.Build();
    }

    static async Task WriteAsync(IHost host)
    {
        var node = host.Services.GetRequiredService<ClusterNode>();
        await node.Joined.WaitAsync(Soon);
        await node.Grains.CallAsync<CounterValue>("counter", "a", new CounterAdd { Amount = 1 });
    }

    sealed class FailingDisk() : FileSystemDecorator(OsFileSystem.Instance)
    {
        public volatile bool IsBroken;

        public override IStorageFile Open(string path, FileOpening mode) => new FailingFile(this, Files.Open(path, mode));
    }

    sealed class FailingFile(FailingDisk disk, IStorageFile file) : StorageFileDecorator(file)
    {
        public override void Sync()
        {
            if (disk.IsBroken) throw new IOException("Input/output error");
        }
    }
}
