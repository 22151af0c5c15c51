using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

/// <summary>Two processes never write to one data directory, and never both keep running on copies of one.</summary>
[Collection(SharedClustersCollection.Name)]
public sealed class SharedDirectoryTests(SharedClusters clusters)
{
    [Fact]
    public async Task A_second_node_is_rejected_even_if_dotnet_file_locking_is_disabled()
    {
        var cluster = await clusters.GetAsync(16);
        using var second = Second(cluster.Nodes[0], "env", "DOTNET_SYSTEM_IO_DISABLEFILELOCKING=true");
        second.Start();
        Assert.Equal(1, await second.EndAsync());
        Assert.Contains("is locked by another process", second.Log(), StringComparison.Ordinal);
    }

    [PreloadedFact]
    public async Task A_node_does_not_start_on_a_file_system_without_locks()
    {
        var cluster = await clusters.GetAsync(16);
        using var calls = new PreloadedFsync();
        using var node = Second(cluster.Nodes[0], [.. calls.WithoutLocks]);
        node.Start();
        Assert.Equal(3, await node.EndAsync());
        Assert.Contains("flock", node.Log(), StringComparison.Ordinal);
    }

    /// <summary>RocksDB copies its files if hard links are not supported, but fails if they are not permitted.</summary>
    [PreloadedFact]
    public async Task A_node_starts_without_hard_links_only_if_its_snapshots_can_do_without_them()
    {
        const int NotPermitted = 1, NotSupported = 95;
        using var calls = new PreloadedFsync();
        using var cluster = await ProcessCluster.StartAsync(partitions: 1, snapshotEntries: 10, nodes: 1, start: nodes =>
        {
            nodes[0].Move(nodes[0].Settings with { Within = calls.WithoutLinks(NotSupported), More = ["--keys-on", "disk"] });
            return Task.CompletedTask;
        });
        var (node, value) = (cluster.Nodes[0], new string('x', 64 * 1024));
        for (var i = 0; i < 40; i++) await cluster.WriteAsync(node, $"k{i}", value);
        await UntilAsync(() => Directory.GetDirectories(Path.Combine(node.Settings.DataDirectory, "snapshots")).Length > 0);
        await cluster.StopAsync(node);

        node.Move(node.Settings with { Within = calls.WithoutLinks(NotPermitted) });
        node.Start();
        Assert.NotEqual(0, await node.EndAsync());
        Assert.Contains("does not allow hard links", node.Log(), StringComparison.Ordinal);

        // The message gives this remedy.
        node.Move(node.Settings with { More = ["--tables-on", "memory", "--keys-on", "memory", "--grains-on", "memory"] });
        await cluster.RestartAsync(node);
        for (var i = 0; i < 40; i++) await cluster.ReadsAsync($"k{i}", value);
    }

    /// <summary>Simulates a cloned machine. A file lock cannot detect this, so the cluster must.</summary>
    [Fact]
    public async Task One_of_two_nodes_on_copies_of_a_directory_stops_with_the_reason()
    {
        using var cluster = await ProcessCluster.StartAsync(partitions: 1);
        var original = cluster.Nodes[1];
        original.Kill();
        var copied = original.Settings.DataDirectory + "-copy";
        foreach (var file in Directory.GetFiles(original.Settings.DataDirectory, "*", SearchOption.AllDirectories))
        {
            var to = Path.Combine(copied, Path.GetRelativePath(original.Settings.DataDirectory, file));
            Directory.CreateDirectory(Path.GetDirectoryName(to)!);
            File.Copy(file, to);
        }

        await cluster.RestartAsync(original);
        using var copy = new NodeProcess(original.Settings with { Port = Ports.Take(), HttpPort = Ports.Take(), DataDirectory = copied });
        copy.Start();
        Assert.Equal(1, await copy.EndAsync());
        Assert.Contains("its data directory is a copy", copy.Log(), StringComparison.Ordinal);
        await cluster.HealthyAsync(original);
    }

    /// <summary>Creates a second node with its own ports and the first node's data directory.</summary>
    static NodeProcess Second(NodeProcess first, params string[] within) => new(first.Settings with
    {
        Name = "second",
        Port = Ports.Take(),
        HttpPort = Ports.Take(),
        ServesOlder = false,
        Within = within,
    });
}
