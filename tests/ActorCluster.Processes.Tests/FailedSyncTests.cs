using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Disks;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>A node whose disk cannot make a write durable does not acknowledge it, and stops with the exit code for a storage failure.</summary>
public sealed class FailedSyncTests(ITestOutputHelper output)
{
    /// <summary>A value larger than the free space in the log's last page.</summary>
    static readonly string Value = new('v', 20_000);

    /// <summary>The disk still stores the writes that fit into the 512 KiB that the log has zeroed in advance.</summary>
    [ThinDiskFact]
    public Task A_node_on_a_thin_disk_that_is_full_acknowledges_nothing_and_stops() =>
        AcknowledgesNothingAsync(new FullThinDisk(), storableWrites: 512 * 1024 / Value.Length);

    [PreloadedFsyncFact]
    public Task A_node_whose_fsync_fails_acknowledges_nothing_and_stops() => AcknowledgesNothingAsync(new PreloadedFsync(), storableWrites: 0);

    async Task AcknowledgesNothingAsync(FailingDisk disk, int storableWrites)
    {
        output.WriteLine($"syncs fail by {disk.GetType().Name}");
        using (disk)
        {
            using var cluster = await new ProcessClusterBuilder(Partitions: 1)
            {
                Nodes = 1,
                Directory = disk.Directory,
                Configure = settings => settings with { Within = disk.Within },
            }.StartAsync();
            var node = cluster.Nodes[0];
            await cluster.WriteAsync(node, "before", Value);
            cluster.MayEnd(node);
            disk.Break();
            var acknowledged = 0;
            while ((await node.Http.PutAsync($"after-{acknowledged}", Value, deadlineMs: 10_000)).IsOk)
                Assert.True(++acknowledged <= storableWrites, "a write was acknowledged that no disk holds");

            Assert.Equal(3, await node.EndAsync());
            Assert.Contains("storage failed", node.Log(), StringComparison.Ordinal);
            disk.Mend();
            disk.LosePower();
            await cluster.RestartAsync(node);
            await cluster.ReadsAsync("before", Value);
            for (var i = 0; i < acknowledged; i++) await cluster.ReadsAsync($"after-{i}", Value);
        }
    }
}
