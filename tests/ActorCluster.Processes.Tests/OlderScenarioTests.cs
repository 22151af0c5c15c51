using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

/// <summary>
/// Runs multi-node scenarios on real processes through the legacy key-value and table APIs. Each test leaves three serving nodes.
/// </summary>
[Collection(SharedClustersCollection.Name)]
public sealed class OlderScenarioTests(SharedClusters clusters)
{
    const string Long = "ALL_FORMS";

    [Fact]
    public async Task Legacy_clients_find_the_leader_before_and_after_it_is_killed()
    {
        var cluster = await clusters.GetAsync(16);
        var client = new OlderClient(cluster);
        var (leader, followers) = await client.LeaderAsync();
        var (x, y, table) = (SharedClusters.Key("x", 0), SharedClusters.Key("y", 0), SharedClusters.Key("music", 0));

        var refused = await client.SetAsync(followers[0], x, "10");
        Assert.Equal(
            (409, "not_leader", leader.Name),
            (refused.Status, refused.Body.GetProperty("error").GetString(), refused.Body.GetProperty("leaderId").GetString()));
        Assert.Equal(
            200,
            (await client.SendAsync(HttpMethod.Put, refused.Body.GetProperty("leader").GetString() + "/set", new { key = x, value = "10" })).Status);
        await client.ReadsAsync(x, "10");
        await client.DoneAsync(followers[0], "create-table", new { table_name = table, partition_key_name = "Artist", sort_key_name = "SongTitle" });
        await client.DoneAsync(
            followers[1], "put-item", new { table_name = table, item = new { Artist = "Journey", SongTitle = "Don't Stop Believin'" } });

        cluster.Kill(leader);
        await client.WriteAsync(y, "20");
        await cluster.RestartAsync(leader);
        await client.ReadsAsync(x, "10");
        await client.ReadsAsync(y, "20");
        foreach (var node in cluster.Nodes)
            await client.DoneAsync(node, "get-item", new { table_name = table, partition_key = "Journey", sort_key = "Don't Stop Believin'" });
    }

    [LongFact(Long)]
    public async Task A1_A2_One_leader_and_two_followers_remain_stable()
    {
        var (cluster, client) = await StartAsync();
        await cluster.BalanceLeadersAsync();
        var (leader, followers) = await client.LeaderAsync();
        Assert.Equal(2, followers.Count);
        using var second = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var sample = 0; sample < 15; sample++)
        {
            await second.WaitForNextTickAsync();
            foreach (var node in cluster.Nodes)
            {
                var status = await client.StatusAsync(node);
                Assert.Equal((node == leader ? "leader" : "follower", leader.Name), (status!.State, status.LeaderId));
            }
        }
    }

    [LongFact(Long)]
    public async Task B2_C2_Writes_advance_the_log_and_reach_all_nodes()
    {
        var (_, client) = await StartAsync();
        var (leader, _) = await client.LeaderAsync();
        var before = (await client.StatusAsync(leader))!;
        foreach (var key in new[] { "t2", "o1", "o2", "o3" }) Assert.Equal(200, (await client.SetAsync(leader, key, key)).Status);
        foreach (var key in new[] { "t2", "o1", "o2", "o3" }) await client.ReadsAsync(key, key);
        var after = (await client.StatusAsync(leader))!;
        Assert.True(
            after.CommitIndex >= before.CommitIndex + 4 && after.LastApplied >= after.CommitIndex
                && after.LogLen + after.LogBaseIndex > before.LogLen + before.LogBaseIndex,
            $"{before} → {after}");
    }

    [LongFact(Long)]
    public async Task D1_P1_A_follower_that_was_stopped_catches_up()
    {
        var (cluster, client) = await StartAsync();
        var keys = Enumerable.Range(1, 10).Select(i => $"k{i}").ToList();
        foreach (var key in keys.Take(5)) await client.WriteAsync(key, key);
        var (leader, followers) = await client.LeaderAsync();
        await cluster.StopAsync(followers[0]);
        foreach (var key in keys.Skip(5)) await client.WriteAsync(key, key);
        var committed = (await client.StatusAsync(leader))!.CommitIndex;
        await cluster.RestartAsync(followers[0]);
        foreach (var key in keys) Assert.Equal(key, await client.GetAsync(followers[0], key));
        await cluster.EventuallyAsync(async () =>
            await client.StatusAsync(followers[0]) is { } status && status.LastApplied >= committed
                ? null
                : $"{followers[0].Name} has not applied {committed}");
    }

    /// <summary>The test arranges that the old leader cannot win the election.</summary>
    [LongFact(Long)]
    public async Task E1_F1_F2_P3_Only_writes_that_reach_a_majority_are_committed()
    {
        var (cluster, client) = await StartAsync();
        var (leader, followers) = await client.LeaderAsync();
        cluster.Kill(followers[0]);
        await client.WriteAsync("f_majority", "1");
        await client.ReadsAsync("f_majority", "1");

        cluster.Kill(followers[1]);
        var before = (await client.StatusAsync(leader))!.CommitIndex;
        var lonely = await client.SetAsync(leader, "e_uncommitted", "999");
        Assert.Equal((504, "timeout"), (lonely.Status, lonely.Body.GetProperty("error").GetString()));
        Assert.Null(await client.GetAsync(leader, "e_uncommitted"));
        Assert.Equal(before, (await client.StatusAsync(leader))!.CommitIndex);

        cluster.Kill(leader);
        foreach (var follower in followers) cluster.Start(follower);
        await client.WriteAsync("e_new", "3");
        await cluster.RestartAsync(leader);
        await client.ReadsAsync("e_new", "3");
        await client.ReadsAsync("e_uncommitted", null);
    }

    [LongFact(Long)]
    public async Task G1_P2_A_killed_leader_comes_back_as_a_follower()
    {
        var (cluster, client) = await StartAsync();
        var (leader, _) = await client.LeaderAsync();
        await client.WriteAsync("lc1", "10");
        cluster.Kill(leader);
        await client.WriteAsync("lc2", "20");
        await cluster.RestartAsync(leader);
        var status = (await client.StatusAsync(leader))!;
        Assert.Equal("follower", status.State);
        Assert.NotEqual("", status.LeaderId);
        Assert.InRange(status.LastHeartbeatAgoMs, 0, 5000);
        await client.ReadsAsync("lc1", "10");
        await client.ReadsAsync("lc2", "20");
    }

    [LongFact(Long)]
    public async Task H1_P4_S1_Each_entry_is_applied_once_also_over_snapshots_and_restarts()
    {
        var (cluster, client) = await StartAsync();
        var (leader, followers) = await client.LeaderAsync();
        await AppliesOnceAsync();
        foreach (var i in Enumerable.Range(1, 60)) await client.WriteAsync($"s{i}", $"{i}");
        await cluster.EventuallyAsync(async () =>
            (await leader.Http.GroupsAsync())?.Any(g => g.IsPartition && g.SnapshotIndex > 0) == true ? null : $"{leader.Name} has no snapshot");
        await cluster.StopAsync(leader);
        await cluster.RestartAsync(leader);
        foreach (var i in Enumerable.Range(1, 60)) Assert.Equal($"{i}", await client.GetAsync(leader, $"s{i}"));
        await AppliesOnceAsync();

        async Task AppliesOnceAsync()
        {
            var before = new Dictionary<NodeProcess, RaftView>();
            foreach (var node in cluster.Nodes) before[node] = (await client.StatusAsync(node))!;
            foreach (var i in Enumerable.Range(1, 5)) await client.WriteAsync($"h{i}", "1");
            foreach (var (node, was) in before)
            {
                await cluster.EventuallyAsync(async () =>
                    (await client.StatusAsync(node))!.LastApplied >= was.LastApplied + 5 ? null : $"{node.Name} has not applied five more");
                var now = (await client.StatusAsync(node))!;
                Assert.Equal(now.LastApplied - was.LastApplied, now.AppliedEntries - was.AppliedEntries);
            }
        }
    }

    [LongFact(Long)]
    public async Task Tables_are_identical_on_all_nodes_regardless_of_writer_and_leader()
    {
        var (cluster, client) = await StartAsync();
        var table = SharedClusters.Key("songs", 1);
        await client.DoneAsync(cluster.Nodes[0], "create-table", new { table_name = table, partition_key_name = "pk" });
        await Task.WhenAll(cluster.Nodes.Select(
            async node => await client.DoneAsync(node, "put-item", new { table_name = table, item = new { pk = "one", by = node.Name } })));
        await SameAsync();
        var (leader, _) = await client.LeaderAsync();
        cluster.Kill(leader);
        await client.LeaderAsync();
        await SameAsync();
        await cluster.RestartAsync(leader);
        await SameAsync();

        async Task SameAsync()
        {
            var seen = new HashSet<string>(StringComparer.Ordinal);
            foreach (var node in cluster.Running.ToList())
            {
                var (status, body) = await client.TableAsync(node, "get-item", new { table_name = table, partition_key = "one" });
                Assert.True(status == 200, body.ToString());
                seen.Add(body.GetProperty("item").ToString());
            }

            Assert.Single(seen);
        }
    }

    /// <summary>Returns a cluster with one partition, because the legacy stores had one Raft group.</summary>
    async Task<(ProcessCluster Cluster, OlderClient Client)> StartAsync()
    {
        var cluster = await clusters.GetAsync(1);
        return (cluster, new OlderClient(cluster));
    }
}
