using System.Security.Cryptography;
using ActorCluster.Compatibility.Tests.Fixture;
using ActorCluster.Membership;
using ActorCluster.Protocol.Admin;
using ActorCluster.Testing.Commands;
using Xunit.Abstractions;

namespace ActorCluster.Compatibility.Tests;

/// <summary>Nodes of a release and of this build must derive the same state from a split.</summary>
[Collection(nameof(ApplicationCluster))]
public sealed class SplitUpgradeTests(ITestOutputHelper output) : IDisposable
{
    const int Keys = 600, KeyBytes = 50_000;

    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-split-upgrade-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [LongFact("ROLLOUTS")]
    public Task A_0_8_cluster_on_disk_upgrades_during_splits() => UpgradeAsync("0.8.0", capability: 11);

    async Task UpgradeAsync(string releaseVersion, uint capability)
    {
        var release = await Checkout.BuildReleaseAsync(releaseVersion);
        var released = await release.BuildAsync(version: 1, _directory);
        var upgraded = await Checkout.Current.BuildAsync(version: 1, _directory);
        string[] settings = ["--ActorCluster:GrainsOn=disk", "--ActorCluster:KeysOn=disk", "--ActorCluster:ReplicaCheckInterval=2s"];
        await using var cluster = new ApplicationCluster(Folder("data"), output, settings) { OperationsPerStep = 100 };
        await cluster.StartAsync(released);
        var values = Enumerable.Range(0, Keys).ToDictionary(key => $"ballast/{key}", _ => RandomNumberGenerator.GetBytes(KeyBytes));
        foreach (var (key, value) in values) await cluster.Client.Kv.WriteAsync(new(key, value));
        var client = await cluster.StartLoadAsync(released);
        var partitions = (await cluster.Admin.PartitionsAsync()).Partitions_.Count;
        Assert.Equal(capability, (await cluster.Admin.MembersAsync()).Capability);

        // The first node returns to the release once, with the files of a split of this build. The last step has the new capability level.
        (int Node, string Program)[] steps =
            [(0, released), (0, upgraded), (0, released), (0, upgraded), (1, upgraded), (2, upgraded), (0, upgraded)];
        foreach (var (node, program) in steps)
        {
            await BeginSplitAsync(cluster);
            await cluster.DeployAsync(node, program);
            await AssertReplicasAgreeAsync(cluster, ++partitions);
        }

        Assert.Equal(Capabilities.Current, (await cluster.Admin.MembersAsync()).Capability);
        var result = await Reconciliation.VerifyAsync(cluster, client, await client.StopLoadAsync());
        output.WriteLine(result.Summary);
        Assert.Empty(result.Failures.Select(attempt => attempt.Error));
        Assert.Empty(result.DeadLetters);
        var stored = await cluster.Client.Kv.ScanAsync(new() { Prefix = "ballast/" }).ToListAsync();
        Assert.Equal(values.Keys.Order(), stored.Select(item => item.Key).Order());
        Assert.All(stored, item => Assert.Equal(values[item.Key], item.Value.ToArray()));
        Assert.All(
            Directory.GetDirectories(Folder("data")),
            node => Assert.NotEmpty(Directory.EnumerateFiles(Path.Combine(node, "rows"), "*.sst", SearchOption.AllDirectories)));
    }

    /// <summary>Returns as soon as the split of the largest partition is decided. The cluster rejects it during another change.</summary>
    static Task BeginSplitAsync(ApplicationCluster cluster) => Eventually.HoldsAsync(ApplicationCluster.Timeout, async () =>
    {
        try
        {
            var largest = (await cluster.Admin.PartitionsAsync()).Partitions_.MaxBy(partition => partition.Bytes)!;
            await cluster.Admin.ChangePartitionAsync(new ChangePartition { Partition = largest.Partition.Id, SplitAt = 0 });
            return null;
        }
        catch (Client.NotExecutedException e)
        {
            return e.Message;
        }
    });

    static async Task AssertReplicasAgreeAsync(ApplicationCluster cluster, int partitions)
    {
        await Eventually.HoldsAsync(ApplicationCluster.Timeout, async () =>
        {
            var map = (await cluster.Admin.PartitionsAsync()).Partitions_;
            return map.Count == partitions && map.All(partition => partition.UnderWay.Length == 0) ? null : "the split has not ended";
        });

        // The load changes every partition, so each is checked again within two intervals.
        await Task.Delay(TimeSpan.FromSeconds(5));
        foreach (var member in (await cluster.Admin.MembersAsync()).Members_)
            Assert.All((await cluster.Admin.GroupsAsync(member.Address)).Groups_, group => Assert.Empty(group.Divergence));
    }

    string Folder(string name) => Path.Combine(_directory, name);
}
