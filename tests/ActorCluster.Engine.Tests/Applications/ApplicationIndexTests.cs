using ActorCluster.Engine.Tests.Indexes;
using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Applications;

/// <summary>Tests the indexes of builds that the cluster remembers although their nodes have stopped.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class ApplicationIndexTests
{
    const string Kind = "ticket";

    static readonly GrainSimulationOptions Calm = new()
    {
        Nodes = 1,
        Partitions = 1,
        ApplicationNodes = 2,
        Faults = [],
        IsNetworkReliable = true,
        Limit = TimeSpan.FromHours(1),
    };

    static GrainKinds Indexed => new GrainKinds().Add<IndexedTicketGrain>(Kind);

    [Fact]
    public void An_index_works_after_a_canary_with_a_new_state_version_is_rolled_back() => Run(async cluster =>
    {
        await cluster.DeployAsync(1, Indexed.Configure(Kind, new() { StateVersion = 1, Migrate = (_, state) => state }));
        await SettleAsync(cluster);
        await cluster.DeployAsync(1, Indexed);
        await cluster.Client().Ticket("a").Rank(7);
        await SettleAsync(cluster);

        Assert.Equal(1, await CountAsync(cluster, rank: 7));
        Assert.Empty(WarningsOf(cluster));
    });

    [Fact]
    public void A_removed_index_needs_no_operator_and_is_kept_for_a_rollback() => Run(async cluster =>
    {
        for (var node = 0; node < cluster.NodeCount; node++) await cluster.DeployAsync(node, new GrainKinds().Add<TicketGrain>(Kind));
        await cluster.Client().Ticket("a").Rank(7);
        await SettleAsync(cluster);
        Assert.Empty(WarningsOf(cluster));
        Assert.Equal(2, (await cluster.Client().ListGrains(Kind).GetIndexesAsync()).Count);

        await cluster.DeployAsync(0, Indexed);
        Assert.Equal(1, await CountAsync(cluster, rank: 7));
    });

    static void Run(Func<GrainCluster, Task> scenario) => GrainSimulation.Run(1, _ => Indexed, async cluster =>
    {
        await SettleAsync(cluster);
        await scenario(cluster);

        // The run ends with a check that the indexes of the retired builds have been dropped.
        await Task.Delay(TimeSpan.FromMinutes(11), cluster.Time);
    }, Calm);

    static Task SettleAsync(GrainCluster cluster) => Task.Delay(TimeSpan.FromSeconds(10), cluster.Time);

    static Task<long> CountAsync(GrainCluster cluster, int rank) =>
        cluster.Client().Query<TicketState>(Kind).Where(ticket => ticket.Rank == rank).CountAsync();

    static IEnumerable<string> WarningsOf(GrainCluster cluster) => cluster.Run.Running(cluster.Run.Nodes[0])!.Warnings;
}
