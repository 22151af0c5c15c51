using ActorCluster.Protocol.Admin;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Client.Tests;

public sealed class SlowAdminTests
{
    [Fact]
    public async Task A_split_that_outlasts_an_attempt_is_requested_only_once()
    {
        var disk = new StallingDisk();
        var time = new JumpingTime();
        await using var cluster = await new ClusterBuilder().Files(disk).StartAsync();
        await using var client = await ActorClusterClient.ConnectAsync(cluster.Addresses, new() { RequestTimeout = WaitTimeout, Time = time });
        await cluster.Nodes[0].KnowsAsync(members => members.Partitions!.Partitions.All(p => p.Holders.Count == 0));

        disk.IsStalled = true;
        var split = client.Admin.ChangePartitionAsync(new ChangePartition());
        try
        {
            await UntilAsync(() => disk.IsWaiting);
            for (var round = 0; round < 3; round++)
            {
                time.Jump(TimeSpan.FromSeconds(2));
                await client.Admin.MembersAsync();
            }
        }
        finally
        {
            disk.IsStalled = false;
        }

        await split;
        await UntilAsync(() => cluster.Nodes[0].Partitions().Partitions_.Count == 5);
    }

    sealed class StallingDisk() : FileSystemDecorator(OsFileSystem.Instance)
    {
        public volatile bool IsStalled, IsWaiting;

        public override IStorageFile Open(string path, FileOpening mode) => new StallingFile(this, Files.Open(path, mode));

        sealed class StallingFile(StallingDisk disk, IStorageFile file) : StorageFileDecorator(file)
        {
            public override void Sync()
            {
                disk.IsWaiting = disk.IsStalled;
                SpinWait.SpinUntil(() => !disk.IsStalled);
                base.Sync();
            }
        }
    }
}
