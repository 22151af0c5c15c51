using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

public class FullDiskTests
{
    /// <summary>Two of three nodes have free space, so all writes must continue, including those to partitions that the third node leads.</summary>
    [Fact]
    public async Task A_node_whose_disk_is_full_transfers_its_leaderships_and_regains_none()
    {
        await using var cluster = await InProcessCluster.StartAsync(2, configure: options =>
        {
            options.LeaderBalanceAfter = TimeSpan.FromMilliseconds(100);
            options.PlacementInterval = TimeSpan.FromMilliseconds(50);
        });
        // Enough space for one log segment, its reserve, and a little for everything else.
        var full = await cluster.StartNodeAsync(2, files: new InMemoryFileSystem(140 * 1024 * 1024));
        cluster.Nodes.Add(full);
        await full.Joined.WaitAsync(Soon);
        await UntilAsync(() => full.Groups.Any(g => g.Status.Role == RaftRole.Leader), () => Describe(full));

        var value = ByteString.CopyFrom(new byte[1024 * 1024]);
        var refused = 0;
        for (var i = 0; i < 100; i++)
            if ((await PutAsync($"k{i % 8}", value)).Failure is not null) refused++;
        await UntilAsync(() => full.Groups.All(g => g.Status.Role != RaftRole.Leader), () => Describe(full));
        Assert.True(refused < 50, $"{refused} writes were refused");
        for (var i = 0; i < 50; i++) Assert.Null((await PutAsync($"small-{i}", ByteString.CopyFromUtf8("x"))).Failure);
        Assert.All(full.Groups, g => Assert.NotEqual(RaftRole.Leader, g.Status.Role));

        async Task<KvReply> PutAsync(string key, ByteString bytes) =>
            await cluster.Nodes[0].Kv.ExecuteAsync(key, new KvRequest { Put = new KvPut { Key = key, Value = bytes } }, Soon);
    }

    static string Describe(ClusterNode node) => $"{string.Join(", ", node.Groups.Select(g => g.Status))}\n{node.Partitions()}";
}
