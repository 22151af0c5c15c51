using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;
using ActorCluster.Simulation.Disk;
using static ActorCluster.Raft.Tests.Storage.StorageTestData;

namespace ActorCluster.Raft.Tests.Storage;

/// <summary>
/// Faults A8: tests that every reader reports a file that ends early as truncated, and does not mistake a short read for the end of the file.
/// </summary>
public class TruncatedFileTests
{
    const string Root = "/data";
    const string SmallFile = Root + "/identity";

    readonly SimDisk _disk = new(new Xoshiro256(1)) { ShortReads = 0.5 };

    public TruncatedFileTests() => _disk.CreateDirectory(Root);

    [Fact]
    public void A8_A_small_file_truncated_anywhere_is_reported()
    {
        new AtomicFile(_disk, SmallFile).Write("who this node is"u8);
        var whole = _disk.ReadFile(SmallFile);
        Assert.Equal("who this node is"u8.ToArray(), new AtomicFile(_disk, SmallFile).Read());
        for (var length = 0; length < whole.Length; length++)
        {
            _disk.WriteFile(SmallFile, whole.AsSpan(0, length));
            Assert.Equal(SmallFile, Assert.Throws<FileDamagedException>(() => new AtomicFile(_disk, SmallFile).Read()).Path);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [InlineData(40)]
    [InlineData(100_000)]
    [InlineData(270_000)]
    public void A8_A12_A_snapshot_that_ends_early_makes_its_group_suspect_by_name(int length)
    {
        string path;
        using (var storage = NodeStorage.Open(_disk, Root))
        {
            storage.Log.AppendAndSync(Create(G1, Entries(1, 3, 1)));
            var meta = storage.Snapshots.Save(G1, Meta(2, 1), stream => stream.Write(new byte[300_000]));
            storage.Log.AppendAndSync(new LogWrite(G1, HardState: null, [], Snapshot: meta));
            path = Path.Combine(Root, "snapshots", _disk.ListFiles(Root + "/snapshots").Single());
        }

        _disk.WriteFile(path, _disk.ReadFile(path).AsSpan(0, length));
        using var again = NodeStorage.Open(_disk, Root);
        Assert.Contains(Path.GetFileName(path), Assert.Single(again.Damages).ToString(), StringComparison.Ordinal);
        Assert.NotNull(again.Groups.Single().Suspicion);
    }

    [Fact]
    public void A9_A_segment_shorter_than_the_next_one_records_is_reported_as_truncated()
    {
        using (var log = NodeLog.Open(_disk, StorageTestData.Directory, SmallSegments))
        {
            log.AppendAndSync(Create(G1));
            for (ulong i = 1; i <= 40; i++) log.AppendAndSync(Append(G1, Entries(i, i, 1, payloadChars: 200)));
        }

        var path = Path.Combine(StorageTestData.Directory, _disk.Segments()[0]);
        _disk.WriteFile(path, _disk.ReadFile(path).AsSpan(0, 3 * 512));
        using var again = NodeLog.Open(_disk, StorageTestData.Directory, SmallSegments);
        Assert.Contains(again.Damages, d => d.ToString().Contains("truncated at 1536", StringComparison.Ordinal));
        Assert.NotNull(again.Recovered.Single().Suspicion);
    }

    /// <summary>A log from before capability level 11 has no record of its end. A cut exactly between two batches then leaves no trace.</summary>
    [Fact]
    public void A9_A_last_segment_that_ends_within_a_batch_is_not_taken_for_a_torn_tail()
    {
        using (var log = NodeLog.Open(_disk, StorageTestData.Directory, SmallSegments))
        {
            log.AppendAndSync(Create(G1));
            log.AppendAndSync(Append(G1, Entries(1, 3, 1, payloadChars: 300)));
        }

        var (path, votes) = (_disk.LastSegment(), _disk.ReadFile(VotesFile));
        var whole = _disk.ReadFile(path);

        // The last batch takes three sectors, after the header, the table and the first batch.
        for (var length = (3 * 512) + 1; length < 6 * 512; length += length % 512 == 1 ? 511 : 1)
        {
            var disk = new SimDisk(new Xoshiro256(1));
            disk.CreateDirectory(VotesDirectory);
            disk.WriteFile(VotesFile, votes);
            disk.WriteFile(path, whole.AsSpan(0, length));
            using var log = NodeLog.Open(disk, StorageTestData.Directory, SmallSegments);
            Assert.Contains($"truncated at {length}", log.Recovered.Single().Suspicion?.Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A8_A_second_copy_of_votes_that_ends_within_a_sector_is_reported_but_partly_reserved_space_is_not()
    {
        using (var log = NodeLog.Open(_disk, StorageTestData.Directory)) log.AppendAndSync(Create(G1), Create(G2), Vote(G1, term: 5, vote: 2));
        var whole = _disk.ReadFile(VotesFile);

        _disk.WriteFile(VotesFile, whole.AsSpan(0, whole.Length - 700));
        using (var log = NodeLog.Open(_disk, StorageTestData.Directory)) Assert.Empty(log.Damages);

        _disk.WriteFile(VotesFile, whole.AsSpan(0, 512 + 512 + 100));
        using (var log = NodeLog.Open(_disk, StorageTestData.Directory))
        {
            Assert.Contains(log.Damages, d => d.File == "votes" && d.ToString().Contains("middle of a sector", StringComparison.Ordinal));
            Assert.All(log.Recovered, g => Assert.Null(g.Suspicion));
        }

        // The vote copy has been completely rewritten.
        using var again = NodeLog.Open(_disk, StorageTestData.Directory);
        Assert.Empty(again.Damages);
        Assert.Equal(new NodeUid(2), again.Recovered.First(g => g.Group == G1).HardState.Vote);
    }
}
