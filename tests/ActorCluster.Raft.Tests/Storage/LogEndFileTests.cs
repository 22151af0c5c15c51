using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Storage.Offline;
using ActorCluster.Simulation.Disk;
using static ActorCluster.Raft.Tests.Storage.StorageTestData;

namespace ActorCluster.Raft.Tests.Storage;

/// <summary>Tests that a start notices a log that has lost its end, and that no crash looks like that.</summary>
public sealed class LogEndFileTests
{
    const string Root = "/data";
    const string EndFile = Root + "/" + LogEndFile.FileName;
    const ulong Last = 20;

    readonly SimDisk _disk = new(new Xoshiro256(1));

    [Theory]
    [InlineData("truncated between batches")]
    [InlineData("deleted")]
    [InlineData("an older copy")]
    [InlineData("a flipped bit in the last batch")]
    public void A9_A_last_segment_that_has_lost_its_end_makes_its_groups_suspect_even_after_a_kill(string damage)
    {
        byte[] older;
        using (var storage = Begin(_disk))
        {
            for (ulong i = 1; i < Last; i++) storage.Log.AppendAndSync(Append(G1, Entries(i, i, 1)));
            older = _disk.ReadFile(_disk.LastSegment());
            storage.Log.AppendAndSync(Append(G1, Entries(Last, Last, 1)));
        }

        var path = _disk.LastSegment();
        var bytes = _disk.ReadFile(path);
        var end = bytes.AsSpan().LastIndexOfAnyExcept((byte)0);
        bytes[end] ^= 1;
        if (damage == "deleted") _disk.Delete(path);
        else _disk.WriteFile(path, damage switch { "an older copy" => older, "truncated between batches" => bytes[..(end & -512)], _ => bytes });

        Assert.NotEmpty(StorageInspector.Inspect(_disk, Root, inUse: false).Damages);
        using (var storage = Open(_disk)) Assert.False(Assert.IsType<Suspicion>(storage.Groups.Single().Suspicion).TermIsLost);

        // The suspicion is durable, and the damage is reported only once.
        _disk.Crash();
        using var again = Open(_disk);
        Assert.Empty(again.Damages);
        Assert.NotNull(again.Groups.Single().Suspicion);
    }

    [Fact]
    public void An_older_copy_of_the_whole_log_that_lacks_a_vote_is_rejected_until_the_operator_accepts_the_loss()
    {
        Begin(_disk).Dispose();
        var older = new[] { _disk.LastSegment(), VotesFile }.ToDictionary(path => path, _disk.ReadFile);
        using (var storage = Open(_disk)) storage.Log.AppendAndSync(Vote(G1, term: 5, vote: 2));
        foreach (var (path, bytes) in older) _disk.WriteFile(path, bytes);

        Assert.Throws<FileDamagedException>(() => Open(_disk));
        Assert.Contains("empty the whole data directory", Assert.Throws<FileDamagedException>(() => Open(_disk)).Message, StringComparison.Ordinal);
        _disk.Delete(EndFile);
        using var accepted = Open(_disk);
        Assert.Null(accepted.Groups.Single().Suspicion);
    }

    [Fact]
    public void A_damaged_or_older_record_is_harmless_and_is_replaced()
    {
        Begin(_disk).Dispose();
        var older = _disk.ReadFile(EndFile);
        using (var storage = Open(_disk)) storage.Log.AppendAndSync(Vote(G1, term: 5, vote: 2));
        var sound = _disk.ReadFile(EndFile);
        var flipped = sound.Select(byte[] (value, at) => [.. sound[..at], (byte)(value ^ 0x10), .. sound[(at + 1)..]]);
        foreach (var bytes in flipped.Concat([older, sound[..10], []]))
        {
            _disk.WriteFile(EndFile, bytes);
            using var storage = Open(_disk);
            Assert.Empty(storage.Damages);
            Assert.True(new LogEndFile(_disk, Root).Found?.Position > new LogPosition(1, 3 * 512));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_power_loss_and_no_kill_at_any_step_looks_like_damage(bool losesPower)
    {
        for (var step = 0; step < 150; step++)
        {
            var disk = new SimDisk(new Xoshiro256((ulong)step + 1));
            Begin(disk).Dispose();
            disk.CrashAfterOperations = step;
            Assert.Throws<SimulatedCrashException>(() => WriteUntilCrash(disk));
            if (losesPower) disk.Crash();
            else disk.Kill();
            using var storage = Open(disk);
            Assert.Empty(storage.Damages);
        }

        static void WriteUntilCrash(SimDisk disk)
        {
            var log = Open(disk).Log;
            for (ulong i = 1; i < 100; i++)
            {
                log.AppendAndSync(Append(G1, Entries(i, i, 1, payloadChars: 900)), Vote(G1, term: 2 + (i / 3), vote: 2));
                if (i % 4 == 0) log.Seal();
            }
        }
    }

    [Fact]
    public void The_file_waits_for_the_capability_level_and_for_space()
    {
        using var storage = Open(_disk);
        storage.Log.AppendAndSync(Create(G1));
        storage.Log.Seal();
        Assert.False(_disk.FileExists(EndFile));

        storage.Log.KeepEndFile();
        _disk.IsFull = true;
        storage.Log.AppendAndSync(Append(G1, Entries(1, 1, 1)));
        Assert.Null(new LogEndFile(_disk, Root).Found);
        _disk.IsFull = false;
        storage.Log.Seal();
        Assert.NotNull(new LogEndFile(_disk, Root).Found);
    }

    [Fact]
    public void A15_A_suspicion_that_a_leader_has_caused_outlives_a_restart()
    {
        var suspicion = new Suspicion("it lacks an entry");
        using (var storage = Begin(_disk)) storage.Log.AppendAndSync(Append(G1, Entries(1, 2, 1)) with { Suspected = suspicion });
        using var again = Open(_disk);
        Assert.Equal((suspicion, 2), (again.Groups.Single().Suspicion, again.Groups.Single().Entries.Count));
    }

    static NodeStorage Open(SimDisk disk) => NodeStorage.Open(disk, Root, SmallSegments);

    static NodeStorage Begin(SimDisk disk)
    {
        var storage = Open(disk);
        storage.Log.KeepEndFile();
        storage.Log.AppendAndSync(Create(G1));
        return storage;
    }
}
