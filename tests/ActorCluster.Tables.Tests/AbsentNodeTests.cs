using System.Security.Cryptography;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Tables.Tests;

/// <summary>Tests on real nodes what the others keep for a node that restarts.</summary>
public sealed class AbsentNodeTests
{
    const int Missed = 100;

    /// <summary>Leaves 8 MiB for logs, and so at most 2 MiB for the tail that a group always keeps.</summary>
    const int MemoryBytes = 160 << 20;

    [Fact]
    public async Task A_node_on_disk_receives_the_writes_that_it_missed_although_the_others_have_taken_snapshots()
    {
        await using var cluster = await new ClusterBuilder(3).Partitions(1).Setup(WithLittleMemory)
            .Options(options => (options.KeysOn, options.SnapshotEntries) = (StatePlace.Disk, 20)).StartAsync();
        for (var i = 0; i < 60; i++) await PutAsync(cluster.Nodes[0], $"large {i}", bytes: 100_000);
        await UntilAsync(() => cluster.Nodes.All(node => StatusOf(node)?.SnapshotBytes > 2_000_000));
        Assert.NotEmpty(Directory.GetFiles(Path.Combine(cluster.DataDirectory(0), "snapshots"), "*.sst", SearchOption.AllDirectories));

        await cluster.Nodes[2].DisposeAsync();
        for (var i = 0; i < Missed; i++) await PutAsync(cluster.Nodes[0], "changed", bytes: 35_000);
        await UntilAsync(() => cluster.Nodes.Take(2).All(node => StatusOf(node)!.KeptLogBytes > 0));

        var committed = StatusOf(cluster.Nodes[0])!.CommitIndex;
        var returned = await cluster.StartNodeAsync(2);
        await UntilAsync(() => StatusOf(returned)?.AppliedIndex >= committed);

        // A received snapshot would have replaced the entries.
        Assert.True(StatusOf(returned)!.AppliedEntries >= Missed, $"{StatusOf(returned)}");
        await UntilAsync(() => cluster.Nodes.All(node => StatusOf(node)!.KeptLogBytes == 0));
    }

    [Fact]
    public async Task Kept_entries_reject_no_write_and_stay_within_the_memory_for_logs()
    {
        await using var cluster = await new ClusterBuilder(3).Partitions(1).Setup(WithLittleMemory).StartAsync();
        var (node, limit) = (cluster.Nodes[0], cluster.Nodes[0].Memory.Logs.Limit);
        Assert.Equal(8 << 20, limit);
        var count = (int)(limit * 2 / 100_000);
        for (var i = 0; i < count; i++) await PutAsync(node, $"large {i}", bytes: 100_000);

        // The missed writes stay smaller than the snapshot, so only the lack of memory can discard them.
        await cluster.Nodes[2].DisposeAsync();
        for (var i = 0; i < count * 35 / 100; i++) await PutAsync(node, "large 0", bytes: 100_000);
        await UntilAsync(() => StatusOf(node)!.KeptLogBytes > 0, () => $"{StatusOf(node)}");
        for (var i = 0; i < count * 55 / 100; i++) await PutAsync(node, "large 0", bytes: 100_000);
        await UntilAsync(() => StatusOf(node)!.LogBytes <= limit, () => $"{StatusOf(node)}");

        var returned = await cluster.StartNodeAsync(2);
        await UntilAsync(() => StatusOf(returned)?.AppliedIndex >= StatusOf(node)!.CommitIndex);
    }

    static ClusterNodeSetup WithLittleMemory(ClusterNodeSetup setup) => setup with { Memory = new MemoryBudget(MemoryBytes) };

    static GroupStatus? StatusOf(ClusterNode node) => node.Groups.SingleOrDefault(group => group.Id.Value >= GroupId.FirstPartition)?.Status;

    static async Task PutAsync(ClusterNode node, string key, int bytes)
    {
        // Entries that still wait for a slow snapshot do reject writes.
        await UntilAsync(() => StatusOf(node) is not { } status || status.LogBytes - status.KeptLogBytes < node.Memory.Logs.Limit * 3 / 4);

        // Zeros would be compressed away.
        var put = new KvPut { Key = key, Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(bytes)) };
        Assert.Null((await node.Kv.ExecuteAsync(key, new KvRequest { Put = put }, Soon)).Failure);
    }
}
