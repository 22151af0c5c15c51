using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>
/// Runs table transactions while partitions are split, merged and moved, and nodes are killed, paused and isolated. The sum of all accounts must stay
/// constant, and one serial order of all transactions must explain every read. TABLES_SECONDS sets the duration and TABLES_SEED the random partition
/// changes. The regular suite tests the same on simulated clusters.
/// </summary>
[Collection(nameof(TestNetwork))]
public class TableTransactionTests(ITestOutputHelper output)
{
    /// <summary>One more than the replication factor, so that there is always a node to move a replica to.</summary>
    const int Nodes = 4;

    const int Partitions = 4;

    static readonly TimeSpan FaultLasts = TimeSpan.FromSeconds(2);

    [LongFact("TABLES_SECONDS")]
    public async Task Transactions_are_serializable_while_nodes_fail_and_partitions_change()
    {
        using var network = TestNetwork.TryCreate(Nodes);
        var endpoints = Enumerable.Range(0, Nodes).Select(i => $"{network?.AddressOf(i) ?? "127.0.0.1"}:{Ports.Take()}").ToArray();
        using var cluster = await new ProcessClusterBuilder(Partitions)
        {
            Nodes = Nodes,
            Network = network,
            OptionsOf = host => ["--dynamodb", endpoints[host]],
        }.StartAsync();
        await using var client = await ActorClusterClient.ConnectAsync(cluster.Addresses);
        using var load = new TransactionLoad(endpoints);
        await load.OpenAsync();

        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(Sweep.Setting("TABLES_SECONDS", 0)));
        var changes = new PartitionChanges(client, mostPartitions: 3 * Partitions, Sweep.Setting("TABLES_SEED", 1));
        var all = Task.WhenAll(
            load.GoOnAsync(stop.Token),
            changes.GoOnAsync(TimeSpan.FromMilliseconds(300), stop.Token),
            new Faults(cluster.Nodes, network).GoOnAsync(FaultLasts, output.WriteLine, stop.Token));
        try
        {
            await all;
            await cluster.RestoreAsync();
            output.WriteLine(await load.JudgeAsync());
        }
        catch
        {
            output.WriteLine(cluster.Logs());
            throw;
        }

        output.WriteLine($"{string.Join(", ", changes.Decided.Select(d => $"{d.Key}: {d.Value}"))}, refused: {changes.Refused}");
    }
}
