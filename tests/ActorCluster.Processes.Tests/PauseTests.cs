using ActorCluster.Processes.Tests.Fixture;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Tests a node that is paused and then resumes as if no time had passed, the hardest kind of slowness to handle.</summary>
[Collection(SharedClustersCollection.Name)]
public sealed class PauseTests(SharedClusters clusters, ITestOutputHelper output)
{
    [Fact]
    public async Task A_leader_under_SIGSTOP_for_longer_than_its_lease_serves_no_stale_read()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 1, "--lease-reads", "true").StartAsync();
        await NothingIsStaleAfterAPauseAsync(cluster, partitions: 1);
    }

    [Theory]
    [PartitionCounts]
    public async Task After_SIGSTOP_of_the_leader_the_others_continue_and_it_serves_no_stale_read(int partitions)
    {
        await NothingIsStaleAfterAPauseAsync(await clusters.GetAsync(partitions), partitions);
    }

    static async Task NothingIsStaleAfterAPauseAsync(ProcessCluster cluster, int partitions)
    {
        var (leader, _) = await cluster.LeadersAsync();
        var keys = Enumerable.Range(0, partitions * 2).Select(i => SharedClusters.Key($"pause{i}", partitions)).ToList();
        foreach (var key in keys) await cluster.WriteAsync(leader, key, "before");

        leader.Pause();
        var other = cluster.Running.First();
        foreach (var key in keys) await cluster.WriteAsync(other, key, "after");

        // Requests sent during the pause are handled on resume, when the node may still believe that it is the leader.
        var asked = keys.Select(key => leader.Http.GetAsync(key, deadlineMs: 30_000)).ToList();
        leader.Resume();
        foreach (var key in keys)
        {
            var response = await leader.Http.GetAsync(key, deadlineMs: 1000);
            Assert.False(response.IsOk && response.Value != "after", $"stale read of {key}: {response}");
        }

        foreach (var response in await Task.WhenAll(asked)) Assert.False(response.IsOk && response.Value != "after", $"stale read: {response}");
        await cluster.ServesAsync();
        foreach (var key in keys) await cluster.ReadsAsync(key, "after");
    }

    [Fact]
    public async Task A_load_with_a_paused_node_stays_linearizable()
    {
        var cluster = await clusters.GetAsync(16);
        await using var load = await Load.StartAsync(cluster, SharedClusters.Key("pause-load", 16));
        var (leader, _) = await cluster.LeadersAsync();
        await load.MakesProgressAsync(50, ProcessCluster.Patience);
        leader.Pause();
        await load.MakesProgressAsync(30, ProcessCluster.Patience);
        leader.Resume();
        await load.MakesProgressAsync(30, ProcessCluster.Patience);
        await cluster.ServesAsync();
        output.WriteLine(await load.JudgeAsync());
    }
}
