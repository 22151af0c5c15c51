using ActorCluster.Membership;

namespace ActorCluster.Cluster.Tests.Joining;

/// <summary>The first node of a grown cluster can form a cluster alone. It must not do so when it restarts with an empty directory.</summary>
public sealed class LostDiskTests
{
    [Fact]
    public async Task The_first_node_rejoins_its_cluster()
    {
        await using var grown = await Growth.FirstNode.StartAsync();
        var id = await grown.GrowAsync(3);
        await grown.Nodes[0].StopAsync();
        grown.Wipe(0);

        var first = await grown.StartNodeAsync(0, Growth.Listening);
        await first.Joined.WaitAsync(Soon);
        Assert.Equal(id, first.Membership.ClusterId);
        Assert.Equal(Growth.Value, await Growth.ReadAsync(first));
    }

    [Fact]
    public async Task The_first_node_waits_for_a_cluster_without_a_quorum_and_says_why()
    {
        await using var grown = await Growth.FirstNode.StartAsync();
        await grown.GrowAsync(2);
        await grown.Nodes[0].StopAsync();
        grown.Wipe(0);

        var first = await grown.StartNodeAsync(0, Growth.Listening);
        await UntilAsync(() => first.Membership.Forming.Phase is FormingPhase.Joining or FormingPhase.Formed);
        Assert.Equal("", first.Membership.ClusterId);
        Assert.Contains(first.Membership.Forming.Problems, problem => problem.Contains("To form a new cluster, stop", StringComparison.Ordinal));
    }

    [Fact]
    public async Task After_a_forced_recovery_the_first_node_joins_the_recovered_one_although_an_old_node_survives()
    {
        await using var grown = await Growth.FirstNode.StartAsync();
        var id = await grown.GrowAsync(3);
        await Task.WhenAll(grown.Nodes.Select(node => node.StopAsync()));
        grown.RecoverAlone(1);
        grown.Wipe(0);

        var recovered = await grown.StartNodeAsync(1, Growth.Listening);
        await recovered.Joined.WaitAsync(Soon);
        await Growth.WriteAsync(recovered, "recovered");
        await grown.StartNodeAsync(2, Growth.Listening);
        var first = await grown.StartNodeAsync(0, Growth.Listening);
        await first.Joined.WaitAsync(Soon);

        Assert.Equal(id, first.Membership.ClusterId);
        Assert.Equal("recovered", await Growth.ReadAsync(first));
        Assert.False(recovered.Failed.IsCompleted);
    }
}
