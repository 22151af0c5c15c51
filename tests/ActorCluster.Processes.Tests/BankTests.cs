using System.Globalization;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Commands;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>
/// Transfers money between accounts through messages and checks that the total is conserved. BANK_SECONDS=60 runs 1,000 accounts and 32 clients for
/// 60 s, and also injects network partitions where a <see cref="TestNetwork"/> is available.
/// </summary>
public class BankTests(ITestOutputHelper output)
{
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    [LongFact("BANK_SECONDS")]
    public async Task Money_is_neither_lost_nor_created_while_nodes_fail()
    {
        var text = Environment.GetEnvironmentVariable("BANK_SECONDS")!;
        var patience = Patience + TimeSpan.FromSeconds(10 * int.Parse(text, CultureInfo.InvariantCulture));
        if (TestNetwork.WhyNot is { } reason)
        {
            output.WriteLine($"no links are cut: {reason}");
            output.WriteLine(await Example.RunAsync("Bank", ["--seconds", text], patience));
            return;
        }

        using var network = new TestNetwork(3);
        output.WriteLine(await WithCutsAsync(network, text, patience));
    }

    async Task<string> WithCutsAsync(TestNetwork network, string seconds, TimeSpan patience)
    {
        using var cluster =
            new ProcessClusterBuilder(Partitions: 16) { SnapshotEntries = 10_000, Network = network, Program = Example.Dll("Bank") }.Build();
        var nodes = cluster.Nodes;
        try
        {
            foreach (var node in nodes) node.Start();
            var run = Example.RunAsync("Bank", ["--seconds", seconds, "--seeds", .. cluster.Addresses], patience);
            var faults = new Faults(nodes, network);
            while (!run.IsCompleted)
            {
                await Task.WhenAny(run, Task.Delay(Pause));
                if (!run.IsCompleted) output.WriteLine(await faults.HappenAsync(Pause));
            }

            var result = await run;
            await Eventually.HoldsAsync(ProcessCluster.Patience, () => ClusterHealth.FindProblemAsync(nodes));
            return result;
        }
        catch
        {
            foreach (var node in nodes) output.WriteLine(node.Log());
            throw;
        }
    }
}
