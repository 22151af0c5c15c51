using ActorCluster.Calls;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Testing.Backups;
using Google.Protobuf;
using Note = ActorCluster.Cluster.Tests.Backups.ArchiveTests.Note;

namespace ActorCluster.Cluster.Tests.Backups;

/// <summary>A restore imports partitions concurrently, writes its data once, and waits for a slow cluster.</summary>
public sealed class ParallelRestoreTests
{
    const int Keys = 200;
    const int KeyBytes = 10_000;

    [Fact]
    public async Task A_step_imports_eight_partitions_and_is_resumed_in_a_smaller_cluster()
    {
        var backup = await BackupAsync(partitions: 16);
        await using var target = await Archiver.StartAsync(partitions: 3);

        Assert.False(await target.TryRestoreAsync(backup, new(), reports: 20));
        await target.Client.Backups.RestoreAsync(backup);

        // The first and the last step carry no data.
        Assert.InRange(await StepsAsync(target), 2 + 2UL, 2 + 4UL);
        await AssertRestoredAsync(target);
    }

    [Fact]
    public async Task A_restore_that_an_earlier_release_has_begun_is_resumed_with_its_steps()
    {
        var backup = await BackupAsync(partitions: 16);
        await using var target = await Archiver.StartAsync(partitions: 3);
        var manifest = (await BackupContents.OpenAsync(backup)).Manifest;
        var first = new RestoreStep { Source = StableHash.Of(manifest.ToByteArray()) + 1, Run = 1UL << 32, TakenMs = manifest.TakenMs };
        await new PieceImport(target.Node.NewCaller(), first).SendFirstAsync(Restore.Deliveries(areHeld: true), new NumberFloor(), Soon);

        await target.Client.Backups.RestoreAsync(backup);

        Assert.Equal(first.Run, (await RestoreState.ReadAsync(target.Node.NewCaller(), Soon)).Latest.Run);
        Assert.InRange(await StepsAsync(target), 2 + 16UL, 2 + 32UL);
        await AssertRestoredAsync(target);
    }

    [Fact]
    public async Task Each_partition_of_a_larger_cluster_logs_only_its_share()
    {
        await using var source = await Archiver.StartAsync(partitions: 1);
        var (client, text) = (source.Client, new string('x', KeyBytes));
        await client.Tables.CreateAsync<Note>("notes", note => note.Name);
        await WriteKeysAsync(source);
        await Task.WhenAll(Enumerable.Range(0, 50).Select(i => client.Tables.Of<Note>("notes").PutAsync(new Note($"{i}", text))));
        await Task.WhenAll(Enumerable.Range(0, 50).Select(i => client.Teller($"{i}").Churn(5, "key", text)));
        var backup = new MemoryPlace();
        var bytes = (long)(await client.Backups.TakeAsync(backup)).Parts[0].Bytes;
        await using var target = await Archiver.StartAsync(partitions: 8);

        await target.Client.Backups.RestoreAsync(backup);

        Assert.InRange(target.Node.Groups.Sum(group => group.Status.LogBytes), bytes / 2, bytes * 5 / 4);
        Assert.Equal(50, await target.Client.Tables.Of<Note>("notes").ScanAsync().CountAsync());
        Assert.Equal(50, await target.Client.ListGrains("teller").CountAsync());
        await AssertRestoredAsync(target);
    }

    [Theory]
    [InlineData(0, 1, 1)]
    [InlineData(1, 2, 4)]
    public async Task Partitions_that_the_backup_would_overfill_are_split_before_the_first_piece(int splitMegabytes, int fewest, int most)
    {
        var backup = await BackupAsync(partitions: 4);
        await using var target = await Archiver.StartAsync(partitions: 1, options => options.SplitMegabytes = splitMegabytes);

        Assert.False(await target.TryRestoreAsync(backup, new(), reports: 1));

        Assert.InRange(target.Node.Partitions().Partitions_.Count, fewest, most);
        await target.Client.Backups.RestoreAsync(backup);
        await AssertRestoredAsync(target);
    }

    [Fact]
    public async Task An_import_waits_for_a_partition_that_misses_its_deadline()
    {
        await using var target = await Archiver.StartAsync(partitions: 1);
        var time = new JumpingTime();
        var options = new ActorClusterClientOptions { RequestTimeout = TimeSpan.FromSeconds(30), Time = time };
        await using var client = await ActorClusterClient.ConnectAsync([target.Node.Keyspace.Address], options);
        var backup = await BackupAsync(partitions: 1);
        await using var plan = await client.Backups.PlanRestoreAsync(backup, null, null, Soon);
        Assert.True(target.Node.Keyspace.Replicas.Single().TryPauseWrites(1, TimeSpan.FromSeconds(1)));

        var restore = plan.RunAsync(null, Soon);
        time.Jump(options.RequestTimeout + TimeSpan.FromSeconds(1));
        await restore;

        await AssertRestoredAsync(target);
    }

    [Theory]
    [InlineData(50, 16, 50)]
    [InlineData(50, 1024, 400)]
    [InlineData(200, 1024, 800)]
    public void A_checkpoint_of_many_partitions_gets_more_time(uint holdMs, int partitions, uint expectedMs) =>
        Assert.Equal(expectedMs, ArchiveCheckpoint.HoldFor(holdMs, partitions));

    static async Task<MemoryPlace> BackupAsync(int partitions)
    {
        await using var source = await Archiver.StartAsync(partitions);
        await WriteKeysAsync(source);
        var backup = new MemoryPlace();
        await source.Client.Backups.TakeAsync(backup);
        return backup;
    }

    static Task WriteKeysAsync(Archiver node) =>
        Task.WhenAll(Enumerable.Range(0, Keys).Select(i => node.Client.Kv.WriteAsync(new KeyWrite($"key {i}", new byte[KeyBytes]))));

    static async Task<ulong> StepsAsync(Archiver node) => (await RestoreState.ReadAsync(node.Node.NewCaller(), Soon)).Latest.Number;

    static async Task AssertRestoredAsync(Archiver node) => Assert.Equal(Keys, await node.Client.Kv.ScanAsync(new KeyQuery()).CountAsync());
}
