using System.Globalization;
using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

/// <summary>Checks on real processes that a restarted node has its earlier data and catches up.</summary>
[Collection(SharedClustersCollection.Name)]
public sealed class RestartScenarioTests(SharedClusters clusters)
{
    [Theory]
    [PartitionCounts]
    public async Task D1_A_follower_that_was_stopped_catches_up(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var (leader, follower) = await cluster.LeadersAsync();
        await cluster.StopAsync(follower);
        var keys = Enumerable.Range(1, 3).Select(i => SharedClusters.Key($"cf{i}", partitions)).ToList();
        foreach (var key in keys) await cluster.WriteAsync(leader, key, key);
        var committed = await cluster.ProgressAsync();

        await cluster.RestartAsync(follower);
        foreach (var key in keys) await cluster.ReadsAsync(key, key);
        await cluster.EventuallyAsync(async () =>
        {
            var applied = (ulong)((await follower.Http.GroupsAsync())?.Where(g => g.IsPartition).Sum(g => (long)g.AppliedIndex) ?? 0);
            return applied >= committed.Commit ? null : $"{follower.Name} has applied {applied} of {committed.Commit}";
        });
    }

    [Theory]
    [PartitionCounts]
    public async Task P1_A_restarted_follower_has_earlier_writes_and_those_that_it_missed(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var (leader, follower) = await cluster.LeadersAsync();
        var keys = Enumerable.Range(1, 10).Select(i => SharedClusters.Key($"k{i}", partitions)).ToList();
        foreach (var key in keys.Take(5)) await cluster.WriteAsync(leader, key, key);
        await cluster.StopAsync(follower);
        foreach (var key in keys.Skip(5)) await cluster.WriteAsync(leader, key, key);
        await cluster.RestartAsync(follower);
        foreach (var key in keys)
        {
            var response = await follower.Http.GetAsync(key, HttpNode.LongDeadlineMs);
            Assert.True(response.Value == key, $"{key} through {follower.Name}: {response}");
        }
    }

    [Theory]
    [PartitionCounts]
    public async Task S1_All_data_survives_a_restart_from_a_snapshot(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var (leader, _) = await cluster.LeadersAsync();
        // Enough for every partition's log to outgrow the 20 entries after which it takes a snapshot.
        var keys = Enumerable.Range(1, 60 * partitions).Select(i => SharedClusters.Key($"s{i}", partitions)).ToList();
        foreach (var some in keys.Chunk(32)) await Task.WhenAll(some.Select(key => cluster.WriteAsync(leader, key, key)));
        await cluster.EventuallyAsync(async () =>
        {
            var without = (await leader.Http.GroupsAsync())?.Where(g => g.IsPartition && g.SnapshotIndex == 0).ToList();
            return without is { Count: 0 } ? null : $"no snapshot of {string.Join(", ", without?.Select(g => g.Name) ?? ["?"])} at {leader.Name}";
        });

        cluster.Kill(leader);
        await cluster.RestartAsync(leader);
        foreach (var some in keys.Chunk(32))
        {
            var answers = await Task.WhenAll(some.Select(async key => (Key: key, Answer: await leader.Http.GetAsync(key, HttpNode.LongDeadlineMs))));
            foreach (var (key, response) in answers) Assert.True(response.Value == key, $"{key}: {response}");
        }

        // The node started from a snapshot instead of replaying its whole log.
        var groups = await leader.Http.GroupsAsync();
        Assert.NotNull(groups);
        Assert.All(groups.Where(g => g.IsPartition), g => Assert.True(
            g.AppliedEntries < g.AppliedIndex,
            string.Create(CultureInfo.InvariantCulture, $"{g.Name} applied {g.AppliedEntries} entries up to {g.AppliedIndex}")));
    }
}
