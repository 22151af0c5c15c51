using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Admin;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Kills nodes while partitions split whose keys are in files.</summary>
public sealed class SplitOnDiskTests(ITestOutputHelper output)
{
    const int Rows = 128;
    const int Splits = 4;

    /// <summary>The step of .ci/long that repeats kills runs it.</summary>
    [LongFact("KILL_ROUNDS")]
    public async Task Kill_9_during_splits_that_share_files_keeps_a_load_linearizable()
    {
        using var cluster =
            await new ProcessClusterBuilder(Partitions: 1, "--keys-on", "disk", "--grains-on", "disk") { SnapshotEntries = 20 }.StartAsync();
        await using var client = await cluster.ConnectAsync();
        for (var n = 0; n < Rows; n++) await client.Kv.PutAsync($"ballast/{n}", ValueOf(n));
        await using var load = await Load.StartAsync(cluster, "split");

        for (var split = 0; split < Splits; split++)
        {
            await load.MakesProgressAsync(50, ProcessCluster.Patience);
            await UntilAsync(() => cluster.Nodes.All(HasFiles), cluster.Logs);
            await cluster.EventuallyAsync(async () =>
            {
                var all = (await client.Admin.PartitionsAsync()).Partitions_;
                if (all.Count > split + 1) return null;
                var change = new ChangePartition { Partition = all[^1].Partition.Id };
                return (await Record.ExceptionAsync(() => client.Admin.ChangePartitionAsync(change)))?.Message;
            });

            // The delay varies the step at which the split is interrupted. The last kill leaves no node that could repair another.
            await Task.Delay(Random.Shared.Next(200));
            NodeProcess[] victims = split < Splits - 1 ? [cluster.Nodes[split]] : [.. cluster.Nodes];
            foreach (var victim in victims) cluster.Kill(victim);
            await cluster.RestoreAsync();
        }

        await load.MakesProgressAsync(50, ProcessCluster.Patience);
        output.WriteLine(await load.JudgeAsync());
        var stored = await client.Kv.ScanAsync(new() { Prefix = "ballast/" }).ToListAsync();
        Assert.Equal(Enumerable.Range(0, Rows).Select(n => $"ballast/{n}").Order(StringComparer.Ordinal), stored.Select(item => item.Key));
    }

    static byte[] ValueOf(int number)
    {
        var value = new byte[64 * 1024];
        new Random(number).NextBytes(value);
        return value;
    }

    static bool HasFiles(NodeProcess node) => Directory.GetDirectories(Path.Combine(node.Settings.DataDirectory, "snapshots")).Length > 0;
}
