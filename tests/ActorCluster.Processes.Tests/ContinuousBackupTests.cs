using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Admin;
using ActorCluster.Testing.Backups;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Loses a whole cluster of real processes. The regular suite runs the same load on simulated clusters.</summary>
public sealed class ContinuousBackupTests(ITestOutputHelper output) : IDisposable
{
    const string Points = "BACKUP_POINTS";

    static readonly string Host = typeof(TellerGrain).Assembly.Location;

    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-bank-").FullName;
    readonly TellerLoad _load = new(accounts: 12, TimeProvider.System, Random.Shared.Next);

    /// <summary>Gets the link through which the nodes reach the archive. Without its target, the location is unreachable.</summary>
    string Mount => Path.Combine(_folder, "mount");

    string Volume => Path.Combine(_folder, "volume");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [LongFact(Points)]
    public async Task A_bank_is_restored_to_many_points_after_every_disk_was_deleted()
    {
        var count = Sweep.Setting(Points, 0);
        Directory.CreateSymbolicLink(Mount, Directory.CreateDirectory(Volume).FullName);
        await RunBankAsync();

        await ActorCtlProcess.SucceedAsync("backup", "verify", Volume);
        var times = await BackupContents.TimesAsync(new BackupFolder(Volume));
        output.WriteLine($"{_load.Acknowledged} transfers, {times.Count} points");
        Assert.True(times.Count >= count);
        var kinds = new HashSet<string>(StringComparer.Ordinal);
        foreach (var timeMs in Enumerable.Range(1, count).Select(i => times[(i * times.Count / count) - 1]))
        {
            using var target = await new ProcessClusterBuilder(Partitions: 2) { Nodes = 1, Program = Host }.StartAsync();
            await ActorCtlProcess.SucceedAsync("--node", target.Addresses.First(), "backup", "restore", Volume, "--at", BackupPoint.Format(timeMs));
            await using var client = await target.ConnectAsync(timeoutSeconds: 30);
            await _load.CheckRestoredAsync(client, timeMs);
            kinds.UnionWith((await BackupContents.OfAsync(new BackupFolder(Volume), timeMs)).Select(line => line.Split(' ')[0]));
        }

        Assert.Superset(new HashSet<string> { "message", "lock" }, kinds);
    }

    async Task RunBankAsync()
    {
        using var cluster = await new ProcessClusterBuilder(3, "--backup-to", Mount, "--backup-interval", "300ms") { Program = Host }.StartAsync();
        await using var client = await cluster.ConnectAsync(timeoutSeconds: 30);
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        var callers = Task.WhenAll(Enumerable.Range(0, 6).Select(async _ =>
        {
            while (!stop.IsCancellationRequested) await _load.StepAsync(client);
        }));
        foreach (var (partition, node) in cluster.Nodes.Index())
        {
            await ChangeAsync(client, new ChangePartition { Partition = (uint)partition, SplitAt = 0 }, partitions: 4);
            cluster.Kill(node);
            await BackedUpAsync(client);
            await cluster.RestartAsync(node);
            await ChangeAsync(client, new ChangePartition { Partition = (uint)partition, MergeNext = true }, partitions: 3);
            if (partition == 1) await InterruptTargetAsync(client);
            await BackedUpAsync(client);
        }

        await stop.CancelAsync();
        await callers;
    }

    async Task InterruptTargetAsync(ActorClusterClient client)
    {
        Directory.Move(Volume, Volume + ".away");
        await UntilAsync(() => client.Admin.MembersAsync(), members => members.Backup is { Error.Length: > 0, AgeMs: > 3_000 });
        await TransfersAsync();
        Directory.Move(Volume + ".away", Volume);
    }

    async Task ChangeAsync(ActorClusterClient client, ChangePartition change, int partitions)
    {
        await UntilAsync(() => Record.ExceptionAsync(() => client.Admin.ChangePartitionAsync(change)), error => error is null);
        await UntilAsync(() => client.Admin.PartitionsAsync(), map => map.Partitions_.Count == partitions);
        await BackedUpAsync(client);
    }

    /// <summary>Waits until two more batches of transfers are in the archive.</summary>
    async Task BackedUpAsync(ActorClusterClient client)
    {
        for (var batch = 0; batch < 2; batch++)
        {
            await TransfersAsync();
            var nowMs = (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            await UntilAsync(async () => (await client.Admin.MembersAsync()).Backup, status => status.RestorableMs > nowMs);
        }
    }

    Task TransfersAsync()
    {
        var before = _load.Acknowledged;
        return UntilAsync(() => _load.Acknowledged > before + 20);
    }
}
