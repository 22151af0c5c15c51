using ActorCluster.Processes.Tests.Fixture;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>
/// Guarantee G7: during a rolling restart or while a node is decommissioned, no request fails and no write is lost or duplicated. New HTTP requests
/// go to the other nodes, as with a load balancer, and the stopping node completes its in-flight requests.
/// </summary>
[Collection(SharedClustersCollection.Name)]
public sealed class LeavingTests(SharedClusters clusters, ITestOutputHelper output)
{
    [Fact]
    public async Task G7_SIGTERM_and_restart_of_one_node_after_the_other_fails_no_request()
    {
        var cluster = await clusters.GetAsync(16);
        await using var load = await Load.StartAsync(cluster, SharedClusters.Key("rolling", 16), HttpNode.LongDeadlineMs);
        await load.MakesProgressAsync(50, ProcessCluster.Patience);
        foreach (var node in cluster.Nodes)
        {
            load.Spare(node);
            Assert.Equal(0, await load.Through(cluster.StopAsync(node)));
            await load.MakesProgressAsync(20, ProcessCluster.Patience);
            await cluster.RestartAsync(node);
            load.Spare(null);
            await load.MakesProgressAsync(20, ProcessCluster.Patience);
        }

        await cluster.ServesAsync();
        output.WriteLine(await load.JudgeAsync());
        load.NothingFailed();

        // Of all the steps of these elections, the default log shows only who has won.
        var elections = cluster.Nodes.SelectMany(node => node.Log().Split('\n'))
            .Where(line => line.Contains("RaftGroupActor", StringComparison.Ordinal) && line.Contains(" in term ", StringComparison.Ordinal));
        Assert.NotEmpty(elections);
        Assert.All(elections, line => Assert.Contains(": Leader in term ", line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task G7_A_drained_node_fails_no_request_and_exits_automatically()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 4, "--placement-interval", "100ms") { Nodes = 4 }.StartAsync();
        await using var load = await Load.StartAsync(cluster, "drain", HttpNode.LongDeadlineMs);
        await load.MakesProgressAsync(50, ProcessCluster.Patience);
        var leaver = cluster.Nodes[1];
        cluster.MayEnd(leaver);
        var said = await load.Through(ActorCtlProcess.SucceedAsync("drain", leaver.Name, "--seeds", cluster.Nodes[0].Settings.Address));
        Assert.Contains("n2 is leaving", said, StringComparison.Ordinal);
        load.Spare(leaver);
        Assert.Equal(0, await load.Through(leaver.EndAsync()));
        await load.MakesProgressAsync(50, ProcessCluster.Patience);
        output.WriteLine(await load.JudgeAsync());
        load.NothingFailed();

        // The cluster no longer depends on the drained node, so it tolerates another failure.
        Assert.Equal("Removed", (await cluster.Nodes[0].Http.MembersAsync())!.Members.Single(m => m.Name == leaver.Name).State);
        cluster.Kill(cluster.Nodes[2]);
        await cluster.WriteAsync(cluster.Nodes[0], "drain-after", "1");
    }
}
