using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Admin;
using ActorCluster.Testing.Transactions;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Runs grain transactions on real processes. The regular suite runs the same load on simulated clusters.</summary>
[Collection(nameof(TestNetwork))]
public sealed class GrainTransactionTests(ITestOutputHelper output) : IDisposable
{
    const string Seconds = "GRAIN_TRANSACTION_SECONDS";
    const int Nodes = 4;
    const int Partitions = 4;

    static readonly TimeSpan FaultLasts = TimeSpan.FromSeconds(2);
    static readonly string Host = typeof(PurseGrain).Assembly.Location;

    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-purses-").FullName;
    readonly PurseLoad _load = new(purses: 24, Random.Shared.Next);

    [LongFact(Seconds)]
    public async Task Transactions_are_serializable_and_backups_are_whole_while_nodes_fail_and_partitions_change()
    {
        var backups = await RunAsync(TimeSpan.FromSeconds(Sweep.Setting(Seconds, 0)));
        output.WriteLine($"{backups.Count} backups; {string.Join(", ", _load.Seen.OrderBy(seen => seen.Key, StringComparer.Ordinal))}");
        Assert.NotEmpty(backups);
        Assert.Superset(new HashSet<string> { "method: Ok", "block: Ok", "audit: Ok", "read-only: Ok" }, _load.Seen.Keys.ToHashSet());
        foreach (var backup in backups.TakeLast(3))
        {
            using var target = await new ProcessClusterBuilder(Partitions: 3) { Nodes = 1, Program = Host }.StartAsync();
            await using var client = await target.ConnectAsync(timeoutSeconds: 20);
            await client.Backups.RestoreAsync(backup);
            Assert.NotEqual(0, await client.ListGrains("purse").CountAsync());
            await _load.AuditAsync(client);
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    async Task<List<BackupFolder>> RunAsync(TimeSpan duration)
    {
        using var network = TestNetwork.TryCreate(Nodes);
        if (network is null) output.WriteLine($"Network partitions are omitted: {TestNetwork.WhyNot}");
        using var cluster = await new ProcessClusterBuilder(Partitions) { Nodes = Nodes, Network = network, Program = Host }.StartAsync();
        await using var client = await cluster.ConnectAsync(timeoutSeconds: 20);
        using var stop = new CancellationTokenSource(duration);
        var changes = new PartitionChanges(client, mostPartitions: 3 * Partitions, 1);
        var (faults, backups) = (new Faults(cluster.Nodes, network), new List<BackupFolder>());
        await Task.WhenAll(
        [
            .. Enumerable.Range(0, 8).Select(_ => RepeatAsync(TimeSpan.Zero, () => _load.BankStepAsync(client))),
            .. Enumerable.Range(0, 4).Select(caller => RepeatAsync(TimeSpan.FromMilliseconds(20), () => _load.ListStepAsync(client, caller))),
            changes.GoOnAsync(TimeSpan.FromSeconds(1), stop.Token),
            faults.GoOnAsync(FaultLasts, output.WriteLine, stop.Token),
            RepeatAsync(FaultLasts, BackUpAsync),
        ]);
        await cluster.RestoreAsync();
        await _load.AuditAsync(client);
        await _load.CheckListsAsync(client);
        output.WriteLine(string.Join(", ", changes.Decided));
        Assert.Contains(ChangePartition.ChangeOneofCase.SplitAt, changes.Decided.Keys);
        Assert.Contains(ChangePartition.ChangeOneofCase.MergeNext, changes.Decided.Keys);
        return backups;

        async Task RepeatAsync(TimeSpan pause, Func<Task> step)
        {
            while (!stop.IsCancellationRequested)
            {
                await Task.Delay(pause);
                await step();
            }
        }

        async Task BackUpAsync()
        {
            var backup = new BackupFolder(Path.Combine(_folder, Path.GetRandomFileName()));
            var error = await Record.ExceptionAsync(() => client.Backups.TakeAsync(backup));
            Assert.True(error is null or BackupException or ClusterRequestException, error?.ToString());
            if (error is null) backups.Add(backup);
        }
    }
}
