using System.Diagnostics.Metrics;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Raft;
using ActorCluster.Testing.Backups;

namespace ActorCluster.Cluster.Tests.Backups;

/// <summary>Tests nodes that have the setting BackupTo.</summary>
public sealed class BackupHostTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-archive-").FullName;

    public BackupHostTests() => Directory.CreateDirectory(Target);

    string Target => Path.Combine(_folder, "archive");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Every_node_warns_during_an_outage_and_the_backup_outlives_its_writer()
    {
        var obstacle = Directory.CreateDirectory(Path.Combine(Target, "lock"));
        await using var cluster = await StartAsync(nodes: 3, TimeSpan.FromDays(1));
        foreach (var node in cluster.Nodes) await node.WarnsAsync("has no verified point");
        await cluster.Nodes[0].Kv.AddAsync("during the outage");
        Assert.Contains(Ages(), seconds => seconds > 1);

        obstacle.Delete();
        foreach (var node in cluster.Nodes) await node.StopsWarningAsync("continuous backup");
        var writer = cluster.Nodes.MaxBy(node => node.Membership.Coordinator?.Status.Role == RaftRole.Leader)!;
        await writer.StopAsync();
        await cluster.Nodes.First(node => node != writer).Kv.AddAsync("after the failover");

        await UntilAsync(() => BackupContents.OfAsync(new BackupFolder(Target)), keys => keys.Count == 2);
    }

    [Fact]
    public async Task Expired_points_and_bases_are_deleted()
    {
        await using var cluster = await StartAsync(nodes: 1, retention: TimeSpan.FromSeconds(1));
        await UntilAsync(() => cluster.Nodes[0].Members().Backup.RestorableMs > 0);
        var first = Directory.GetFiles(Target, "*-*");
        Assert.NotEmpty(first);

        await cluster.Nodes[0].Kv.AddAsync("key");

        await UntilAsync(() => !first.Any(File.Exists));
        await cluster.Nodes[0].StopAsync();
        await BackupClient.VerifyAsync(new BackupFolder(Target));
    }

    [Fact]
    public async Task A_damaged_base_is_a_warning_until_it_is_replaced()
    {
        await using var cluster = await StartAsync(nodes: 1, TimeSpan.FromDays(1));
        var node = cluster.Nodes[0];
        await node.Kv.AddAsync("key");
        await UntilAsync(() => node.Members().Backup is { VerifiedMs: > 0, OldestMs: > 0, ArchiveBytes: > 0 });

        // No point can be added while another writer holds this lock.
        await using (await UntilLockedAsync())
        {
            await File.WriteAllBytesAsync(Directory.GetFiles(Target, "data-*").Min(StringComparer.Ordinal)!, new byte[10]);
            await node.WarnsAsync("cannot be restored");
            Assert.Equal(0UL, node.Members().Backup.RestorableMs);
        }

        await node.StopsWarningAsync("continuous backup");
        Assert.Single(await BackupContents.OfAsync(new BackupFolder(Target)));
        Assert.Contains(node.Members().Backup.History.Gaps, gap => gap.IsDamage);
    }

    [Fact]
    public async Task A_restart_without_the_mount_begins_no_second_archive()
    {
        await using var cluster = await new ClusterBuilder().Options(options => Configure(options, TimeSpan.FromDays(1))).StartAsync();
        await UntilAsync(() => cluster.Nodes[0].Members().Backup.RestorableMs > 0);
        await cluster.Nodes[0].StopAsync();
        Directory.Move(Target, $"{_folder}-unmounted");

        var node = await cluster.StartNodeAsync(0);

        await node.WarnsAsync("has disappeared");
        await node.Kv.AddAsync("key");
        Assert.False(Directory.Exists(Target));
        Directory.Move($"{_folder}-unmounted", Target);
        await node.StopsWarningAsync("continuous backup");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_cluster_that_finds_the_archive_of_a_lost_one_waits_for_an_operator(bool restores)
    {
        await using (var lost = await StartAsync(nodes: 1, TimeSpan.FromDays(1), hasTokens: true))
        {
            await using var admin = await ActorClusterClient.ConnectAsync(lost.Addresses);
            await lost.Nodes[0].Kv.AddAsync("account", 100);
            await admin.Access.CreateAsync("shop", AccessRole.Writer);
            var nowMs = (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            await UntilAsync(() => lost.Nodes[0].Members().Backup.RestorableMs > nowMs);
        }

        await using var cluster = await StartAsync(nodes: 3, TimeSpan.FromDays(1));
        await using var client = await cluster.ConnectAsync();
        var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => client.Kv.AddAsync("account", 17));
        Assert.Equal(ErrorCode.Restoring, rejected.Error);
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => client.Backups.TakeAsync(new MemoryPlace()));
        foreach (var node in cluster.Nodes) await node.WarnsAsync("actorctl backup start-empty");

        if (restores) await client.Backups.RestoreWithOptionsAsync(new BackupFolder(Target), new() { Tokens = true });
        else Assert.True(await client.Backups.StartEmptyAsync());

        Assert.Equal(restores ? 117 : 17, await client.Kv.AddAsync("account", 17));
        Assert.Equal(restores ? ["shop"] : [], (await client.Access.ListAsync()).Select(token => token.Name));
        foreach (var node in cluster.Nodes) await node.StopsWarningAsync("actorctl backup start-empty");
        Assert.False(await client.Backups.StartEmptyAsync());
        var decision = restores ? "restore a backup" : "start without the data";
        await UntilAsync(() => client.Access.AuditAsync(), log => log.Any(entry => entry.What.StartsWith(decision, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_cluster_without_its_folder_waits_for_the_mount_or_an_operator(bool mounts)
    {
        await using (var lost = await StartAsync(nodes: 1, TimeSpan.FromDays(1)))
            await UntilAsync(() => lost.Nodes[0].Members().Backup.RestorableMs > 0);
        Directory.Move(Target, $"{_folder}-unmounted");

        await using var cluster = await StartAsync(nodes: 1, TimeSpan.FromDays(1));
        var node = cluster.Nodes[0];
        await UntilAsync(() => Directory.Exists(Target) || node.Warnings.Any(text => text.Contains("calls fail", StringComparison.Ordinal)));
        Assert.False(Directory.Exists(Target));
        await node.WarnsAsync("does not exist");

        if (mounts)
        {
            Directory.Move($"{_folder}-unmounted", Target);
            await node.WarnsAsync("has found the backup of cluster");
            return;
        }

        Directory.Delete($"{_folder}-unmounted", recursive: true);
        await using var client = await cluster.ConnectAsync();
        Assert.True(await client.Backups.StartEmptyAsync());
        Assert.Equal(17, await client.Kv.AddAsync("account", 17));
        await UntilAsync(() => node.Members().Backup.RestorableMs > 0);
    }

    [Fact]
    public void A_first_start_creates_a_folder_next_to_other_files() =>
        Assert.Null(new MountTable(["/"], []).FindDoubt(Path.Combine(_folder, "backups", "shop")));

    [Fact]
    public void A_first_start_creates_a_folder_on_an_empty_volume()
    {
        Assert.Null(new MountTable(["/", Target], MountTable.MountPointsIn([$"nas:/a {Target}/ nfs"])).FindDoubt(Path.Combine(Target, "shop")));
        Assert.Null(new MountTable([Target], []).FindDoubt([Path.Combine(Target, "shop"), Target]));
    }

    /// <summary>Windows continues to list a mapped drive that is disconnected.</summary>
    [Theory]
    [InlineData(@"C:\", @"S:\shop", @"S:\")]
    [InlineData(@"S:\", @"S:\shop", @"S:\")]
    [InlineData(@"S:\", @"S:\")]
    [InlineData(@"C:\", @"\\.\missing\backups\shop", @"\\.\missing\backups", @"\\.\missing")]
    public void A_disconnected_drive_or_share_may_hold_a_backup(string listed, params string[] path) =>
        Assert.StartsWith($"{path[^1]} is not accessible", new MountTable([listed], []).FindDoubt(path), StringComparison.Ordinal);

    [Fact]
    public void A_link_to_a_missing_volume_may_hold_a_backup()
    {
        var link = Directory.CreateSymbolicLink(Path.Combine(_folder, "link"), Path.Combine(_folder, "missing"));

        Assert.Contains("is not accessible", new MountTable(["/"], []).FindDoubt(Path.Combine(link.FullName, "shop")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/mnt/mounted/shop", "/mnt/mounted is not accessible")]
    [InlineData("/mnt/mounted/backups/shop", "/mnt/mounted is not accessible")]
    [InlineData("/no-such-volume/shop", "does not exist")]
    [InlineData("/backups-of-the-shop", "does not exist")]
    [InlineData("/mnt/lost volume", "/etc/fstab lists")]
    [InlineData("/mnt/lost volume/shop/", "/etc/fstab lists")]
    public void Only_a_mounted_volume_shows_that_a_missing_folder_is_unused(string folder, string? expected)
    {
        string[] fstab = ["# /backups-of-the-shop", "", "sda / ext4", "nas:/a\t/mnt/mounted/ nfs", @"nas:/b  /mnt/lost\040volume nfs nofail"];

        var doubt = new MountTable(["/", "/mnt/mounted"], MountTable.MountPointsIn(fstab)).FindDoubt(folder);

        if (expected is null) Assert.Null(doubt);
        else Assert.Contains(expected, doubt, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/mnt/backups", "/data/node", null)]
    [InlineData("/mnt/backups/shop", null, null)]
    [InlineData("/mnt/backups-2", "/data/node", "the root volume")]
    [InlineData("/data/backups", "/data/node", "the volume of the data directory")]
    public void A_folder_on_a_volume_of_the_node_is_named(string folder, string? data, string? expected) =>
        Assert.Equal(expected, new MountTable(["/", "/data", "/mnt/backups"], []).FindLocalVolume(folder, data));

    [Fact]
    public void The_age_of_a_damaged_backup_does_not_begin_again_with_a_restart()
    {
        var damaged = new Protocol.Backup.BackupStatus { IsDamaged = true, OldestMs = 1_000 };

        Assert.Equal(99_000ul, BackupMonitor.AgeMsOf(damaged, DateTimeOffset.FromUnixTimeSeconds(100), uptime: TimeSpan.FromSeconds(2)));
    }

    [Theory]
    [InlineData("backups")]
    [InlineData("./none")]
    [InlineData("/mnt/2026-03-01T14:05/price$list")]
    public void An_unusual_folder_is_accepted(string place) => Assert.Null(BackupLocations.FindMistake(place));

    static List<double> Ages()
    {
        var ages = new List<double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Name == "actorcluster.backup.age") self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, seconds, _, _) => ages.Add(seconds));
        listener.Start();
        listener.RecordObservableInstruments();
        return ages;
    }

    async Task<FileStream> UntilLockedAsync()
    {
        FileStream? held = null;
        await UntilAsync(() => Record.Exception(() => held = File.Open(Path.Combine(Target, "lock"), FileMode.Open)) is null);
        return held!;
    }

    Task<InProcessCluster> StartAsync(int nodes, TimeSpan retention, bool hasTokens = false) =>
        new ClusterBuilder(nodes).InMemory().Partitions(nodes).Options(options =>
        {
            options.BackupTokens = hasTokens;
            Configure(options, retention);
        }).StartAsync();

    void Configure(ActorClusterOptions options, TimeSpan retention) =>
        (options.BackupTo, options.BackupInterval, options.BackupRetention) = (Target, TimeSpan.FromMilliseconds(250), retention);
}
