using ActorCluster.Membership;

namespace ActorCluster.Cluster.Tests.Joining;

/// <summary>The first node of a grown cluster can form a cluster alone. It must not do so when it restarts with an empty directory.</summary>
public sealed class LostDiskTests
{
    [Fact]
    public async Task The_first_node_rejoins_its_cluster()
    {
        await using var grown = await GrownCluster.StartAsync(3);
        await grown.Nodes[0].StopAsync();
        grown.Cluster.Wipe(0);

        var first = await grown.StartAgainAsync(0);
        await first.Joined.WaitAsync(Soon);
        Assert.Equal(grown.Id, first.Membership.ClusterId);
        Assert.Equal(GrownCluster.Value, await GrownCluster.ReadAsync(first));
    }

    [Fact]
    public async Task The_first_node_waits_for_a_cluster_without_a_quorum_and_says_why()
    {
        await using var grown = await GrownCluster.StartAsync(2);
        await grown.Nodes[0].StopAsync();
        grown.Cluster.Wipe(0);

        var first = await grown.StartAgainAsync(0);
        await UntilAsync(() => first.Membership.Forming.Phase is FormingPhase.Joining or FormingPhase.Formed);
        Assert.Equal("", first.Membership.ClusterId);
        Assert.Contains(first.Membership.Forming.Problems, problem => problem.Contains("To form a new cluster, stop", StringComparison.Ordinal));
    }

    [Fact]
    public async Task After_a_forced_recovery_the_first_node_joins_the_recovered_one_although_an_old_node_survives()
    {
        await using var grown = await GrownCluster.StartAsync(3);
        await Task.WhenAll(grown.Nodes.Select(node => node.StopAsync()));
        grown.Cluster.RecoverAlone(1);
        grown.Cluster.Wipe(0);

        var recovered = await grown.StartAgainAsync(1);
        await recovered.Joined.WaitAsync(Soon);
        await GrownCluster.WriteAsync(recovered, "recovered");
        await grown.StartAgainAsync(2);
        var first = await grown.StartAgainAsync(0);
        await first.Joined.WaitAsync(Soon);

        Assert.Equal(grown.Id, first.Membership.ClusterId);
        Assert.Equal("recovered", await GrownCluster.ReadAsync(first));
        Assert.False(recovered.Failed.IsCompleted);
    }
}
