using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Raft.Tests.Actors;

/// <summary>Tests on real nodes with default settings that small writes cost no more because a group holds much data.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class LargeStateTests
{
    [Fact]
    public async Task Small_writes_do_not_rewrite_a_large_snapshot()
    {
        await using var cluster = await StartWithDataAsync(nodes: 1, new RaftOptions());
        var node = await cluster.LeaderAsync();
        var snapshot = node.Replica.Status.SnapshotIndex;
        await WriteAsync(cluster, count: 25_000, bytes: 20);
        Assert.Equal(snapshot, node.Replica.Status.SnapshotIndex);

        await WriteAsync(cluster, count: 40, bytes: 100_000);
        await node.UntilAsync(status => status.SnapshotIndex > snapshot);
    }

    [Fact]
    public async Task A_former_leader_that_missed_40_000_small_writes_receives_the_writes()
    {
        await using var cluster = await StartWithDataAsync(nodes: 3, new RaftOptions());
        var absent = await cluster.LeaderAsync();
        await absent.StopAsync();
        var before = absent.Replica.Status;
        await WriteAsync(cluster, count: 40_000, bytes: 20);
        await SnapshotAsync(cluster);

        var returned = await cluster.StartNodeAsync(absent.Uid.Value);
        await returned.ReadAsync();

        // A received snapshot would have replaced the entries.
        Assert.InRange(returned.Replica.Status.AppliedEntries, 40_000UL, 50_000UL);
        Assert.Equal(before.SnapshotIndex, returned.Replica.Status.SnapshotIndex);
        foreach (var node in cluster.Nodes.Where(node => node != returned)) await node.UntilAsync(status => status.LogBytes < 100_000);
    }

    static async Task<TestCluster> StartWithDataAsync(int nodes, RaftOptions options)
    {
        var cluster = new TestCluster(nodes, options) { Files = new InMemoryFileSystem() };
        for (var uid = 1; uid <= nodes; uid++) await cluster.StartNodeAsync((ulong)uid);
        await WriteAsync(cluster, count: 80, bytes: 100_000);
        await SnapshotAsync(cluster);
        return cluster;
    }

    static async Task SnapshotAsync(TestCluster cluster)
    {
        foreach (var node in cluster.Nodes.Where(node => node.Up))
        {
            await node.ReadAsync();
            var applied = node.Replica.Status.AppliedIndex;
            await node.UntilAsync(status =>
            {
                if (status.SnapshotIndex < applied) node.Host.AskForSnapshot(TestCluster.Group);
                return status.SnapshotIndex >= applied;
            });
        }
    }

    static async Task WriteAsync(TestCluster cluster, int count, int bytes)
    {
        var (word, ct) = (ByteString.CopyFromUtf8(new string('x', bytes)), TestCluster.Soon());
        while (count > 0)
        {
            var leader = await cluster.LeaderAsync();
            var results = await Task.WhenAll(Enumerable.Range(0, Math.Min(count, 1000)).Select(_ => leader.Replica.ReplicateAsync(word, ct)));
            count -= results.Count(result => result.Outcome == ProposalOutcome.Committed);
            ct.ThrowIfCancellationRequested();
        }
    }
}
