using System.Diagnostics;
using System.Net;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Processes.Tests;

/// <summary>Checks on real processes that requests succeed with a majority of the nodes, and only with one.</summary>
[Collection(SharedClustersCollection.Name)]
public sealed class MajorityScenarioTests(SharedClusters clusters)
{
    [Theory]
    [PartitionCounts]
    public async Task F1_A_majority_is_enough(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var (leader, follower) = await cluster.LeadersAsync();
        cluster.Kill(follower);
        var key = SharedClusters.Key("f_majority", partitions);
        await cluster.WriteAsync(leader, key, "1");
        await cluster.ReadsAsync(key, "1");
        await cluster.RestartAsync(follower);
        await cluster.ReadsAsync(key, "1");
    }

    [Theory]
    [PartitionCounts]
    public async Task F2_Without_a_majority_nothing_is_written_or_read(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var (leader, _) = await cluster.LeadersAsync();
        foreach (var follower in cluster.Nodes.Where(n => n != leader)) cluster.Kill(follower);
        var before = await leader.Http.GroupsAsync();
        Assert.NotNull(before);

        var key = SharedClusters.Key("f_minority", partitions);
        var write = await leader.Http.PutAsync(key, "1");
        Assert.False(write.IsOk, $"acknowledged without a majority: {write}");
        var read = await leader.Http.GetAsync(key);
        Assert.False(read.IsOk || read.IsNotFound, $"read without a majority: {read}");
        Assert.True(read.Code is "NoQuorum" or "DeadlineExceeded", $"{read}");
        var after = await leader.Http.GroupsAsync();
        Assert.NotNull(after);
        Assert.Equal(before.Where(g => g.IsPartition).Select(g => g.CommitIndex), after.Where(g => g.IsPartition).Select(g => g.CommitIndex));

        await cluster.RestoreAsync();
        await SameEverywhereAsync(cluster, key, write, "1");
    }

    /// <summary>
    /// If the old leader can win the next election, its unacknowledged write may still be committed. All nodes must agree on the result.
    /// </summary>
    [Theory]
    [PartitionCounts]
    public async Task P3_A_write_without_a_majority_ends_the_same_on_all_nodes(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var (_, z, write) = await WriteAloneAndDieAsync(cluster, partitions);
        await cluster.RestoreAsync();
        await SameEverywhereAsync(cluster, z, write, "999");
    }

    /// <summary>Like P3, but the old leader cannot win: the others elect a leader and write before it returns.</summary>
    [Theory]
    [PartitionCounts]
    public async Task P3_A_write_without_a_majority_is_absent_where_the_old_leader_cannot_win(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var (leader, z, _) = await WriteAloneAndDieAsync(cluster, partitions);
        foreach (var follower in cluster.Nodes.Where(n => n != leader)) cluster.Start(follower);
        await cluster.AgreeOnLeadersAsync();
        await cluster.ReadsAsync(z, null);
        await cluster.RestartAsync(leader);
        await cluster.ReadsAsync(z, null);
    }

    [Theory]
    [PartitionCounts]
    public async Task Without_quorum_every_request_ends_in_time_with_an_error_code(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var (leader, other) = await cluster.LeadersAsync();
        foreach (var node in cluster.Nodes.Where(n => n != other)) cluster.Kill(node);
        var watch = Stopwatch.StartNew();
        var requests = new List<Task<Answer>>();
        foreach (var deadlineMs in new[] { 300, 1500, 4000 })
        {
            for (var i = 0; i < 4; i++)
            {
                requests.Add(other.Http.PutAsync($"q{i}", "1", deadlineMs));
                requests.Add(other.Http.GetAsync($"q{i}", deadlineMs));
                requests.Add(other.Http.DeleteAsync($"q{i}", deadlineMs));
            }
        }

        foreach (var response in await Task.WhenAll(requests))
        {
            Assert.True(response.Code is "NoQuorum" or "DeadlineExceeded", $"{response}");
            Assert.NotEqual(OperationOutcome.Ok, response.Outcome);
            Assert.NotEqual("", response.Message);
        }

        // The longest deadline was 4 s; the rest is a margin for a slow machine.
        Assert.InRange(watch.Elapsed.TotalSeconds, 0, 12);

        // With a long enough deadline, the error names the cause.
        var late = await other.Http.GetAsync("q0", deadlineMs: 10_000);
        Assert.True(late.Code == "NoQuorum", $"{late}");
        var health = await other.Http.HealthAsync();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, health.Status);
        await cluster.RestoreAsync();
        Assert.True((await leader.Http.PutAsync(SharedClusters.Key("q", partitions), "1", HttpNode.LongDeadlineMs)).IsOk);
    }

    /// <summary>
    /// Asserts that a write with an unknown outcome is visible on all nodes or on none, and that a write that was not executed is visible on none.
    /// </summary>
    static async Task SameEverywhereAsync(ProcessCluster cluster, string key, Answer write, string value)
    {
        var seen = new HashSet<string>();
        foreach (var node in cluster.Nodes)
        {
            await cluster.EventuallyAsync(async () =>
            {
                var response = await node.Http.GetAsync(key);
                if (!response.IsOk && !response.IsNotFound) return $"{key} through {node.Name}: {response}";
                seen.Add(response.Value ?? "absent");
                return null;
            });
        }

        Assert.Single(seen);
        Assert.Contains(seen.Single(), new[] { "absent", value });
        if (write.Outcome == OperationOutcome.NotExecuted) Assert.Equal("absent", seen.Single());
    }

    /// <summary>Kills the followers, writes 999 at the leader, and kills it too.</summary>
    static async Task<(NodeProcess Leader, string Key, Answer Write)> WriteAloneAndDieAsync(ProcessCluster cluster, int partitions)
    {
        var (leader, _) = await cluster.LeadersAsync();
        foreach (var follower in cluster.Nodes.Where(n => n != leader)) cluster.Kill(follower);
        var z = SharedClusters.Key("z", partitions);
        var write = await leader.Http.PutAsync(z, "999", deadlineMs: 2000);
        Assert.False(write.IsOk, $"acknowledged without a majority: {write}");
        cluster.Kill(leader);
        return (leader, z, write);
    }
}
