using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Tables.Tests;

/// <summary>A cluster restore imports neither history nor stream records, so a table must report that both begin at the restore.</summary>
public sealed class ClusterRestoreTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-restore-").FullName;
    readonly ShiftedClock _clock = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task History_and_streams_begin_at_the_restore()
    {
        var (table, backup) = (Orders.Table(), new BackupFolder(Path.Combine(_folder, "backup")));
        (table.History, table.Stream) = (new TableHistory { SinceMs = _clock.NowMs, Days = 1 }, new TableStream { Id = 1, HasNew = true });
        ulong unread;
        await using (var old = await StartAsync())
        {
            await old.Nodes[0].Tables.WriteAsync(table, [Orders.Put(Orders.Order("ann", 1))], default);
            unread = Assert.Single((await ReadStreamAsync(old, table)).Records).Position;
            await using var source = await ConnectAsync(old);
            await source.Backups.TakeAsync(backup);
        }

        _clock.Shift(TimeSpan.FromMinutes(1));
        await using var cluster = await StartAsync();
        await using var client = await ConnectAsync(cluster);
        var beforeMs = _clock.NowMs;
        await client.Backups.RestoreAsync(backup);

        var (copy, target) = (new TableCopy(cluster.Nodes[0].Tables), Orders.Table(id: 9));
        var earliestMs = await copy.KnownFromAsync(table, default);
        Assert.InRange(earliestMs, beforeMs, _clock.NowMs);
        await copy.CopyAsync(table, target, null, default);
        await copy.RewindAsync(table, target, earliestMs, static () => Task.CompletedTask, default);
        Assert.NotEmpty(Assert.Single(await cluster.Nodes[0].Tables.ReadAsync(target, [Orders.Order("ann", 1)], [], default)).Item);

        var stream = await ReadStreamAsync(cluster, table);
        Assert.InRange(stream.Oldest, unread + 1, Assert.Single(stream.Records).Position);
    }

    static async Task<StreamRead> ReadStreamAsync(InProcessCluster cluster, TableDefinition table) =>
        (await new TableShards(cluster.Nodes[0].Tables).ReadAsync(table, 0, new ReadStream { Stream = 1 }, default))!;

    Task<InProcessCluster> StartAsync() =>
        new ClusterBuilder().InMemory().Partitions(1).RequestTimeout(TimeSpan.FromMinutes(1)).Clock(_clock).StartAsync();

    static Task<ActorClusterClient> ConnectAsync(InProcessCluster cluster) =>
        ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address], new() { RequestTimeout = TimeSpan.FromSeconds(60) });
}
