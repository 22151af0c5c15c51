using System.Text;
using ActorCluster.Calls;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Membership;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Backup;
using ActorCluster.Testing.Backups;

namespace ActorCluster.Cluster.Tests.Backups;

[Collection(nameof(TellerGrain.Blocked))]
public sealed class ArchiveTests
{
    [Theory]
    [InlineData(StatePlace.Memory, 1)]
    [InlineData(StatePlace.Disk, 2)]
    public async Task Each_point_holds_what_a_manual_backup_holds(StatePlace storage, int seed)
    {
        await using var source = await Archiver.StartAsync(partitions: 1, options =>
        {
            options.KeysOn = options.GrainsOn = options.TablesOn = storage;
            options.Raft = options.Raft with { SnapshotEntries = 50 };
        });
        var (client, random, leases) = (source.Client, new Random(seed), new List<string>());
        await client.Tables.CreateAsync<Note>("notes", note => note.Name);
        await FillFilesAsync(client);
        var manual = new MemoryPlace();
        for (var round = 0; round < 14; round++)
        {
            for (var step = 0; step < 20; step++) await ChangeAsync(client, random, leases);
            if (round == 11) await source.RestartAsync();
            await source.PointAsync();
            await client.Backups.TakeAsync(manual = new MemoryPlace());
            Assert.Equal(await BackupContents.OfAsync(manual), await BackupContents.OfAsync(source.Place));
            if (round == 10) Assert.Equal([0u, 1, 0, 0], (await source.Archive.PointAtAsync(null, default)).Chains[0].Layers.Select(l => l.Level));
        }

        Assert.Equal(await GrainsAsync(manual), await GrainsAsync(source.Place));
        await using var target = await Archiver.StartAsync(partitions: 3);
        await target.Client.Backups.RestoreAsync(source.Place);
        await target.PointAsync();
        Assert.Equal(await GrainsAsync(manual), await GrainsAsync(target.Place));
        Assert.Equal(await KeysAndItemsAsync(client), await KeysAndItemsAsync(target.Client));
    }

    [Fact]
    public async Task A_restore_that_is_interrupted_after_every_piece_delivers_each_message_once()
    {
        await using var source = await Archiver.StartAsync();
        var account = TellerGrain.Blocked = "interrupted";
        for (var id = 1; id <= 3; id++) await source.Client.Teller(account).Transfer("other", id);
        await source.PointAsync();
        TellerGrain.Blocked = "";

        await using var target = await Archiver.StartAsync(partitions: 1);
        var pieces = 0;
        while (!await target.TryRestoreAsync(source.Place, new(), ++pieces))
        {
            await using var plan = await target.Client.Backups.PlanRestoreAsync(source.Place, null, null, default);
            Assert.True(plan.Target.Resumes);
            await Assert.ThrowsAsync<BackupException>(() => target.Writer.WritePointAsync(Membership.Capabilities.Current, Soon));
            var change = pieces % 2 == 1 ? new ChangePartition { SplitAt = 0 } : new ChangePartition { MergeNext = true };
            await UntilAsync(() => Record.ExceptionAsync(() => target.Client.Admin.ChangePartitionAsync(change)), error => error is null);
            await UntilAsync(() => target.Node.Partitions().Partitions_.Count == 1 + (pieces % 2));
        }

        Assert.True(pieces > 4);
        Assert.Equal(new long[] { 1, 2, 3 }, await TellerLoad.ReceiptsAsync(target.Client, account));
        await using var again = await target.Client.Backups.PlanRestoreAsync(source.Place, new() { Replace = true }, null, default);
        Assert.False(again.Target.Resumes);
    }

    [Fact]
    public async Task A_point_is_known_to_be_current_for_as_long_as_the_cluster_was_idle()
    {
        await using var source = await Archiver.StartAsync(partitions: 1);
        var takenMs = (await CountAsync(source, 1))[0];
        var idleMs = await source.PointAsync();
        var point = await BackupPoint.OpenAsync(source.Place, at: null, default);
        Assert.Equal(takenMs, (ulong)(await point.CurrentUntilAsync(restorableMs: 0, default)).ToUnixTimeMilliseconds());

        var newestMs = (await CountAsync(source, 1))[0];

        Assert.True(idleMs > takenMs);
        Assert.Equal(idleMs, (ulong)(await point.CurrentUntilAsync(newestMs, default)).ToUnixTimeMilliseconds());
    }

    [Fact]
    public async Task Dead_letters_are_added_and_removed_by_increments()
    {
        await using var source = await Archiver.StartAsync(configure: options => options.DeadLetterAfter = TimeSpan.FromSeconds(1));
        await source.PointAsync();
        await source.Client.Teller(TellerGrain.Blocked = "dead").Transfer("other", 1);
        var letter = Assert.Single(await UntilAsync(() => LettersAsync(source), letters => letters.Count > 0));

        await using var target = await Archiver.StartAsync();
        await target.Client.Backups.RestoreAsync(source.Place);
        Assert.Equal(letter, Assert.Single(await LettersAsync(target)));
        await source.Client.DeadLetters.DiscardAsync(letter.Split('"')[3]);
        Assert.Empty(await LettersAsync(source));

        static async Task<List<string>> LettersAsync(Archiver node) =>
            (await BackupContents.OfAsync(node.Place, await node.PointAsync())).FindAll(line => line.StartsWith("letter", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Costs_follow_the_changes_and_the_selection_instead_of_the_data()
    {
        await using var source = await Archiver.StartAsync(partitions: 1);
        var random = new Random(1);
        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => source.Client.Teller($"{i}").Churn(5, "key", random.GetHexString(20_000))));
        await source.PointAsync();
        var baseBytes = source.Place.Bytes;

        source.Writer = source.NewWriter(source.Place);
        await source.PointAsync();
        Assert.Equal(baseBytes, source.Place.Bytes);

        await source.Client.Teller("1").Churn(5, "key", "changed");
        await source.PointAsync();
        Assert.InRange(source.Place.Bytes - baseBytes, 1, 1_000);

        source.Place.ReadBytes = 0;
        Assert.Single(await GrainsAsync(source.Place, ["1", "absent"]));
        Assert.InRange(source.Place.ReadBytes, 1, baseBytes / 20);
    }

    [Theory]
    [InlineData(Archive.DataPrefix, "is missing", new ulong[] { 2 })]
    [InlineData(Archive.DataPrefix, "is truncated", new ulong[] { 2 })]
    [InlineData(Archive.DataPrefix, "is corrupt", new ulong[] { 2 })]
    [InlineData(Archive.PointPrefix, "is missing", new ulong[] { 2, 1 })]
    [InlineData(Archive.PointPrefix, "is corrupt", new ulong[] { 2, 1 })]
    public async Task Verification_names_a_damaged_file_and_the_remaining_points(string prefix, string damage, ulong[] remaining)
    {
        await using var source = await Archiver.StartAsync(partitions: 1);
        var times = await CountAsync(source, 4);
        var name = await source.Place.ListAsync(Archive.NameOf(prefix, 3), default).SingleAsync();
        if (damage == "is missing") await source.Place.DeleteAsync(name, default);
        else if (damage == "is truncated") source.Place.Files[name] = source.Place.Files[name][..20];
        else source.Place.Files[name][10] ^= 1;

        var report = await ArchiveReport.VerifyAsync(source.Archive, null, default);

        Assert.StartsWith($"{name} {damage}", Assert.Single(report.Problems), StringComparison.Ordinal);
        Assert.Equal(remaining, report.Restorable.Select(range => range.Count));
        await AssertFailsAsync(name, BackupClient.VerifyAsync(source.Place));
        await AssertFailsAsync(name, RestoreCountAsync(source, times[2]));
        Assert.Equal(4, await source.Client.Kv.AddAsync("count", 0));
        Assert.Equal(2, await RestoreCountAsync(source, report.Restorable[0].LastMs));
    }

    [Fact]
    public async Task A_lost_base_is_replaced_even_in_an_idle_cluster()
    {
        await using var source = await Archiver.StartAsync(partitions: 1);
        await CountAsync(source, 3);
        await source.Place.DeleteAsync(await source.Place.ListAsync(Archive.NameOf(Archive.DataPrefix, 1), default).SingleAsync(), default);

        Assert.EndsWith("is missing", Assert.Single(await source.VerifyAsync()), StringComparison.Ordinal);
        await source.PointAsync();

        Assert.Equal(3, await RestoreCountAsync(source, source.Writer.RestorableMs));
    }

    [Fact]
    public async Task An_archive_that_disappears_is_reported_and_continues_from_an_older_copy()
    {
        await using var source = await Archiver.StartAsync(partitions: 1);
        await CountAsync(source, 1);
        var copy = source.Place.Files.ToArray();
        await CountAsync(source, 3);

        source.Place.Files.Clear();
        await AssertFailsAsync("has disappeared", source.Writer.WritePointAsync(Capabilities.Current, default));
        Assert.Empty(source.Place.Files);
        foreach (var (name, content) in copy) source.Place.Files[name] = content;

        Assert.Equal(4, await RestoreCountAsync(source, await source.PointAsync()));
        await BackupClient.VerifyAsync(source.Place);
    }

    [Fact]
    public async Task Retention_keeps_exactly_what_the_period_needs()
    {
        await using var source = await Archiver.StartAsync(partitions: 1);
        var times = await CountAsync(source, 12);
        source.Place.Files["data-of-an-operator"] = [];
        var nowMs = (await source.Archive.ReadAsync(11, default)).Point!.ElapsedMs + 1_001;

        await new ArchiveRetention(source.Archive, "another cluster", TimeSpan.FromSeconds(1)).ApplyAsync(nowMs, default);
        Assert.Equal(times, await BackupContents.TimesAsync(source.Place));
        await new ArchiveRetention(source.Archive, source.Node.Membership.ClusterId, TimeSpan.FromSeconds(1)).ApplyAsync(nowMs, default);

        Assert.Equal(times[10..], await BackupContents.TimesAsync(source.Place));
        // The base, one merged layer, three increments and the operator's file remain.
        Assert.Equal(6, await source.Place.ListAsync(Archive.DataPrefix, default).CountAsync());
        Assert.Equal(11, await RestoreCountAsync(source, times[11] - 1));
        await AssertFailsAsync($"its oldest point is {BackupPoint.Format(times[10])}", RestoreCountAsync(source, times[9]));
    }

    [Fact]
    public async Task A_location_holds_the_backup_of_one_cluster()
    {
        await using var owner = await Archiver.StartAsync();
        await using var other = await Archiver.StartAsync();
        await owner.PointAsync();
        var (bytes, manual) = (owner.Place.Bytes, new MemoryPlace());
        await other.Client.Backups.TakeAsync(manual);

        await AssertFailsAsync(owner.Node.Membership.ClusterId, other.NewWriter(owner.Place).WritePointAsync(Capabilities.Current, default));
        await AssertFailsAsync("already contains a backup", other.Client.Backups.TakeAsync(owner.Place));
        await AssertFailsAsync("contains a manual backup", other.NewWriter(manual).WritePointAsync(Capabilities.Current, default));
        Assert.Equal(bytes, owner.Place.Bytes);
    }

    [Theory]
    [InlineData(25, 2)]
    [InlineData(30, 6)]
    [InlineData(1_000, 7)]
    public async Task Points_are_found_after_the_clock_was_set_back(long atMs, ulong expected)
    {
        var archive = new Archive(new MemoryPlace());
        foreach (var (i, takenMs) in new ulong[] { 10, 20, 900, 910, 920, 30, 40 }.Index())
            await archive.TryWriteAsync(new ArchivePoint { Number = (ulong)i + 1, TakenMs = takenMs, OrderedFrom = i < 5 ? 0u : 6 }, default);

        Assert.Equal(expected, (await archive.PointAtAsync(DateTimeOffset.FromUnixTimeMilliseconds(atMs), default)).Number);
    }

    static async Task AssertFailsAsync(string expected, Task operation) =>
        Assert.Contains(expected, (await Assert.ThrowsAsync<BackupException>(() => operation)).Message, StringComparison.Ordinal);

    /// <summary>Writes points in which a key has the point's number, and returns their times.</summary>
    static async Task<List<ulong>> CountAsync(Archiver source, int points)
    {
        var times = new List<ulong>();
        while (times.Count < points)
        {
            await source.Client.Kv.AddAsync("count");
            times.Add(await source.PointAsync());
        }

        return times;
    }

    static async Task<long> RestoreCountAsync(Archiver node, ulong atMs)
    {
        await node.Client.Backups.RestoreAtAsync(node.Place, DateTimeOffset.FromUnixTimeMilliseconds((long)atMs));
        return await node.Client.Kv.AddAsync("count", 0);
    }

    /// <summary>A store uses files only above 1 MiB.</summary>
    static async Task FillFilesAsync(ActorClusterClient client)
    {
        for (var i = 0; i < 20; i++)
        {
            var (name, text) = ($"large {i}", new string('x', 60_000));
            await client.Kv.PutAsync(name, Encoding.UTF8.GetBytes(text));
            await client.Tables.Of<Note>("notes").PutAsync(new Note(name, text));
            await client.Teller(name).Churn(5, "", text);
        }
    }

    static async Task ChangeAsync(ActorClusterClient client, Random random, List<string> leases)
    {
        var (name, text) = (random.GetItems(["a", "ab", "é", "\ufb01", "😀", "large 1"], 1)[0], random.GetHexString(8));
        if (leases.Count == 0) leases.Add((await client.Kv.Leases.GrantAsync(TimeSpan.FromHours(1))).Id);
        var choice = random.Next(12);
        await (choice switch
        {
            0 => client.Kv.PutAsync(name, Encoding.UTF8.GetBytes(text)),
            1 => client.Kv.DeleteAsync(name),
            2 => client.Kv.ExtendAsync(name, TimeSpan.FromHours(1)),
            3 => client.Kv.WriteAsync(new KeyWrite(name, Encoding.UTF8.GetBytes(text)) { Lease = leases[0] }),
            4 => client.Kv.Leases.RevokeAsync(leases[0]),
            5 => client.Tables.Of<Note>("notes").PutAsync(new Note(name, text)),
            6 => client.Tables.Of<Note>("notes")[name].DeleteAsync(),
            _ => client.Teller(name).Churn(random.Next(7), text[..random.Next(2)], text),
        });
        if (choice == 4) leases.Clear();
    }

    static async Task<List<string>> GrainsAsync(IBackupPlace place, string[]? identities = null)
    {
        var lines = new List<string>();
        await foreach (var grain in (await BackupContents.OpenAsync(place)).ReadGrainsAsync("teller", identities, default))
            lines.Add($"{grain.State.Identity} {grain.State.Reminders} {string.Join(' ', await grain.ReadRowsAsync(default).ToListAsync())}");
        Assert.Contains(lines, line => line.Contains("\"value\"", StringComparison.Ordinal));
        return [.. lines.Order(StringComparer.Ordinal)];
    }

    static async Task<List<string>> KeysAndItemsAsync(ActorClusterClient client)
    {
        var lines = await client.Tables.Of<Note>("notes").ScanAsync().Select(note => $"{note}").ToListAsync();
        await foreach (var item in client.Kv.ScanAsync(new KeyQuery()))
        {
            var value = (await client.Kv.GetAsync(item.Key))!;
            lines.Add($"{item.Key} {Encoding.UTF8.GetString(value.Bytes.Span)} {value.Lease} {value.TimeLeft.HasValue}");
        }

        return [.. lines.Order(StringComparer.Ordinal)];
    }

    public sealed record Note(string Name, string Text);
}
