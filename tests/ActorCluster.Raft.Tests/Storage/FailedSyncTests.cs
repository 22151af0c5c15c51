using ActorCluster.Raft.Storage;
using ActorCluster.Testing.Disks;
using static ActorCluster.Raft.Tests.Storage.StorageTestData;

namespace ActorCluster.Raft.Tests.Storage;

/// <summary>Tests that a failed sync is reported to every component that relies on it.</summary>
public sealed class FailedSyncTests
{
    [Fact]
    public void A_sync_that_the_system_rejects_is_not_treated_as_durable()
    {
        if (OperatingSystem.IsWindows()) return;
        using var device = OsFileSystem.Instance.Open("/dev/null", FileOpening.ReadWrite); // fsync(2): EINVAL
        Assert.Contains("sync '/dev/null'", Assert.Throws<IOException>(device.Sync).Message, StringComparison.Ordinal);
    }

    [ThinDiskFact]
    public void A_thin_disk_that_is_full_fails_the_log_and_its_votes_the_snapshots_and_the_small_files()
    {
        using var disk = new ThinDisk();
        using var storage = NodeStorage.Open(OsFileSystem.Instance, disk.Path, new NodeLogOptions(SegmentBytes: 768 * 1024));
        using var votes = VoteCopy.Open(OsFileSystem.Instance, Path.Combine(disk.Path, "votes"));
        var identity = new AtomicFile(OsFileSystem.Instance, Path.Combine(disk.Path, "identity"));
        storage.Log.AppendAndSync(Create(G1, Entries(1, 1, 1)));
        identity.Write("before"u8);
        disk.Exhaust();

        // These errors must be fatal for the caller, so none of them may be a retryable disk-full error. The entry is larger than the
        // space that the log has zeroed in advance, which the disk already holds.
        Assert.Throws<IOException>(() => storage.Log.AppendAndSync(Append(G1, Entries(2, 2, 1, payloadChars: 600_000))));
        Assert.Throws<IOException>(() => storage.Snapshots.Save(G1, Meta(1, 1), content => content.Write(new byte[10_000])));
        Assert.Throws<IOException>(() => identity.Write("after"u8));
        Assert.Throws<IOException>(() =>
        {
            for (ulong group = 1; group < 10; group++) votes.Write(new(group), term: 1, new(1), Config(1));
            votes.Sync();
        });
    }
}
