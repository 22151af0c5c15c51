using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

/// <summary>New nodes form a cluster regardless of their start order. START_ROUNDS repeats the test, each time in a different order.</summary>
public sealed class StartOrderTests
{
    static readonly int Rounds = Sweep.Setting("START_ROUNDS", 1);
    static readonly int[][] Orders = [[2, 0, 1], [0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 1, 0]];

    [LongFact("START_ROUNDS")]
    public async Task Three_nodes_form_a_cluster_in_whatever_order_they_start()
    {
        for (var round = 0; round < Rounds; round++)
        {
            var order = Orders[round % Orders.Length];
            var late = TimeSpan.FromMilliseconds(100 * ((round + 3) % 8));
            using var cluster = new ProcessClusterBuilder(Partitions: 16).Build();
            cluster.Nodes[order[0]].Start();
            cluster.Nodes[order[1]].Start();
            await Task.Delay(late);
            await cluster.StartAsync();
        }
    }
}
