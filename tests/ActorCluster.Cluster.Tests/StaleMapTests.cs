using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Tables.Typed;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cluster.Tests;

/// <summary>Tests requests that span all partitions from a client that has not yet learned of a split.</summary>
public sealed class StaleMapTests : IAsyncLifetime
{
    static readonly string[] Names = [.. Enumerable.Range(10, 16).Select(i => $"name {i}")];
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-backup-");
    readonly Stack<IAsyncDisposable> _running = [];

    sealed record Row(string Name);

    /// <summary>
    /// Sends an amount to the grain with the next name. With <c>holdsBack</c>, it rejects amounts above 1, so they stay in transit.
    /// </summary>
    sealed class RelayGrain : ReplicatedGrain<CounterState>
    {
        public RelayGrain(bool holdsBack)
        {
            On<Int64Value>(amount => Send(Kind, Names[(Names.IndexOf(Identity) + 1) % Names.Length], new CounterAdd { Amount = amount.Value }));
            On<CounterAdd>(add => { State.Value += holdsBack && add.Amount > 1 ? throw new GrainRefusedException("not here") : add.Amount; });
            OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
        }
    }

    BackupFolder Backup => new(_folder.FullName);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var one in _running) await one.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Scans_batches_and_transactions_find_all_items()
    {
        var (node, client) = await StartAsync();
        var table = client.Tables.Of("rows", new TableShape<Row>(row => row.Name));
        Row[] rows = [.. Names.Select(name => new Row(name))];
        await table.PutAllAsync(rows);

        await SplitAsync(node, 0);
        Assert.Equal(rows, await table.ScanAsync().OrderBy(row => row.Name, StringComparer.Ordinal).ToListAsync());
        await SplitAsync(node, 0);
        Assert.Equal(rows, await table.GetAllAsync([.. Names.Select(name => table[name])]));
        await SplitAsync(node, 1);
        await Names.Aggregate(new TableTransaction(), (all, name) => all.Delete(table[name])).CommitAsync();
        Assert.Empty(await table.ScanAsync().ToListAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_backup_brings_all_keys_from_or_into_a_cluster_that_was_split(bool isSourceSplit)
    {
        var (source, target) = (await StartAsync(), await StartAsync());
        await Task.WhenAll(Names.Select(name => source.Client.Kv.PutAsync(name, default)));
        await SplitAsync(isSourceSplit ? source.Node : target.Node, 0);

        await source.Client.Backups.TakeAsync(Backup);
        await target.Client.Backups.RestoreAsync(Backup);

        foreach (var name in Names) Assert.NotNull(await target.Client.Kv.GetAsync(name));
    }

    [Fact]
    public async Task Messages_in_flight_in_a_backup_arrive_once_although_both_clusters_were_split()
    {
        var (source, target) = (await StartAsync(holdsBack: true), await StartAsync());
        await SendAllAsync(source.Node, 1);
        await AllHaveAsync(source.Node, 1);
        await SplitAsync(source.Node, 0);
        await SplitAsync(target.Node, 0);
        await SendAllAsync(source.Node, 10);

        await (await ConnectAsync(source.Node)).Backups.TakeAsync(Backup);
        await (await ConnectAsync(target.Node)).Backups.RestoreAsync(Backup);
        await SendAllAsync(target.Node, 100);

        await AllHaveAsync(target.Node, 111);
    }

    static Task SendAllAsync(ClusterNode node, long amount) =>
        Task.WhenAll(Names.Select(name => node.Grains.CallAsync<Empty>("relay", name, new Int64Value { Value = amount })));

    static async Task AllHaveAsync(ClusterNode node, long sum)
    {
        using var patience = new CancellationTokenSource(Patience);
        using var again = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        foreach (var name in Names)
        {
            long has;
            do has = (await node.Grains.CallAsync<CounterValue>("relay", name, new CounterGet())).Value;
            while (has < sum && !patience.IsCancellationRequested && await again.WaitForNextTickAsync());
            Assert.Equal(sum, has);
        }
    }

    /// <summary>Splits a partition through a separate client, so that other clients do not learn of the split.</summary>
    async Task SplitAsync(ClusterNode node, uint partition)
    {
        var planned = await (await ConnectAsync(node)).Admin.ChangePartitionAsync(new ChangePartition { Partition = partition });
        await node.KnowsAsync(members =>
            members.Partitions is { } map && map.Version > planned.MapVersion && map.Partitions.All(p => p.CarriedBy == 0 && p.Holders.Count == 0));
    }

    async Task<(ClusterNode Node, ActorClusterClient Client)> StartAsync(bool holdsBack = false)
    {
        var cluster = await new ClusterBuilder().InMemory().Partitions(1).RequestTimeout(Patience)
            .Kinds(kinds => kinds.Add("relay", () => new RelayGrain(holdsBack))).StartAsync();
        _running.Push(cluster);
        return (cluster.Nodes[0], await ConnectAsync(cluster.Nodes[0]));
    }

    async Task<ActorClusterClient> ConnectAsync(ClusterNode node)
    {
        var client = await ActorClusterClient.ConnectAsync([node.System.Address], new() { RequestTimeout = Patience });
        _running.Push(client);
        return client;
    }
}
