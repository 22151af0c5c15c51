using ActorCluster.Raft.Storage;
using ActorCluster.Simulation.Disk;
using static ActorCluster.Raft.Tests.Storage.StorageTestData;

namespace ActorCluster.Raft.Tests.Storage;

/// <summary>
/// Tests a restart after the node stopped because a sync failed. The page cache still returns data that is not on the disk and considers it clean.
/// Everything that the restart reads and acts on must still reach the disk before the node continues.
/// </summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class StartAfterFailedSyncTests
{
    [Fact]
    public void The_recovered_log_survives_a_power_loss() => ForEachDisk(60, (disk, fail) =>
    {
        using (var log = NodeLog.Open(disk, StorageTestData.Directory, SmallSegments))
        {
            log.AppendAndSync(Create(G1, Entries(1, 3, 1)));
            log.AppendAndSync(Append(G1, Entries(4, 4, 1)));
            log.Append([Append(G1, Entries(5, 9, 1, payloadChars: 300)), Vote(G1, term: 2, vote: 3)]);
            fail();
            Assert.Throws<IOException>(log.Sync);
        }

        disk.Kill();
        var acknowledged = ReadBack(disk, SmallSegments);
        disk.Crash();
        Assert.Equal(acknowledged, ReadBack(disk, SmallSegments));
    });

    [Fact]
    public void The_second_copy_of_a_vote_survives_a_power_loss() => ForEachDisk(60, (disk, fail) =>
    {
        using (var log = NodeLog.Open(disk, StorageTestData.Directory, SmallSegments))
        {
            log.AppendAndSync(Create(G1));
            log.Append([Vote(G1, term: 2, vote: 3)]);
            fail();
            fail(); // the log's own sync comes first
            Assert.Throws<IOException>(log.Sync);
        }

        disk.Kill();
        NodeLog.Open(disk, StorageTestData.Directory, SmallSegments).Dispose();
        disk.Crash();
        using var votes = VoteCopy.OpenToRead(disk, VotesDirectory)!;
        Assert.Equal((2UL, 3UL), (votes.Find(G1)!.Value.Term, votes.Find(G1)!.Value.Vote.Value));
    });

    /// <summary>
    /// Recovery clears a batch that a crash tore. If that write does not reach the disk, the batch must not reappear after later writes.
    /// </summary>
    [Fact]
    public void Truncated_data_does_not_reappear() => ForEachDisk(Sweep.Size("CUT_OFF_DISKS", usual: 400, large: 3_000), (disk, fail) =>
    {
        using (var log = NodeLog.Open(disk, StorageTestData.Directory, SmallSegments))
        {
            log.AppendAndSync(Create(G1, Entries(1, 1, 1)));
            log.Seal();
            log.Append([Append(G1, Entries(2, 2, 1))]);
            log.Append([Append(G1, Entries(3, 3, 1))]);
            log.Append([Append(G1, Entries(4, 4, 1))]);
        }

        disk.Crash();
        fail();
        fail(); // the directory is synced first
        try
        {
            NodeLog.Open(disk, StorageTestData.Directory, SmallSegments).Dispose();
        }
        catch (IOException)
        {
            // The next sync, of the cleared range, failed.
        }

        disk.Kill();
        int before;
        using (var log = NodeLog.Open(disk, StorageTestData.Directory, SmallSegments))
        {
            before = log.Recovered[0].Entries.Count;
            log.Append([Vote(G1, term: 3, vote: 1)]);
        }

        disk.Crash();
        using var last = NodeLog.Open(disk, StorageTestData.Directory, SmallSegments);
        Assert.Empty(last.Damages);
        Assert.Equal(before, last.Recovered[0].Entries.Count);
    });

    /// <summary>
    /// Runs a test on several disks, each of which keeps a different part of the data covered by a failed sync. The first call of the test's action
    /// makes the next sync fail, and each further call lets one more sync succeed first.
    /// </summary>
    static void ForEachDisk(int disks, Action<SimDisk, Action> test)
    {
        for (ulong seed = 1; seed <= (ulong)disks; seed++)
        {
            var disk = new SimDisk(new Xoshiro256(seed));
            test(disk, () => disk.FailSyncAfter = disk.FailSyncAfter is { } after ? after + 1 : 0);
        }
    }
}
