using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

/// <summary>Tests nodes without a disk, which may claim only what their process still holds.</summary>
public class InMemoryNodeTests
{
    [Fact]
    public async Task A_node_in_memory_serves_and_is_another_node_after_a_restart()
    {
        await using var cluster = await new ClusterBuilder().InMemory().StartAsync();
        var before = cluster.Nodes[0];
        await PutAsync(before, "k", "v");
        await before.StopAsync();

        var after = await cluster.StartNodeAsync(0);
        await after.Joined.WaitAsync(Soon);

        Assert.NotEqual(before.Uid, after.Uid);
        Assert.NotEqual(before.Membership.ClusterId, after.Membership.ClusterId);
        Assert.False((await GetAsync(after, "k")).Found);
        Assert.False(Directory.Exists(ActorClusterOptions.InMemory));
    }

    // The old UID's vote is lost with its process. With the same UID, the node could vote twice in one term.
    [Fact]
    public async Task B7_A_restarted_node_in_memory_does_not_answer_for_the_one_before_it_and_the_majority_keeps_what_it_acknowledged()
    {
        await using var cluster = await new ClusterBuilder(3).InMemory().Options(o => o.GracePeriod = TimeSpan.FromSeconds(1)).StartAsync();
        for (var i = 0; i < 10; i++) await PutAsync(cluster.Nodes[0], $"k{i}", $"v{i}");
        var before = cluster.Nodes[2].Uid;
        await cluster.Nodes[2].StopAsync();

        var after = await cluster.StartNodeAsync(2);
        await after.Joined.WaitAsync(Soon);
        await cluster.Nodes[0].KnowsAsync(s => s.Members.Values.All(m => m.Uid != before || m.State == MemberState.Removed));

        Assert.NotEqual(before, after.Uid);
        Assert.Equal(cluster.Nodes[0].Membership.ClusterId, after.Membership.ClusterId);
        for (var i = 0; i < 10; i++) Assert.Equal($"v{i}", (await GetAsync(after, $"k{i}")).Value.ToStringUtf8());
    }

    [Fact]
    public async Task Nodes_in_memory_that_join_enough_durable_ones_get_no_replica_and_no_vote()
    {
        await using var cluster = await new ClusterBuilder(3).Options(InMemoryFrom("n4")).StartAsync();
        for (var i = 3; i < 6; i++) await cluster.StartNodeAsync(i);
        await Task.WhenAll(cluster.Nodes.Select(node => node.Joined)).WaitAsync(Soon);

        // A durable node that joins later shows that the replicas have been balanced.
        var durable = await cluster.StartNodeAsync(6);
        await durable.KnowsAsync(
            members => members.Partitions?.Partitions.Any(p => p.Replicas.Contains(durable.Uid.Value)) == true);

        var members = durable.Membership.Current;
        var holders = members.Partitions!.Partitions.SelectMany(p => p.Replicas).Concat(members.CoordinatorVoters.Select(voter => voter.Value));
        Assert.Empty(holders.Intersect(cluster.Nodes[3..6].Select(node => node.Uid.Value)));
    }

    [Fact]
    public async Task A_majority_of_nodes_in_memory_beside_a_durable_one_raises_a_warning()
    {
        await using var cluster = await new ClusterBuilder(3).Options(InMemoryFrom("n2")).StartAsync();
        var node = cluster.Nodes[0];
        await node.KnowsAsync(members => members.Partitions is not null);

        Assert.Equal(
            "4 partition(s) and the coordinator lose their majority if the nodes without a disk restart together: n2, n3",
            Keyspace.PartitionConditions.DisklessMajority(node.Keyspace).Look(false));
    }

    [Fact]
    public async Task A_file_system_in_memory_that_outlives_the_node_is_a_disk()
    {
        var files = new InMemoryFileSystem();
        await using var cluster = await new ClusterBuilder().StartAsync();
        var before = await cluster.RestartAsync(0, node => node.Files(files));
        await PutAsync(before, "k", "v");
        await before.StopAsync();

        var after = await cluster.StartNodeAsync(0, node => node.Files(files));
        await after.Joined.WaitAsync(Soon);

        Assert.Equal(before.Uid, after.Uid);
        Assert.Equal("v", (await GetAsync(after, "k")).Value.ToStringUtf8());
    }

    /// <summary>Keeps the data of the nodes from a name up to "n6" in memory.</summary>
    static Action<ActorClusterOptions> InMemoryFrom(string first) => options =>
    {
        if (string.CompareOrdinal(options.Name, first) >= 0 && options.Name != "n7") options.DataDirectory = ActorClusterOptions.InMemory;
    };

    static async Task PutAsync(ClusterNode node, string key, string value)
    {
        var put = await node.Kv.ExecuteAsync(key, new KvRequest { Put = new KvPut { Key = key, Value = ByteString.CopyFromUtf8(value) } }, Soon);
        Assert.Null(put.Failure);
    }

    static async Task<KvReply> GetAsync(ClusterNode node, string key)
    {
        var get = await node.Kv.ExecuteAsync(key, new KvRequest { Get = new KvGet { Key = key } }, Soon);
        Assert.Null(get.Failure);
        return get;
    }
}
