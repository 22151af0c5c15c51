using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

/// <summary>A node that lost its disk is a new node and must not act as the old one.</summary>
public sealed class WipedDiskTests
{
    [Fact]
    public async Task A_wiped_node_loses_no_acknowledged_write_and_casts_no_vote_in_an_old_group()
    {
        // The node gets no new replicas.
        using var cluster = await new ProcessClusterBuilder(Partitions: 4, "--placement-interval", "24h").StartAsync();
        var (leader, wiped, oldUid, keys) = await WriteAndWipeAsync(cluster);
        // The node rejoins with a new UID.
        await cluster.EventuallyAsync(async () =>
        {
            var members = await wiped.Http.MembersAsync();
            if (members is null) return $"{wiped.Name} does not respond";
            var mine = members.Members.Where(m => m.Name == wiped.Name).ToList();
            return mine.Any(m => m.Uid != oldUid) ? null : $"{wiped.Name} knows itself only as {string.Join(", ", mine)}";
        });
        foreach (var key in keys)
        {
            var response = await leader.Http.GetAsync(key, HttpNode.LongDeadlineMs);
            Assert.True(response.Value == key, $"{key}: {response}");
        }

        await ClusterHealth.AssertShowsLossesAsync(cluster.Nodes);

        // One of three voters remains in each old group. The wiped node's vote would form a majority, so it must not vote.
        var last = cluster.Nodes.Single(n => n != leader && n != wiped);
        cluster.Kill(leader);
        for (var attempt = 0; attempt < 3; attempt++)
        {
            var write = await last.Http.PutAsync("w-minority", "1", deadlineMs: 2000);
            Assert.False(write.IsOk, $"a group elected a leader with one of its three voters: {write}");
            Assert.NotEqual(Answer.Hung, write.Code);
        }

        Assert.DoesNotContain((await last.Http.GroupsAsync())!, g => g.IsPartition && g.Leads); // in the coordinator group the new node may vote
        cluster.Start(leader);
        foreach (var key in keys) await IsKeptAsync(cluster, last, key);
    }

    /// <summary>As a new member, the node gets the replicas of the member it replaces, with all their data, and then its votes count.</summary>
    [LongFact("ALL_FORMS")]
    public async Task A_wiped_node_is_given_replicas_again_and_the_cluster_survives_the_next_loss()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 4, "--placement-interval", "100ms").StartAsync();
        var (leader, wiped, oldUid, keys) = await WriteAndWipeAsync(cluster);

        await cluster.EventuallyAsync(async () =>
        {
            if (await leader.Http.PartitionsAsync() is not { } partitions) return "the partitions are not shown";
            return partitions.All(p => p.IsSettled && p.Replicas.Count == 3 && !p.Replicas.Contains(oldUid))
                ? null
                : $"replicas are {string.Join("; ", partitions)}";
        });
        await cluster.ServesAsync();

        cluster.Kill(leader);
        foreach (var key in keys) await IsKeptAsync(cluster, wiped, key);
    }

    [Fact]
    public async Task Two_wiped_nodes_of_three_never_form_a_second_cluster()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 1).StartAsync();
        await cluster.WriteAsync(cluster.Nodes[0], "kept", "1");
        var clusterId = (await cluster.Nodes[2].Http.MembersAsync())!.ClusterId;
        Assert.NotEqual("", clusterId);
        foreach (var node in cluster.Nodes) cluster.Kill(node);
        foreach (var node in cluster.Nodes.Take(2)) node.Wipe();
        foreach (var node in cluster.Nodes) cluster.Start(node);
        foreach (var node in cluster.Nodes)
            await cluster.EventuallyAsync(async () => await node.Http.MembersAsync() is null ? $"{node.Name} is still starting" : null);

        // Observe for a while, because no event proves that something never happens.
        var answered = 0;
        using var watch = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        for (var sample = 0; sample < 60 && answered < 20; sample++)
        {
            await watch.WaitForNextTickAsync();
            foreach (var node in cluster.Nodes.Take(2))
            {
                if (await node.Http.MembersAsync() is not { } members) continue;
                answered++;
                Assert.True(members.ClusterId == "" || members.ClusterId == clusterId, $"{node.Name} formed {members.ClusterId} beside {clusterId}");
                Assert.False((await node.Http.HealthAsync()).IsOk, $"{node.Name} claims to serve");
            }
        }

        Assert.True(answered > 0, $"no wiped node ever responded\n{cluster.Logs()}");
        foreach (var node in cluster.Nodes)
        {
            var write = await node.Http.PutAsync("second", "1", deadlineMs: 1000);
            Assert.False(write.IsOk, $"{node.Name} acknowledged a write: {write}");
            Assert.NotEqual(Answer.Hung, write.Code);
        }
    }

    static Task IsKeptAsync(ProcessCluster cluster, NodeProcess node, string key) => cluster.EventuallyAsync(async () =>
    {
        var response = await node.Http.GetAsync(key);
        if (response.IsNotFound) Assert.Fail($"{key} is lost");
        return response.Value == key ? null : $"{key}: {response}";
    });

    /// <summary>Writes keys through the node that leads most, then kills and wipes another node and starts it again.</summary>
    static async Task<(NodeProcess Leader, NodeProcess Wiped, string OldUid, IReadOnlyList<string> Keys)> WriteAndWipeAsync(ProcessCluster cluster)
    {
        var (leader, wiped) = await cluster.LeadersAsync();
        var keys = Enumerable.Range(0, 20).Select(i => $"w{i}").ToList();
        foreach (var key in keys) await cluster.WriteAsync(leader, key, key);
        var oldUid = (await leader.Http.MembersAsync())!.Members.Single(m => m.Name == wiped.Name).Uid;
        cluster.Kill(wiped);
        wiped.Wipe();
        cluster.Start(wiped);
        return (leader, wiped, oldUid, keys);
    }
}
