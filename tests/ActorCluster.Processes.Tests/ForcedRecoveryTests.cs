using System.Text.Json;
using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

/// <summary>Recovers a cluster manually after a majority of its nodes is permanently lost.</summary>
public sealed class ForcedRecoveryTests
{
    [Fact]
    public async Task The_last_replica_of_three_is_recovered_manually_and_serves_alone()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 2) { SnapshotEntries = 15 }.StartAsync();
        var keys = Enumerable.Range(0, 40).Select(i => $"r{i}").ToList();
        foreach (var key in keys) await cluster.WriteAsync(cluster.Nodes[0], key, key);
        foreach (var key in keys) await cluster.ReadsAsync(key, key); // so that each replica has all of them
        var last = cluster.Nodes[2];
        string[] recover = ["raft", "recover", last.Settings.DataDirectory, "--all-groups", "--by", "a test", "--reason", "two disks burnt"];

        // Recovery is rejected while the node runs, and without the flag that acknowledges its cost.
        Assert.Contains("locked", (await ActorCtlProcess.RunAsync([.. recover, "--the-others-are-lost-for-ever"])).Errors, StringComparison.Ordinal);
        foreach (var node in cluster.Nodes) await cluster.StopAsync(node);
        foreach (var node in cluster.Nodes.Take(2)) node.Wipe();
        var refused = await ActorCtlProcess.RunAsync(recover);
        Assert.Equal(1, refused.Code);
        Assert.Contains("Nothing was done", refused.Errors, StringComparison.Ordinal);

        var done = await ActorCtlProcess.RunAsync([.. recover, "--the-others-are-lost-for-ever"]);
        Assert.True(done.Code == 0, done.Errors);
        Assert.Contains("is now the only voter", done.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("may be issued again", done.Output, StringComparison.Ordinal);

        cluster.Start(last);
        await cluster.HealthyAsync(last);
        foreach (var key in keys) await cluster.ReadsAsync(key, key);
        await cluster.WriteAsync(last, "r-after", "1");
        await cluster.ReadsAsync("r-after", "1");

        await cluster.StopAsync(last);
        var (_, output, _) = await ActorCtlProcess.RunAsync("raft", "inspect", last.Settings.DataDirectory, "--json");
        using var report = JsonDocument.Parse(output);
        Assert.All(report.RootElement.GetProperty("groups").EnumerateArray(), g =>
            Assert.Contains("by a test: two disks burnt", g.GetProperty("forcedRecovery").GetString(), StringComparison.Ordinal));
    }
}
