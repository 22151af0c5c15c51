using System.Text;
using ActorCluster.Calls;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Testing.Backups;
using Google.Protobuf;
using Note = ActorCluster.Cluster.Tests.Backups.ArchiveTests.Note;

namespace ActorCluster.Cluster.Tests.Backups;

/// <summary>A restore gives the point that was requested, or fails.</summary>
[Collection(nameof(TellerGrain.Blocked))]
public sealed class ExactRestoreTests
{
    static readonly RestoreOptions Replace = new() { Replace = true };

    [Fact]
    public async Task Another_point_replaces_what_an_interrupted_restore_has_left_in_a_new_cluster()
    {
        await using var source = await Archiver.StartAsync();
        await CreditAsync(source, accounts: 2);
        var early = At(await source.PointAsync());
        await CreditAsync(source, accounts: 20);
        await source.PointAsync();

        await using var target = await Archiver.StartAsync();
        Assert.False(await target.TryRestoreAsync(source.Place, new(), reports: 4));
        await target.Client.Backups.RestoreAtAsync(source.Place, early);

        Assert.Equal(2, await target.Client.ListGrains("teller").CountAsync());
    }

    [Fact]
    public async Task A_half_restored_cluster_is_not_backed_up()
    {
        await using var node = await Archiver.StartAsync();
        await CreditAsync(node, accounts: 20);
        await node.PointAsync();
        Assert.False(await node.TryRestoreAsync(node.Place, Replace, reports: 4));

        var rejected = await Assert.ThrowsAsync<NotExecutedException>(() => node.Client.Backups.TakeAsync(new MemoryPlace()));

        Assert.Equal(ErrorCode.Restoring, rejected.Error);
    }

    [Fact]
    public async Task An_abandoned_restore_is_a_warning_until_the_data_is_replaced()
    {
        await using var node = await Archiver.StartAsync(configure: _ => { });
        await CreditAsync(node, accounts: 2);
        var early = At(await node.PointAsync());
        await CreditAsync(node, accounts: 20);
        await node.PointAsync();
        Assert.False(await node.TryRestoreAsync(node.Place, new(), reports: 4));

        await node.Client.Backups.AbandonRestoreAsync();
        await node.RestartAsync();

        await node.Node.WarnsAsync("was abandoned");
        await AssertFailsAsync("--replace", node.Client.Backups.RestoreAtAsync(node.Place, early));
        await node.Client.Backups.RestoreWithOptionsAsync(node.Place, Replace with { At = early });
        await node.Node.StopsWarningAsync("was abandoned");
    }

    [Fact]
    public async Task Only_a_release_ends_a_hold()
    {
        await using var node = await Archiver.StartAsync();
        var backups = node.Client.Backups;
        await CreditAsync(node, accounts: 20);
        await node.PointAsync();
        Assert.False(await node.TryRestoreAsync(node.Place, Replace with { Hold = true }, reports: 4));

        await backups.RestoreAsync(node.Place);
        Assert.True(await IsHeldAsync());
        Assert.False(await node.TryRestoreAsync(node.Place, Replace, reports: 4));
        await backups.AbandonRestoreAsync();
        Assert.True(await IsHeldAsync());
        await backups.RestoreWithOptionsAsync(node.Place, Replace);
        Assert.True(await IsHeldAsync());
        await backups.ReleaseAsync();
        await backups.RestoreWithOptionsAsync(node.Place, Replace);
        Assert.False(await IsHeldAsync());

        // A manual backup contains what each partition has stored about the hold.
        async Task<bool> IsHeldAsync()
        {
            var (copy, isHeld) = (new MemoryPlace(), false);
            await backups.TakeAsync(copy);
            await (await BackupPoint.OpenAsync(copy, at: null, default)).ForEachPieceAsync((_, piece) =>
            {
                isHeld |= piece.Parts.Any(part => part.Part == Restore.GrainsPart && GrainStates.Parser.ParseFrom(part.State).EffectsHeld);
            }, progress: null, default);
            return isHeld;
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData("{ \"form")]
    public async Task The_points_of_an_archive_restore_without_the_file_of_its_owner(string? content)
    {
        await using var node = await Archiver.StartAsync(partitions: 1);
        await node.Client.Kv.AddAsync("count");
        await node.PointAsync();
        await node.Client.Kv.AddAsync("count");
        await node.Place.DeleteAsync(Archive.OwnerName, default);
        if (content is not null) await node.Place.TryCreateAsync(Archive.OwnerName, Encoding.UTF8.GetBytes(content), default);

        await node.Client.Backups.RestoreWithOptionsAsync(node.Place, Replace);

        Assert.Equal(1, await node.Client.Kv.AddAsync("count", 0));
    }

    [Fact]
    public async Task Another_point_is_not_mixed_with_an_interrupted_restore_over_data()
    {
        await using var node = await Archiver.StartAsync();
        await CreditAsync(node, accounts: 2);
        var early = At(await node.PointAsync());
        await CreditAsync(node, accounts: 20);
        await node.PointAsync();
        Assert.False(await node.TryRestoreAsync(node.Place, new(), reports: 4));

        await AssertFailsAsync("--replace", node.Client.Backups.RestoreAtAsync(node.Place, early));
        await node.Client.Backups.RestoreWithOptionsAsync(node.Place, Replace with { At = early });

        Assert.Equal(2, await node.Client.ListGrains("teller").CountAsync());
    }

    [Theory]
    [InlineData(StatePlace.Memory)]
    [InlineData(StatePlace.Disk)]
    public async Task A_restore_that_replaces_leaves_nothing_else_although_it_is_interrupted_and_partitions_split(StatePlace storage)
    {
        await using var node = await Archiver.StartAsync(
            partitions: 1, options => options.KeysOn = options.GrainsOn = options.TablesOn = storage);
        var client = node.Client;
        await client.Tables.CreateAsync<Note>("dropped", note => note.Name);
        await client.Tables.CreateAsync<Note>("unwritten", note => note.Name);
        await client.Tables.Of<Note>("dropped").PutAsync(new Note("kept", ""));
        await client.Teller("kept").Churn(5, "key", "before");
        await client.Kv.AddAsync("kept");
        var backup = new MemoryPlace();
        await client.Backups.TakeAsync(backup);

        await client.Tables.DeleteAsync("dropped");
        await client.Tables.CreateAsync<Note>("later", note => note.Name);
        var later = client.Tables.Of<Note>("later");
        await later.PutAsync(new Note("later", ""));
        await client.Tables.Of<Note>("unwritten").PutAsync(new Note("later", ""));
        await client.Teller("kept").Churn(4, "key", "");
        await client.Teller("later").Churn(3, "key", "");
        await client.Once("key").Teller("once").Credit(1);
        await client.Teller(TellerGrain.Blocked = "erased").Transfer("other", 1);
        var lease = await client.Kv.Leases.GrantAsync(TimeSpan.FromHours(1));
        await client.Kv.WriteAsync(new KeyWrite("leased", new byte[1]) { Lease = lease.Id });
        foreach (var keys in Enumerable.Range(0, 2_100).Chunk(100)) await Task.WhenAll(keys.Select(key => client.Kv.AddAsync($"later {key}")));

        Assert.False(await node.TryRestoreAsync(backup, Replace, reports: 1));
        await UntilAsync(() => Record.ExceptionAsync(() => client.Admin.ChangePartitionAsync(new ChangePartition { SplitAt = 0 })), e => e is null);
        TellerGrain.Blocked = "";
        await client.Backups.RestoreAsync(backup);

        Assert.Equal(["kept"], await client.Kv.ScanAsync(new KeyQuery()).Select(item => item.Key).ToListAsync());
        Assert.Equal(["kept"], await client.Tables.Of<Note>("dropped").ScanAsync().Select(note => note.Name).ToListAsync());
        Assert.Empty(await client.Tables.Of<Note>("unwritten").ScanAsync().ToListAsync());
        await Assert.ThrowsAnyAsync<Exception>(() => later.PutAsync(new Note("through a stale definition", "")));
        var restored = new MemoryPlace();
        await client.Backups.TakeAsync(restored);
        Assert.Equal(await RowsAsync(backup), await RowsAsync(restored));

        await client.Once("key").Teller("once").Credit(1);
        Assert.Equal(1, (await client.Teller("once").Statement()).Balance);
        await client.Teller("erased").Transfer("other", 2);
        Assert.Equal(new long[] { 2 }, await TellerLoad.ReceiptsAsync(client, "erased"));
    }

    [Fact]
    public async Task A_pending_message_takes_effect_once_although_its_point_is_restored_twice()
    {
        await using var source = await Archiver.StartAsync();
        await source.Client.Teller(TellerGrain.Blocked = "twice").Transfer("other", 1);
        var backup = new MemoryPlace();
        await source.Client.Backups.TakeAsync(backup);
        TellerGrain.Blocked = "";
        await using var target = await Archiver.StartAsync();
        await target.Client.Backups.RestoreAsync(backup);
        Assert.Equal(new long[] { 1 }, await TellerLoad.ReceiptsAsync(target.Client, "twice"));

        await AssertFailsAsync("--replace", target.Client.Backups.RestoreAsync(backup));
        await target.Client.Backups.RestoreWithOptionsAsync(backup, Replace);

        Assert.Equal(new long[] { 1 }, await TellerLoad.ReceiptsAsync(target.Client, "twice"));
    }

    [Fact]
    public async Task A_restore_over_its_source_does_not_deliver_a_message_again_unless_that_is_requested()
    {
        await using var node = await Archiver.StartAsync();
        await node.Client.Teller(TellerGrain.Blocked = "again").Transfer("other", 1);
        var backup = new MemoryPlace();
        await node.Client.Backups.TakeAsync(backup);
        TellerGrain.Blocked = "";
        Assert.Equal(new long[] { 1 }, await TellerLoad.ReceiptsAsync(node.Client, "again"));

        await AssertFailsAsync("--redeliver", node.Client.Backups.RestoreAsync(backup));
        await node.Client.Backups.RestoreWithOptionsAsync(backup, new() { Redeliver = true });

        // The inbox has the first delivery, and then the marker of ReceiptsAsync.
        var inbox = await UntilAsync(() => node.Client.Teller(TellerGrain.InboxOf("again")).Statement(), statement => statement.Ids.Length > 2);
        Assert.Equal(new long[] { 1, 0, 1 }, inbox.Ids);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(7, 0)]
    public void A_restore_counts_the_messages_whose_session_the_backup_lacks(ulong sessionId, long withNewIds)
    {
        var restore = new Restore(new() { Parts = { new BackupPart { LastHash = ulong.MaxValue } } }, _ => 0);
        var pending = new ChannelState { Pending = { Message(sequence: 1), Message(sequence: 2), Message(sequence: 1, unusedChannel: 9) } };
        var grains = new PartState { Part = Restore.GrainsPart, State = new GrainStates { Channels = { pending } }.ToByteString() };

        restore.Note(0, new() { Parts = { grains } });
        restore.Note(0, new() { Sessions = { new SessionState { Channel = 1, SessionId = sessionId, LowestPending = 2 } } });

        Assert.Equal((2, withNewIds + 1), restore.CountMessages());

        static PendingMessage Message(ulong sequence, uint unusedChannel = 0) =>
            new() { Sequence = sequence, Channel = unusedChannel, Message = new() };
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_held_copy_runs_nothing_until_it_is_released_and_a_message_keeps_its_ids(bool isContinuous)
    {
        TellerGrain.Blocked = "traced";
        TellerGrain.Receipts.Clear();
        var backup = new MemoryPlace();
        await using (var source = await Archiver.StartAsync())
        {
            await source.Client.Teller("traced").Transfer("other", 1);
            await UntilAsync(() => !TellerGrain.Receipts.IsEmpty);
            if (isContinuous)
            {
                await source.PointAsync();
                backup = source.Place;
            }
            else await source.Client.Backups.TakeAsync(backup);
        }

        TellerGrain.Blocked = "";
        var attempts = TellerGrain.Receipts.Count;
        await using var copy = await Archiver.StartAsync(partitions: 3, _ => { });
        await copy.Client.Backups.RestoreWithOptionsAsync(backup, new() { Hold = true });
        await copy.RestartAsync();
        await copy.Client.Teller("timed").CreditInTimer();
        await copy.Node.WarnsAsync("actorctl backup release");
        Assert.Equal((-1, 0), ((await copy.Client.Teller("traced").Statement()).Balance, (await copy.Client.Teller("timed").Statement()).Balance));
        Assert.Equal(attempts, TellerGrain.Receipts.Count);

        Assert.True(await copy.Client.Backups.ReleaseAsync());

        Assert.Equal(new long[] { 1 }, await TellerLoad.ReceiptsAsync(copy.Client, "traced"));
        await UntilAsync(() => copy.Client.Teller("timed").Statement(), statement => statement.Balance == 1);
        Assert.Equal(TellerGrain.Receipts.First(), TellerGrain.Receipts.ElementAt(attempts));
        await copy.Node.StopsWarningAsync("actorctl backup release");
    }

    [Fact]
    public async Task A_time_that_the_backup_does_not_cover_is_rejected()
    {
        await using var source = await Archiver.StartAsync(partitions: 1);
        await source.Client.Kv.AddAsync("count");
        var taken = At(await source.PointAsync());
        await using var target = await Archiver.StartAsync(partitions: 1);

        await AssertFailsAsync("may lack the last 65 s", target.Client.Backups.RestoreAtAsync(source.Place, taken.AddSeconds(65)));

        Assert.Null(await target.Client.Kv.GetAsync("count"));
    }

    [Fact]
    public async Task Retention_spares_a_point_while_it_is_restored_but_not_the_pin_of_a_killed_restore()
    {
        await using var source = await Archiver.StartAsync(partitions: 1);
        await source.Client.Kv.AddAsync("count");
        var first = new RestoreOptions { At = At(await source.PointAsync()) };
        await source.Client.Kv.AddAsync("count");
        await source.PointAsync();
        var retention = new ArchiveRetention(source.Archive, source.Node.Membership.ClusterId, TimeSpan.FromSeconds(1));
        var nowMs = source.Writer.ElapsedMs!.Value + 2_000;
        await using var target = await Archiver.StartAsync(partitions: 1);
        await using var plan = await target.Client.Backups.PlanRestoreAsync(source.Place, first, null, default);

        Assert.Equal(1UL, (await retention.ApplyAsync(nowMs, default))!.Number);
        await plan.RunAsync(null, default);

        Assert.Equal(1, await target.Client.Kv.AddAsync("count", 0));
        Assert.Equal(2UL, (await retention.ApplyAsync(nowMs + (ulong)ArchivePin.Life.TotalMilliseconds, default))!.Number);
        Assert.Empty(await source.Place.ListAsync(ArchivePin.Prefix, default).ToListAsync());
    }

    static DateTimeOffset At(ulong unixMs) => DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs);

    static Task CreditAsync(Archiver node, int accounts) =>
        Task.WhenAll(Enumerable.Range(0, accounts).Select(account => node.Client.Teller($"{account}").Credit(1)));

    static async Task<List<string>> RowsAsync(IBackupPlace place)
    {
        var lines = new List<string>();
        await foreach (var grain in (await BackupContents.OpenAsync(place)).ReadGrainsAsync("teller", identities: null, default))
            lines.Add($"{grain.State.Identity} {string.Join(' ', await grain.ReadRowsAsync(default).ToListAsync())}");
        return lines;
    }

    static async Task AssertFailsAsync(string expected, Task operation) =>
        Assert.Contains(expected, (await Assert.ThrowsAsync<BackupException>(() => operation)).Message, StringComparison.Ordinal);
}
