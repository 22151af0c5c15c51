using ActorCluster.Processes.Tests.Fixture;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>kill -9 while the replicas of partitions move to a node that joined.</summary>
public sealed class MoveTests(ITestOutputHelper output)
{
    const int Partitions = 8;
    static readonly TimeSpan BackWithin = TimeSpan.FromSeconds(15);

    [LongFact("KILL_ROUNDS")]
    public async Task Kill_9_while_replicas_move_loses_nothing_and_the_moves_end()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions, "--placement-interval", "100ms") { SnapshotEntries = 20 }.StartAsync();
        await using var load = await Load.StartAsync(cluster, "move");
        await load.MakesProgressAsync(100, ProcessCluster.Patience);

        // Kill the node that receives replicas during the first moves, then two nodes that give them up.
        var newcomer = cluster.Join();
        await UntilAsync(async () => await ReplicasOfAsync(newcomer) > 0, cluster.Logs);
        foreach (var victim in new[] { newcomer, cluster.Nodes[0], cluster.Nodes[1] })
        {
            cluster.Kill(victim);
            await load.MakesProgressAsync(20, BackWithin);

            // The cluster is healthy only when the moves have ended, and the next kill must come before that.
            cluster.Start(victim);
            await cluster.HealthyAsync(victim);
        }

        await cluster.EventuallyAsync(async () =>
        {
            foreach (var node in cluster.Nodes)
            {
                if (await node.Http.PartitionsAsync() is not { } partitions) return $"{node.Name} does not show its partitions";
                if (partitions.Any(p => !p.IsSettled)) return $"replicas still move, as {node.Name} sees it";
                // How many each has depends on the load.
                var uid = (await node.Http.MembersAsync())?.Members.SingleOrDefault(m => m.Name == node.Name)?.Uid;
                var planned = partitions.Count(p => p.Replicas.Contains(uid));
                if (planned == 0 || partitions.Any(p => p.Replicas.Count != 3))
                    return $"replicas are not spread: {string.Join("; ", partitions.Select(p => string.Join(' ', p.Replicas)))}";
                if (await ReplicasOfAsync(node) != planned) return $"{node.Name} does not hold the {planned} replicas that it should have";
            }

            return null;
        });
        await cluster.ServesAsync();
        output.WriteLine(await load.JudgeAsync());
    }

    static async Task<int> ReplicasOfAsync(NodeProcess node) => (await node.Http.GroupsAsync())?.Count(g => g.IsPartition) ?? 0;
}
