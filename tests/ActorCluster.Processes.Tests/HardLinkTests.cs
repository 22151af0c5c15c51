using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

/// <summary>Starts a node on a file system that has no hard links.</summary>
public sealed class HardLinkTests
{
    /// <summary>RocksDB copies its files if hard links are not supported, but fails if they are not permitted.</summary>
    [PreloadedFact]
    public async Task A_node_starts_without_hard_links_only_if_its_snapshots_can_do_without_them()
    {
        const int NotPermitted = 1, NotSupported = 95;
        using var calls = new PreloadedFsync();
        using var cluster = await new ProcessClusterBuilder(Partitions: 1, "--keys-on", "disk")
        {
            Nodes = 1,
            SnapshotEntries = 10,
            Configure = settings => settings with { Within = calls.WithoutLinks(NotSupported) },
        }.StartAsync();
        var (node, value) = (cluster.Nodes[0], new string('x', 64 * 1024));
        for (var i = 0; i < 40; i++) await cluster.WriteAsync(node, $"k{i}", value);
        await UntilAsync(() => Directory.GetDirectories(Path.Combine(node.Settings.DataDirectory, "snapshots")).Length > 0);
        await cluster.StopAsync(node);

        node.Move(node.Settings with { Within = calls.WithoutLinks(NotPermitted) });
        node.Start();
        Assert.NotEqual(0, await node.EndAsync());
        Assert.Contains("does not allow hard links", node.Log(), StringComparison.Ordinal);

        // The message gives this remedy.
        await cluster.DeployAsync(node, node.Settings with { More = ["--tables-on", "memory", "--keys-on", "memory", "--grains-on", "memory"] });
        for (var i = 0; i < 40; i++) await cluster.ReadsAsync($"k{i}", value);
    }
}
