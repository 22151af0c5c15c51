using ActorCluster.Client.Backups;
using ActorCluster.Membership;
using ActorCluster.Protocol.Backup;
using ActorCluster.Testing.Backups;
using Microsoft.Extensions.Time.Testing;

namespace ActorCluster.Cluster.Tests.Backups;

/// <summary>Tests that the writer of an archive finds and replaces damage.</summary>
public sealed class ArchiveDamageTests
{
    const int Keys = 12;
    const int FaultyRounds = 40;

    /// <summary>One round without a fault finds all damage, and the next one replaces it.</summary>
    const int RoundsToRecover = 2;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Sweep.Seeds(usual: 2, large: 200))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task The_newest_reported_point_is_exact_whatever_happens_to_files_and_requests(int seed)
    {
        await using var node = await Archiver.StartAsync(partitions: 3);
        var (random, place) = (new Random(seed), node.Place);
        var (faultsLeft, faults, quietRounds) = (0, 0, 0);
        place.Fails = Strikes;
        place.Stores = (name, content) => name != Archive.OwnerName && Strikes() ? Damaged(content) : content;
        place.BeforeRead = async _ =>
        {
            await Task.Yield();
            if (Strikes()) throw new IOException("the request has timed out");
        };
        for (var round = 0; round < FaultyRounds + RoundsToRecover; round++)
        {
            var isFaulty = round < FaultyRounds;
            var faultsBefore = faults;
            if (random.Next(4) > 0) await node.Client.Kv.AddAsync($"{random.Next(Keys)}");
            if (isFaulty && random.Next(10) == 0) (node.Writer, quietRounds) = (node.NewWriter(place), 0);
            faultsLeft = isFaulty ? random.Next(3) : 0;
            var error = await Record.ExceptionAsync(() => node.Writer.WritePointAsync(Capabilities.Current, default));
            Assert.True(error is null || faults > faultsBefore, $"Round {round} has failed without a fault: {error}");
            await Record.ExceptionAsync(() => node.Writer.CompactAsync(WaitTimeout, default));
            faultsLeft = 0;

            // The host checks the newest point's file in each round, and its data in each pass.
            if (error is null && isFaulty && random.Next(3) == 0) await DamageDataAsync();
            quietRounds = faults == faultsBefore ? quietRounds + 1 : 0;
            if (error is not null) continue;
            await node.VerifyAsync();
            if (quietRounds >= RoundsToRecover) Assert.Null(node.Writer.Damage);
            if (node.Writer.Damage is not null) continue;
            var manual = new MemoryPlace();
            await node.Client.Backups.TakeAsync(manual);
            Assert.Equal(await BackupContents.OfAsync(manual), await BackupContents.OfAsync(place));
        }

        Assert.NotEqual(0, faults);

        bool Strikes()
        {
            lock (random)
            {
                if (faultsLeft == 0 || random.Next(8) > 0) return false;
                faultsLeft--;
                faults++;
                return true;
            }
        }

        async Task DamageDataAsync()
        {
            var names = place.Files.Keys.Where(name => name.StartsWith(Archive.DataPrefix, StringComparison.Ordinal)).Order().ToList();
            var victim = names[random.Next(names.Count)];
            if (random.Next(3) == 0) await place.DeleteAsync(victim, default);
            else place.Files[victim] = Damaged(place.Files[victim]);
            faults++;
        }

        byte[] Damaged(byte[] content)
        {
            lock (random)
            {
                var at = random.Next(content.Length);
                return random.Next(2) == 0 ? content[..at] : [.. content[..at], (byte)~content[at], .. content[(at + 1)..]];
            }
        }
    }

    [Theory]
    [InlineData(Archive.DataPrefix)]
    [InlineData(Archive.PointPrefix)]
    public async Task A_file_that_is_not_stored_as_it_was_written_yields_no_point(string prefix)
    {
        await using var node = await Archiver.StartAsync(partitions: 1);
        var beforeMs = await node.PointAsync();
        await node.Client.Kv.AddAsync("count");
        node.Place.Stores = (name, content) => name.StartsWith(prefix, StringComparison.Ordinal) ? new byte[content.Length] : content;

        var error = await Assert.ThrowsAsync<BackupException>(() => node.Writer.WritePointAsync(Capabilities.Current, default));

        Assert.Contains("does not return what was just written", error.Message, StringComparison.Ordinal);
        Assert.Equal(beforeMs, node.Writer.RestorableMs);
    }

    [Fact]
    public async Task A_point_has_the_versions_of_its_partitions()
    {
        await using var node = await Archiver.StartAsync(partitions: 1);
        await node.Client.Kv.AddAsync("count");

        await node.Writer.WritePointAsync(Capabilities.Current, default);

        Assert.NotEqual(0ul, node.Writer.Newest!.Chains[0].Version);
    }

    [Fact]
    public async Task A_writer_continues_from_its_own_point_after_the_response_was_lost()
    {
        await using var node = await Archiver.StartAsync(partitions: 1);
        await node.PointAsync();
        var next = Archive.NameOf(Archive.PointPrefix, node.Writer.Newest!.Number + 1);
        await node.Client.Kv.AddAsync("count");
        node.Place.Fails = () => node.Place.Files.ContainsKey(next);
        await Assert.ThrowsAsync<BackupException>(() => node.Writer.WritePointAsync(Capabilities.Current, default));
        node.Place.Fails = () => false;

        await node.Writer.WritePointAsync(Capabilities.Current, default);

        Assert.Equal(next, Archive.NameOf(Archive.PointPrefix, node.Writer.Newest!.Number));
    }

    [Fact]
    public async Task The_file_of_the_owner_is_replaced_by_a_writer_that_recognizes_its_last_point()
    {
        await using var node = await Archiver.StartAsync(partitions: 1);
        await node.PointAsync();
        node.Place.Files[Archive.OwnerName] = [.. "{ \"form"u8];

        await Assert.ThrowsAsync<BackupException>(() => node.NewWriter(node.Place).WritePointAsync(Capabilities.Current, default));
        await node.Writer.WritePointAsync(Capabilities.Current, default);

        Assert.Equal(node.Node.Membership.ClusterId, await node.Archive.FindOwnerAsync(default));
    }

    [Fact]
    public async Task A_manual_backup_is_read_back()
    {
        await using var node = await Archiver.StartAsync(partitions: 1);
        var place = new MemoryPlace { Stores = (name, content) => name == BackupClient.ManifestName ? content : content[..^20] };

        await Assert.ThrowsAsync<BackupException>(() => node.Client.Backups.TakeAsync(place));
    }

    [Fact]
    public async Task A_point_of_an_earlier_release_counts_after_it_has_been_read_back_and_the_history_shows_replaced_damage()
    {
        await using var node = await Archiver.StartAsync(partitions: 1);
        await node.Client.Kv.AddAsync("count");
        var takenMs = await node.PointAsync();
        var released = new ArchivePoint(node.Writer.Newest) { IsVerified = false, WrittenBytes = 0, History = null };
        await node.Place.DeleteAsync(Archive.NameOf(Archive.PointPrefix, released.Number), default);
        await node.Archive.TryWriteAsync(released, default);
        node.Place.Files[released.Layers().First().File][10] ^= 1;
        node.Writer = node.NewWriter(node.Place);

        await node.PointAsync();
        Assert.False(node.Writer.IsVerified);
        Assert.Single(await node.VerifyAsync());
        var repairedMs = await node.PointAsync();

        Assert.Null(node.Writer.Damage);
        Assert.True(node.Writer.Newest!.IsVerified);
        Assert.Equal(new ArchiveGap { FromMs = takenMs, ToMs = repairedMs, IsDamage = true }, Assert.Single(node.Writer.Newest.History.Gaps));
    }

    [Fact]
    public async Task A_pass_keeps_to_its_budget()
    {
        await using var node = await Archiver.StartAsync(partitions: 16);
        await node.PointAsync();
        var time = new FakeTimeProvider();
        var verifier = new ArchiveVerifier(node.Archive, node.Writer, time);
        var began = time.GetTimestamp();

        var pass = verifier.RunPassAsync(default);
        for (; !pass.IsCompleted; await Task.Yield()) time.Advance(TimeSpan.FromMilliseconds(5));
        await pass;

        // Each of the 16 requests counts as 256 KiB, and the budget is 2 MiB per second.
        Assert.InRange(time.GetElapsedTime(began), TimeSpan.FromSeconds(2), TimeSpan.MaxValue);
        Assert.NotEqual(0UL, verifier.VerifiedMs);
    }

    [Fact]
    public async Task Verification_needs_few_requests_and_sends_them_concurrently()
    {
        const int Points = 7;
        const int Partitions = 8;
        await using var node = await Archiver.StartAsync(Partitions);
        var lastMs = 0UL;
        for (var point = 0; point < Points; point++)
        {
            await Task.WhenAll(Enumerable.Range(0, 8 * Partitions).Select(key => node.Client.Kv.AddAsync($"{key}")));
            lastMs = await node.PointAsync();
        }

        // No read of data continues until several are waiting.
        var (reads, several) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        node.Place.BeforeRead = name =>
        {
            if (!name.StartsWith(Archive.DataPrefix, StringComparison.Ordinal)) return Task.CompletedTask;
            if (Interlocked.Increment(ref reads) == Partitions) several.SetResult();
            return several.Task.WaitAsync(WaitTimeout);
        };
        var report = await ArchiveReport.VerifyAsync(node.Archive, null, default);

        Assert.Equal((ulong)Points, Assert.Single(report.Restorable).Count);
        Assert.Equal(Partitions + Points - 1, reads);
        var single = await ArchiveReport.VerifyAtAsync(node.Archive, DateTimeOffset.FromUnixTimeMilliseconds((long)lastMs), default);
        Assert.Equal(new PointRange(lastMs, lastMs, 1), Assert.Single(single.Restorable));
    }

    [Fact]
    public void The_history_lists_each_start_of_a_version_with_the_time_before_it()
    {
        string[][] running = [["1.0"], ["1.0", "2.0"], ["2.0"], ["1.0", "2.0"]];
        ArchiveHistory? history = null;
        foreach (var (i, versions) in running.Index())
        {
            var point = new ArchivePoint { TakenMs = 100 + (10 * (ulong)i), UnchangedUntilMs = 95 + (10 * (ulong)i) };
            history = ArchiveTimeline.Next(history, point, gap: null, versions, TimeSpan.FromDays(1));
        }

        Assert.Equal([("1.0", 0UL), ("2.0", 105UL), ("1.0", 125UL)], history!.Versions.Select(start => (start.Version, start.BeforeMs)));
    }
}
