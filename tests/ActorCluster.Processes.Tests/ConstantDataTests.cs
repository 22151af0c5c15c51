using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Soak;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Runs three small nodes for a long time with constant live data. Whatever they keep beyond it must level off.</summary>
public sealed class ConstantDataTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>Idempotency keys last 10 minutes and sessions 15, so a run needs at least 40.</summary>
    const string Minutes = "SOAK_MINUTES";
    const long MiB = 1024 * 1024;
    const int MinutesBetweenRestarts = 4;

    readonly DirectoryInfo _backup = Directory.CreateTempSubdirectory("actorcluster-soak-");

    public void Dispose() => _backup.Delete(recursive: true);

    [LongFact(Minutes)]
    public async Task Memory_disk_and_partitions_level_off_and_no_call_fails()
    {
        var minutes = Sweep.Setting(Minutes, 0);
        string[] options =
        [
            "--grains-on", "disk", "--split-megabytes", "4", "--max-log-megabytes", "512", "--grain-idle", "1m", "--grace-period", "10m",
            "--backup-to", _backup.FullName, "--backup-retention", "5m", "--bill-retention", "00:02:00", "--Logging:LogLevel:Default=Warning",
        ];

        // The replies of the keyed calls alone would fill these nodes in half an hour.
        using var cluster = await new ProcessClusterBuilder(Partitions: 2, options)
        {
            SnapshotEntries = 10_000,
            HeapBytes = 384 * MiB,
            Program = typeof(TabGrain).Assembly.Location,
        }.StartAsync();
        await using var client = await cluster.ConnectAsync(timeoutSeconds: 30);
        var load = new TabLoad(client);
        List<Sample> samples = [];
        using var stop = new CancellationTokenSource();
        var running = load.RunAsync(stop.Token);
        try
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMinutes(1));
            while (samples.Count < minutes && await timer.WaitForNextTickAsync())
            {
                samples.Add(await SampleAsync(cluster, client));
                output.WriteLine($"minute {samples.Count}: {samples[^1]}");
                if (samples.Count % MinutesBetweenRestarts == 0) await RestartAsync(cluster, samples.Count / MinutesBetweenRestarts);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await running;
            output.WriteLine($"{load.Failures.Count} of {load.Calls} calls failed\n{string.Join('\n', load.Failures.Take(20))}\n{cluster.Logs()}");
        }

        Assert.Empty(load.Failures);
        await cluster.EventuallyAsync(load.ProblemAsync);
        await BackupClient.VerifyAsync(new BackupFolder(_backup.FullName));
        Assert.Contains(samples, sample => sample.RowFiles > 0);
        Assert.Multiple(
            () => AssertLevel(samples, sample => sample.Partitions, slack: 1),
            () => AssertLevel(samples, sample => sample.StateMiB, slack: 1),
            () => AssertLevel(samples, sample => sample.HeapMiB, slack: 8),
            () => AssertLevel(samples, sample => sample.FilesMiB, slack: 8),
            () => AssertLevel(samples, sample => sample.BackupMiB, slack: 8),
            () => AssertLevel(samples, sample => sample.LogMiB, slack: 64));
    }

    /// <summary>Compares the peak of the last third with that of the middle one. Steady growth would make it half as large again.</summary>
    static void AssertLevel(List<Sample> samples, Func<Sample, long> figure, long slack)
    {
        var third = samples.Count / 3;
        Assert.InRange(samples[^third..].Max(figure), 0, (samples[third..^third].Max(figure) * 11 / 10) + slack);
    }

    /// <summary>Stops and kills the second and third node in turn. The first keeps running, so that a restart cannot hide a leak.</summary>
    static async Task RestartAsync(ProcessCluster cluster, int number)
    {
        var node = cluster.Nodes[1 + (number % 2)];
        if (number % 3 == 0) cluster.Kill(node);
        else Assert.Equal(0, await cluster.StopAsync(node));
        await cluster.RestartAsync(node);
    }

    async Task<Sample> SampleAsync(ProcessCluster cluster, ActorClusterClient client)
    {
        var partitions = (await client.Admin.PartitionsAsync()).Partitions_;
        var data = cluster.Nodes[0].Settings.DataDirectory;
        var (rows, snapshots) = (FilesOf(Path.Combine(data, "rows")), FilesOf(Path.Combine(data, "snapshots")));
        return new(
            partitions.Count,
            partitions.Sum(partition => (long)partition.Bytes) / MiB,
            await Heaps.LargestAsync(client) / MiB,
            MiBOf([.. rows, .. snapshots]),
            MiBOf(FilesOf(Path.Combine(data, "log"))),
            MiBOf(FilesOf(_backup.FullName)),
            rows.Count(file => file.Extension == ".sst"));

        static long MiBOf(FileInfo[] files) => files.Sum(file => file.Length) / MiB;
    }

    /// <summary>Lists the files of a directory in which the node deletes others meanwhile. <c>Exists</c> caches a file's length.</summary>
    static FileInfo[] FilesOf(string directory) => Directory.Exists(directory)
        ? [.. new DirectoryInfo(directory).EnumerateFiles("*", new EnumerationOptions { RecurseSubdirectories = true }).Where(file => file.Exists)]
        : [];

    sealed record Sample(int Partitions, long StateMiB, long HeapMiB, long FilesMiB, long LogMiB, long BackupMiB, int RowFiles);
}
