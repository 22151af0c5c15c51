using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

/// <summary>Checks who leads on real processes, in an idle cluster and after a leader is killed.</summary>
[Collection(SharedClustersCollection.Name)]
public sealed class ElectionScenarioTests(SharedClusters clusters)
{
    [Theory]
    [PartitionCounts]
    public async Task A1_Every_group_has_one_leader_and_two_followers_in_one_term(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        await cluster.EventuallyAsync(async () =>
        {
            if (await cluster.GroupsAsync() is not { } all) return "a node does not show its groups";
            var byName = all.Values.SelectMany(g => g).GroupBy(g => g.Name).ToList();
            if (byName.Count != partitions + 1) return $"{byName.Count} groups, expected the coordinator and {partitions} partitions";
            foreach (var group in byName)
            {
                var roles = string.Join(' ', group.Select(g => g.Role).Order(StringComparer.Ordinal));
                if (roles != "Follower Follower Leader") return $"{group.Key}: {roles}";
                if (group.Select(g => g.Term).Distinct().Count() != 1) return $"{group.Key} has terms {string.Join(' ', group.Select(g => g.Term))}";
                if (group.Select(g => g.LeaderName).Distinct().Count() != 1)
                    return $"{group.Key} follows {string.Join(' ', group.Select(g => g.LeaderName))}";
            }

            return null;
        });
    }

    /// <summary>Six seconds are twelve election timeouts, during which the groups go to sleep and stay asleep.</summary>
    [Theory]
    [PartitionCounts]
    public async Task A2_An_idle_cluster_holds_no_election(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        await cluster.BalanceLeadersAsync();
        await cluster.KeepsLeadersAsync(TimeSpan.FromSeconds(PartitionCountsAttribute.AllForms ? 15 : 6));
    }

    [Theory]
    [PartitionCounts]
    public async Task G1_Writes_before_and_after_the_leader_is_killed_are_all_readable(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var (leader, other) = await cluster.LeadersAsync();
        var first = SharedClusters.Key("lc1", partitions);
        var second = SharedClusters.Key("lc2", partitions);
        await cluster.WriteAsync(leader, first, "10");
        cluster.Kill(leader);
        await cluster.AgreeOnLeadersAsync();
        await cluster.WriteAsync(other, second, "20");
        await cluster.RestartAsync(leader);
        await cluster.ReadsAsync(first, "10");
        await cluster.ReadsAsync(second, "20");
    }

    /// <summary>A failover loses no write (tests/FAULTS.md, row B6). The test writes one key in every partition.</summary>
    [Theory]
    [PartitionCounts]
    public async Task B6_Writes_survive_when_the_leader_is_killed(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var (leader, _) = await cluster.LeadersAsync();
        var keys = Enumerable.Range(0, partitions * 4).Select(i => SharedClusters.Key($"b6.{i}", partitions)).ToList();
        await Task.WhenAll(keys.Select(key => cluster.WriteAsync(leader, key, key)));
        cluster.Kill(leader);
        foreach (var key in keys) await cluster.ReadsAsync(key, key);
        await cluster.RestartAsync(leader);
    }

    [Theory]
    [PartitionCounts]
    public async Task P2_A_killed_leader_rejoins_as_an_ordinary_member(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        // A returning node does not displace a healthy leader. On a slow machine it may become the leader for a valid reason before the test has
        // looked: a stall causes an election, or the cluster rebalances after ten seconds. That round shows nothing, so the test runs another.
        await cluster.EventuallyAsync(async () =>
        {
            var (leader, other) = await cluster.LeadersAsync();
            var x = SharedClusters.Key("x", partitions);
            var y = SharedClusters.Key("y", partitions);
            await cluster.WriteAsync(leader, x, "10");
            cluster.Kill(leader);
            await cluster.AgreeOnLeadersAsync();
            await cluster.WriteAsync(other, y, "20");
            await cluster.RestartAsync(leader);
            await cluster.AgreeOnLeadersAsync();
            var groups = await leader.Http.GroupsAsync();
            await cluster.ReadsAsync(x, "10");
            await cluster.ReadsAsync(y, "20");
            return groups?.All(g => g is { Role: "Follower", LeaderName: not "" }) == true
                ? null
                : $"{leader.Name} returned as {string.Join(", ", groups?.Select(g => $"{g.Role} of {g.Name}") ?? [])}";
        });
    }
}
