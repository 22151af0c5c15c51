using System.Globalization;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Values;

namespace ActorCluster.Cluster.Tests;

/// <summary>Takes backups of a cluster under writes and restores them into a cluster of a different size.</summary>
public sealed class BackupTests : IDisposable
{
    static readonly TableDefinition TwinTable =
        new() { Id = 3, Version = 1, Key = new TableKey { Partition = { new KeyAttribute { Name = "name" } } } };

    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-backup-").FullName;

    [Fact]
    public async Task A_backup_taken_during_writes_is_causally_consistent()
    {
        await using (var cluster = await StartAsync(nodes: 2, partitions: 4))
        {
            await using var client = await ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address]);
            await client.Grains.CallAsync<CounterValue>("counter", "visits", new CounterAdd { Amount = 7 });
            using var stop = new CancellationTokenSource();
            var writers = Enumerable.Range(0, 4).Select(w => WriteAsync(client, w, stop.Token))
                .Append(WriteTwinsAsync(cluster.Nodes[0].Tables, stop.Token)).ToArray();
            for (var i = 0; i < 5; i++) await client.Backups.TakeAsync(new BackupFolder(Path.Combine(_folder, Name(i))));
            await stop.CancelAsync();
            await Task.WhenAll(writers);
        }

        await using var other = await StartAsync(nodes: 1, partitions: 7);
        await using var restored = await ActorClusterClient.ConnectAsync([other.Nodes[0].System.Address]);
        for (var i = 0; i < 5; i++)
        {
            var manifest = await restored.Backups.RestoreAsync(new BackupFolder(Path.Combine(_folder, Name(i))));
            Assert.Equal(4, manifest.Parts.Count);
            for (var w = 0; w < 4; w++)
            {
                // Each writer increments its keys in order, so an earlier key is never behind a later one.
                var chain = await Task.WhenAll(Enumerable.Range(0, 8).Select(k => ReadAsync(restored, w, k)));
                Assert.True(chain.Zip(chain.Skip(1)).All(p => p.First >= p.Second) && chain[0] - chain[^1] <= 1, string.Join(' ', chain));
            }

            var twins = await other.Nodes[0].Tables.Transactions.ReadAsync([.. Twins(0).Select(t => new TransactionRead(TwinTable, t, []))], default);
            Assert.Equal(
                twins[0].Found ? Item.Parser.ParseFrom(twins[0].Item).Find("round") : null,
                twins[1].Found ? Item.Parser.ParseFrom(twins[1].Item).Find("round") : null);
        }

        Assert.Equal(7, (await restored.Grains.CallAsync<CounterValue>("counter", "visits", new CounterGet())).Value);
    }

    [Fact]
    public async Task A_modified_backup_is_rejected_before_anything_is_written()
    {
        await using var cluster = await StartAsync(nodes: 1, partitions: 2);
        await using var client = await ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address]);
        await client.Kv.PutAsync("a", "1"u8.ToArray());
        var place = new BackupFolder(Path.Combine(_folder, "changed"));
        var part = (await client.Backups.TakeAsync(place)).Parts[1];
        Assert.Equal(2, (await BackupClient.VerifyAsync(place)).Parts.Count);
        Assert.Contains(
            "already", (await Assert.ThrowsAsync<BackupException>(() => client.Backups.TakeAsync(place))).Message, StringComparison.Ordinal);

        File.Copy(Path.Combine(_folder, "changed", "partition-00000.gz"), Path.Combine(_folder, "changed", part.File), overwrite: true);
        Assert.Contains(
            part.File, (await Assert.ThrowsAsync<BackupException>(() => client.Backups.RestoreAsync(place))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_partition_that_waits_minutes_for_a_slow_destination_is_still_copied()
    {
        var time = new JumpingTime();
        await using var cluster = await new ClusterBuilder().InMemory().Partitions(1).Clock(time).StartAsync();
        await using var client = await ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address], new() { Time = time });
        var place = new SlowFolder(new BackupFolder(_folder), async () =>
        {
            for (var passed = 0; passed < 200; passed += 2)
            {
                time.Jump(TimeSpan.FromSeconds(2));
                await client.Kv.GetAsync("behind what the client's timers have sent");
            }
        });

        Assert.Single((await client.Backups.TakeAsync(place)).Parts);
    }

    sealed class SlowFolder(BackupFolder folder, Func<Task> wait) : IBackupPlace
    {
        public async ValueTask<Stream> CreateAsync(string name, CancellationToken ct)
        {
            if (name != BackupClient.ManifestName) await wait();
            return await folder.CreateAsync(name, ct);
        }

        public ValueTask<Stream> OpenAsync(string name, CancellationToken ct) => folder.OpenAsync(name, ct);

        public ValueTask<bool> ExistsAsync(string name, CancellationToken ct) => folder.ExistsAsync(name, ct);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    static Task<InProcessCluster> StartAsync(int nodes, int partitions) => new ClusterBuilder(nodes).InMemory().Partitions(partitions).StartAsync();

    static async Task WriteAsync(ActorClusterClient client, int writer, CancellationToken stop)
    {
        for (var round = 1; !stop.IsCancellationRequested; round++)
            for (var key = 0; key < 8; key++)
                await client.Kv.PutAsync(KeyOf(writer, key), Encoding.UTF8.GetBytes(Name(round)), CancellationToken.None);
    }

    /// <summary>Two items, in different partitions most likely, that are always written together.</summary>
    static async Task WriteTwinsAsync(TableCaller tables, CancellationToken stop)
    {
        for (var round = 1; !stop.IsCancellationRequested; round++)
            await tables.Transactions.WriteAsync(
                [.. Twins(round).Select(t => new TransactionWrite(TwinTable, new ItemWrite { Put = t }))], "", CancellationToken.None);
    }

    static IEnumerable<Item> Twins(int round) =>
        new[] { "castor", "pollux" }.Select(n => Items.Of([new("name", AttributeValues.Text(n)), new("round", AttributeValues.Text(Name(round)))]));

    static async Task<int> ReadAsync(ActorClusterClient client, int writer, int key) =>
        await client.Kv.GetAsync(KeyOf(writer, key)) is { } value
            ? int.Parse(Encoding.UTF8.GetString(value.Bytes.Span), CultureInfo.InvariantCulture)
            : 0;

    static string KeyOf(int writer, int key) => $"writer {writer} key {key}";

    static string Name(int number) => number.ToString(CultureInfo.InvariantCulture);
}
