using System.Globalization;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Raft;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>
/// Kills nodes with SIGKILL at random moments under load: no acknowledged write is lost, no increment is applied twice, and service resumes within
/// seconds. KILL_ROUNDS and KILL_SEED set the number of rounds and the random seed.
/// </summary>
[Collection(SharedClustersCollection.Name)]
public sealed class KillTests(SharedClusters clusters, ITestOutputHelper output)
{
    static readonly TimeSpan BackWithin = TimeSpan.FromSeconds(15);
    static readonly int Rounds = Sweep.Setting("KILL_ROUNDS", 2);
    static readonly ulong Seed = ulong.Parse(Environment.GetEnvironmentVariable("KILL_SEED") ?? "1", CultureInfo.InvariantCulture);

    [Theory]
    [PartitionCounts]
    public async Task Kill_9_of_any_node_at_any_moment_loses_and_duplicates_nothing(int partitions)
    {
        var cluster = await clusters.GetAsync(partitions);
        var random = new Xoshiro256(Seed);
        await using var load = await Load.StartAsync(cluster, SharedClusters.Key("kill", partitions));
        await load.MakesProgressAsync(50, ProcessCluster.Patience);
        for (var round = 0; round < Rounds; round++)
        {
            // In every other round, kill the node that leads the most partitions.
            var victim = round % 2 == 0 ? (await cluster.LeadersAsync()).Most : cluster.Nodes[random.Next(3)];
            await load.MakesProgressAsync(random.Next(1, 60), ProcessCluster.Patience);
            cluster.Kill(victim);
            await load.MakesProgressAsync(50, BackWithin);
            await cluster.RestartAsync(victim);
            await load.MakesProgressAsync(20, BackWithin);
        }

        await cluster.ServesAsync();
        output.WriteLine(await load.JudgeAsync());
    }

    [Fact]
    public async Task Kill_9_of_all_nodes_together_loses_and_duplicates_nothing()
    {
        var cluster = await clusters.GetAsync(16);
        await using var load = await Load.StartAsync(cluster, SharedClusters.Key("kill-all", 16));
        for (var round = 0; round < Math.Max(1, Rounds / 2); round++)
        {
            await load.MakesProgressAsync(100, ProcessCluster.Patience);
            foreach (var node in cluster.Nodes) cluster.Kill(node);
            foreach (var node in cluster.Nodes) cluster.Start(node);
            await cluster.ServesAsync();
        }

        await load.MakesProgressAsync(50, ProcessCluster.Patience);
        output.WriteLine(await load.JudgeAsync());
    }

    /// <summary>SIGTERM causes a graceful shutdown: the node exits with code 0 and can be restarted.</summary>
    [Fact]
    public async Task SIGTERM_alone_stops_a_node()
    {
        var cluster = await clusters.GetAsync(16);
        var (leader, other) = await cluster.LeadersAsync();
        var key = SharedClusters.Key("term", 16);
        await cluster.WriteAsync(leader, key, "1");
        Assert.Equal(0, await leader.StopAsync());
        await cluster.WriteAsync(other, key, "2");
        await cluster.RestartAsync(leader);
        await cluster.ReadsAsync(key, "2");
    }
}
