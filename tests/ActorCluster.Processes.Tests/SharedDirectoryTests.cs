using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests;

/// <summary>Two processes never write to one data directory, and never both keep running on copies of one.</summary>
[Collection(SharedClustersCollection.Name)]
public sealed class SharedDirectoryTests(SharedClusters clusters)
{
    [Fact]
    public async Task A_second_node_is_rejected_even_if_dotnet_file_locking_is_disabled()
    {
        var cluster = await clusters.GetAsync(16);
        var second = StartSecond(cluster, ["env", "DOTNET_SYSTEM_IO_DISABLEFILELOCKING=true"]);
        Assert.Equal(1, await second.EndAsync());
        Assert.Contains("is locked by another process", second.Log(), StringComparison.Ordinal);
    }

    [PreloadedFact]
    public async Task A_node_does_not_start_on_a_file_system_without_locks()
    {
        var cluster = await clusters.GetAsync(16);
        using var calls = new PreloadedFsync();
        var node = StartSecond(cluster, calls.WithoutLocks);
        Assert.Equal(3, await node.EndAsync());
        Assert.Contains("flock", node.Log(), StringComparison.Ordinal);
    }

    /// <summary>Simulates a cloned machine. A file lock cannot detect this, so the cluster must.</summary>
    [Fact]
    public async Task One_of_two_nodes_on_copies_of_a_directory_stops_with_the_reason()
    {
        var cluster = await clusters.GetAsync(16);
        var original = cluster.Nodes[1];
        cluster.Kill(original);
        var copied = original.Settings.DataDirectory + "-copy";
        await Command.RunAsync(".", "cp", "-R", original.Settings.DataDirectory, copied);
        await cluster.RestartAsync(original);
        var copy = cluster.StartOther(original.Settings.Sibling(original.Name) with { DataDirectory = copied });
        Assert.Equal(1, await copy.EndAsync());
        Assert.Contains("its data directory is a copy", copy.Log(), StringComparison.Ordinal);
        await cluster.HealthyAsync(original);
    }

    /// <summary>Starts a second node with its own ports and the first node's data directory.</summary>
    static NodeProcess StartSecond(ProcessCluster cluster, IReadOnlyList<string> within) => cluster.StartOther(
        cluster.Nodes[0].Settings.Sibling("second") with { DataDirectory = cluster.Nodes[0].Settings.DataDirectory, Within = within });
}
