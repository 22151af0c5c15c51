using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

/// <summary>
/// Tests that partition replicas follow membership changes on complete nodes, with joint consensus in every group and no acknowledged write lost.
/// </summary>
public class ReplicaPlacementTests
{
    const int Keys = 40;

    [Fact]
    public async Task A_node_that_joins_gets_replicas_and_serves_what_was_written_before()
    {
        await using var cluster = await new ClusterBuilder(2).Options(Quick).StartAsync();
        await WriteAsync(cluster.Nodes[0]);
        await cluster.AddNodeAsync();
        await cluster.Nodes[0].KnowsAsync(members => Settled(members) && Loads(members) is [4, 4, 4]);

        // Before, both nodes were needed; now any one may fail, including one that supplied the data.
        await cluster.Nodes[0].StopAsync();
        await ReadAsync(cluster.Nodes[1]);
        await ReadAsync(cluster.Nodes[2]);
    }

    [Fact]
    public async Task A_permanently_lost_node_is_replaced_by_a_spare_one()
    {
        await using var cluster = await new ClusterBuilder(3).Options(Quick).StartAsync();
        await WriteAsync(cluster.Nodes[0]);
        await cluster.AddNodeAsync();
        await cluster.Nodes[0].KnowsAsync(members => Settled(members) && Loads(members) is [3, 3, 3, 3]);

        await cluster.Nodes[1].StopAsync();
        await cluster.Nodes[0].SeesAsync("n2", MemberState.Removed);
        await cluster.Nodes[0].KnowsAsync(members => Settled(members) && Loads(members) is [4, 4, 4]);

        // Every partition has three live replicas again, so another node may fail.
        await cluster.Nodes[2].StopAsync();
        await ReadAsync(cluster.Nodes[0]);
        await ReadAsync(cluster.Nodes[3]);
    }

    /// <summary>
    /// Replaces nodes as a scheduler does when they have no volumes: it waits either for each to be ready or only for its process to run.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Replacing_every_node_by_a_blank_one_loses_nothing(bool waitsUntilReady)
    {
        await using var cluster = await new ClusterBuilder(3).Options(Quick).StartAsync();
        await WriteAsync(cluster.Nodes[0]);
        for (var i = 0; i < 3; i++)
        {
            await cluster.Nodes[i].PrepareStopAsync(Soon);
            await cluster.Nodes[i].StopAsync();
            cluster.Wipe(i);
            var blank = await cluster.StartNodeAsync(i);
            await blank.Joined.WaitAsync(Soon);
            if (waitsUntilReady)
                await blank.KnowsAsync(_ => blank.Partitions().Partitions_.Count > 0 && blank.Members().Lacking.Count == 0);
        }

        foreach (var node in cluster.Nodes) await ReadAsync(node);
    }

    [Fact]
    public async Task A_node_that_leaves_hands_its_replicas_over_first_and_keeps_nothing_of_them()
    {
        await using var cluster = await new ClusterBuilder(3).Options(Quick).StartAsync();
        await WriteAsync(cluster.Nodes[0]);
        await cluster.AddNodeAsync();
        await cluster.Nodes[0].KnowsAsync(members => Settled(members) && Loads(members) is [3, 3, 3, 3]);

        var leaver = cluster.Nodes[1];
        Assert.Equal("left", await leaver.Membership.LeaveAsync(Soon));
        Assert.Equal([4, 4, 4], Loads(leaver.Membership.Current));
        await UntilAsync(() => leaver.Groups.Count == 0);
        await leaver.StopAsync();
        Assert.All(cluster.OnDisk(1), group => Assert.True(group is { Suspicion.IsForgotten: true, Entries.Count: 0, Snapshot: null }));

        // The cluster no longer depends on the node that left, so another node may fail.
        await cluster.Nodes[2].StopAsync();
        await ReadAsync(cluster.Nodes[0]);
        await ReadAsync(cluster.Nodes[3]);
    }

    /// <summary>
    /// The node's replicas were replaced while it was down. It finds them on its disk and is assigned some of the same groups again.
    /// </summary>
    [Fact]
    public async Task A_node_that_comes_back_after_its_removal_forgets_its_old_replicas_and_gets_new_ones()
    {
        await using var cluster = await new ClusterBuilder(3).Options(Quick).StartAsync();
        await WriteAsync(cluster.Nodes[0]);
        await cluster.AddNodeAsync();
        await cluster.Nodes[1].StopAsync();
        await cluster.Nodes[0].SeesAsync("n2", MemberState.Removed);
        await cluster.Nodes[0].KnowsAsync(members => Settled(members) && Loads(members) is [4, 4, 4]);

        var back = await cluster.StartNodeAsync(1);
        await back.Joined.WaitAsync(Soon);
        await back.KnowsAsync(members => Settled(members) && Loads(members) is [3, 3, 3, 3]);
        await UntilAsync(() => back.Groups.Count(g => g.Id.Value >= GroupId.FirstPartition) == 3);
        await UntilAsync(() => back.Groups.All(g => g.Status is { Suspicion: null, IsLeftOut: false }));
        await cluster.Nodes[0].StopAsync();
        await ReadAsync(back);
        await back.StopAsync();
        Assert.Equal(3, cluster.OnDisk(1).Count(g => g.Group.Value >= GroupId.FirstPartition && g.Suspicion is null));
    }

    /// <summary>While replicas move, the node that drives the moves, the source nodes and the target node are restarted in turn.</summary>
    [Fact]
    public async Task Moves_continue_whichever_node_restarts()
    {
        await using var cluster = await new ClusterBuilder(3).Partitions(8).Options(options =>
        {
            Quick(options);
            options.GracePeriod = TimeSpan.FromMinutes(5);
        }).StartAsync();
        await WriteAsync(cluster.Nodes[0]);
        await cluster.StartNodeAsync(3);
        for (var i = 0; i < 4; i++)
        {
            var observer = cluster.Nodes[(i + 1) % 4];
            await observer.KnowsAsync(
                members => members.Partitions is not null && (!Settled(members) || Loads(members) is [6, 6, 6, 6]));
            await cluster.RestartAsync(i);
        }

        foreach (var node in cluster.Nodes) await node.KnowsAsync(members => Settled(members) && Loads(members) is [6, 6, 6, 6]);
        await UntilAsync(() => cluster.Nodes.All(n => n.Groups.Count(g => g.Id.Value >= GroupId.FirstPartition) == 6));
        await cluster.Nodes[0].StopAsync();
        await ReadAsync(cluster.Nodes[3]);
    }

    /// <summary>
    /// One node of three survives and continues alone after a forced recovery. The others return empty, and every group grows back to its full size.
    /// </summary>
    [Fact]
    public async Task After_a_forced_recovery_the_groups_regrow_automatically()
    {
        await using var cluster = await new ClusterBuilder(3).Options(Quick).StartAsync();
        await WriteAsync(cluster.Nodes[0]);
        foreach (var node in cluster.Nodes) await node.StopAsync();
        cluster.RecoverAlone(0);
        cluster.Wipe(1);
        cluster.Wipe(2);

        for (var i = 0; i < 3; i++) await cluster.StartNodeAsync(i);
        await Task.WhenAll(cluster.Nodes.Select(n => n.Joined)).WaitAsync(Soon);
        await cluster.Nodes[0].KnowsAsync(members => Settled(members) && Loads(members) is [4, 4, 4]);
        await UntilAsync(() => cluster.Nodes[0].Groups.All(g => g.Status.Voters.Count == 3));
        await cluster.Nodes[0].StopAsync();
        await ReadAsync(cluster.Nodes[1]);
    }

    /// <summary>Leaders that moved because of a failure return to their preferred nodes.</summary>
    [Fact]
    public async Task Leaders_are_even_again_after_a_node_was_away()
    {
        await using var cluster = await new ClusterBuilder(3).Partitions(6).Options(options =>
        {
            Quick(options);
            options.GracePeriod = TimeSpan.FromMinutes(5);
            options.LeaderBalanceAfter = TimeSpan.FromMilliseconds(300);
        }).StartAsync();
        await UntilAsync(() => Leads(cluster) is [2, 2, 2]);
        await cluster.Nodes[1].StopAsync();
        await UntilAsync(() => Leads(cluster) is [_, 0, _] leads && leads.Sum() == 6);
        await cluster.StartNodeAsync(1);
        await UntilAsync(() => Leads(cluster) is [2, 2, 2]);
    }

    /// <summary>How many partitions each node leads.</summary>
    static int[] Leads(InProcessCluster cluster) =>
        [.. cluster.Nodes.Select(n => n.Groups.Count(g => g.Id.Value >= GroupId.FirstPartition && g.Status.LeaderReady))];

    static void Quick(ActorClusterOptions options)
    {
        options.PlacementInterval = TimeSpan.FromMilliseconds(50);
        options.GracePeriod = TimeSpan.FromSeconds(1);
    }

    static bool Settled(MembershipSnapshot members) => members.Partitions!.Partitions.All(p => p.Holders.Count == 0);

    /// <summary>Returns the number of replicas assigned to each Up member, in name order.</summary>
    static int[] Loads(MembershipSnapshot members) =>
    [
        .. members.Members.Values.Where(m => m.CommittedState == MemberState.Up).OrderBy(m => m.Name, StringComparer.Ordinal)
            .Select(m => members.Partitions!.Partitions.Count(p => p.Replicas.Contains(m.Uid.Value))),
    ];

    static async Task WriteAsync(ClusterNode node)
    {
        for (var i = 0; i < Keys; i++)
        {
            var put = await node.Kv.ExecuteAsync(
                $"k{i}", new KvRequest { Put = new KvPut { Key = $"k{i}", Value = ByteString.CopyFromUtf8($"v{i}") } }, Soon);
            Assert.Null(put.Failure);
        }
    }

    static async Task ReadAsync(ClusterNode node)
    {
        for (var i = 0; i < Keys; i++)
        {
            var get = await node.Kv.ExecuteAsync($"k{i}", new KvRequest { Get = new KvGet { Key = $"k{i}" } }, Soon);
            Assert.Null(get.Failure);
            Assert.Equal($"v{i}", get.Value.ToStringUtf8());
        }
    }
}
