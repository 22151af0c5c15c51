using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

/// <summary>
/// Injects process and link failures into real nodes, each on its own host. Every scenario must recover without intervention: the same nodes are Up,
/// all show the same membership, and acknowledged writes exist. NETWORK_ROUNDS repeats each scenario.
/// </summary>
[Collection(nameof(TestNetwork))]
public sealed class BrokenNetworkTests(BrokenNetworkTests.Scene scene) : IClassFixture<BrokenNetworkTests.Scene>
{
    static readonly int Rounds = Sweep.Setting("NETWORK_ROUNDS", 1);

    [NetworkFact]
    public Task A_killed_node_rejoins_when_it_restarts() => EndsWellAsync(async cluster =>
    {
        var victim = cluster.Nodes[0];
        cluster.Kill(victim);
        await cluster.OthersShowAsync(victim, "Unreachable");
        cluster.Start(victim);
    });

    [NetworkFact(isLong: true)]
    public Task A_node_that_is_killed_and_restarted_immediately_rejoins() => EndsWellAsync(cluster =>
    {
        cluster.Kill(cluster.Nodes[1]);
        cluster.Start(cluster.Nodes[1]);
        return Task.CompletedTask;
    });

    [NetworkFact(isLong: true)]
    public Task Restarts_in_a_row_leave_one_member() => EndsWellAsync(async cluster =>
    {
        var victim = cluster.Nodes[2];
        for (var i = 0; i < (Rounds > 1 ? 10 : 4); i++)
        {
            cluster.Kill(victim);
            cluster.Start(victim);
            if (i % 2 == 0)
                await cluster.EventuallyAsync(async () => await victim.Http.MembersAsync() is null ? $"{victim.Name} does not respond" : null);
            else await Task.Delay(200); // the next kill lands during the node's startup
        }
    });

    [NetworkFact(isLong: true)]
    public Task The_cluster_recovers_when_all_nodes_are_killed_and_restarted_together() => EndsWellAsync(cluster =>
    {
        foreach (var node in cluster.Nodes) cluster.Kill(node);
        foreach (var node in cluster.Nodes) cluster.Start(node);
        return Task.CompletedTask;
    });

    /// <summary>Simulates moving a whole site: the nodes keep their data and get new seeds.</summary>
    [NetworkFact]
    public Task The_cluster_recovers_when_all_nodes_restart_at_new_addresses() => EndsWellAsync(async cluster =>
    {
        await Task.WhenAll(cluster.Nodes.Select(cluster.StopAsync));
        cluster.MoveAll(scene.Network);
        foreach (var node in cluster.Nodes) cluster.Start(node);
    });

    [NetworkFact]
    public Task A_node_that_stalls_for_less_than_the_grace_period_stays_a_member() => NobodyIsRemovedAsync(async cluster =>
    {
        var victim = cluster.Nodes[0];
        victim.Pause();
        await cluster.OthersShowAsync(victim, "Unreachable");
        victim.Resume();
    });

    [NetworkFact]
    public Task A_node_that_was_removed_while_stalled_rejoins_automatically() => EndsWellAsync(async cluster =>
    {
        var victim = cluster.Nodes[1];
        victim.Pause();
        await cluster.OthersShowAsync(victim, "Removed");
        victim.Resume();
    });

    [NetworkFact]
    public Task A_one_way_link_failure_removes_no_member() => NobodyIsRemovedAsync(async cluster =>
    {
        scene.Network.Cut(0, 1);
        Assert.False(scene.Network.Connects(0, cluster.Nodes[1].Settings.Address));
        Assert.True(scene.Network.Connects(0, cluster.Nodes[2].Settings.Address));
        await Task.Delay(Scene.Grace + TimeSpan.FromSeconds(2)); // a wrong verdict would have removed a node by now
        scene.Network.Heal();
    });

    [NetworkFact]
    public Task When_all_links_fail_nothing_is_decided_and_all_nodes_recover_afterward() => NobodyIsRemovedAsync(async cluster =>
    {
        foreach (var host in Enumerable.Range(0, cluster.Nodes.Count)) scene.Network.Isolate(host);
        foreach (var node in cluster.Nodes) await cluster.OthersShowAsync(node, "Unreachable");
        scene.Network.Heal();
    });

    [NetworkFact]
    public Task A_node_that_was_removed_while_isolated_rejoins_automatically() => EndsWellAsync(async cluster =>
    {
        var victim = cluster.Nodes[2];
        scene.Network.Isolate(2);
        await cluster.EventuallyAsync(async () =>
            (await cluster.Nodes[0].Http.MembersAsync())?.Find(victim.Name) is null ? null : $"{victim.Name} is still a member");
        scene.Network.Heal();
    });

    async Task NobodyIsRemovedAsync(Func<ProcessCluster, Task> happening)
    {
        var (before, after) = await EndsWellAsync(happening);
        Assert.Equal(before.Members, after.Members);
    }

    async Task<(MembersView Before, MembersView After)> EndsWellAsync(Func<ProcessCluster, Task> happening)
    {
        var cluster = await scene.GetAsync();
        var before = await cluster.MembershipAsync();
        var key = SharedClusters.Key("network", Scene.Partitions);
        await cluster.WriteAsync(cluster.Nodes[0], key, "kept");

        for (var round = 0; round < Rounds; round++)
        {
            await happening(cluster);
            await cluster.ServesAsync();
        }

        var after = await cluster.MembershipAsync();
        Assert.Equal(before.ClusterId, after.ClusterId);
        Assert.Equal(before.Members.Select(m => m.Uid), after.Members.Select(m => m.Uid));
        await cluster.ReadsAsync(key, "kept");
        return (before, after);
    }

    /// <summary>One cluster for all scenarios.</summary>
    public sealed class Scene : IDisposable
    {
        public const int Partitions = 4;
        public static readonly TimeSpan Grace = TimeSpan.FromSeconds(4);

        TestNetwork? _network;
        ProcessCluster? _cluster;

        internal TestNetwork Network => _network!;

        internal async Task<ProcessCluster> GetAsync()
        {
            if (_cluster is null)
            {
                _network = new TestNetwork(3);
                _cluster =
                    await new ProcessClusterBuilder(Partitions, "--grace-period", $"{Grace.TotalSeconds}s") { Network = _network }.StartAsync();
                return _cluster;
            }

            _network!.Heal();
            await _cluster.RestoreAsync();
            return _cluster;
        }

        public void Dispose()
        {
            _cluster?.Dispose();
            _network?.Dispose();
        }
    }
}
