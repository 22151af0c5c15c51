using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ActorCluster.Client;
using ActorCluster.Protocol;

namespace ActorCluster.Tables.Tests;

/// <summary>Tests that a node which grows through splits, without a restart, keeps only what its partitions need.</summary>
public sealed class AfterSplitsTests
{
    [Fact]
    public async Task The_tails_of_the_logs_leave_room_for_writes()
    {
        await using var cluster = await new ClusterBuilder().Partitions(1).Setup(setup => setup with { Memory = new MemoryBudget(160 << 20) })
            .StartAsync();
        await using var client = await cluster.ConnectAsync();
        var node = cluster.Nodes[0];
        foreach (var partition in new uint[] { 0, 0, 1, 0, 1, 2, 3 }) await SplitAsync(node, client, partition);

        // Each of the eight partitions receives more than the 2 MiB that a single one may keep of these 8 MiB.
        Assert.Equal(8 << 20, node.Memory.Logs.Limit);
        for (var i = 0; i < 256; i++) await client.Kv.PutAsync($"{i % 128}", RandomNumberGenerator.GetBytes(100_000));

        await UntilAsync(() => node.Memory.Logs.Used <= node.Memory.Logs.Limit / 2, () => $"{node.Memory.Logs.Used} bytes");
    }

    [Fact]
    public async Task The_initial_state_of_the_new_partition_is_released()
    {
        await using var cluster = await new ClusterBuilder().Partitions(1).StartAsync();
        await using var client = await cluster.ConnectAsync();
        var node = cluster.Nodes[0];
        await client.Kv.PutAsync("key", new byte[1]);
        WeakReference? initial = null;
        var parent = node.Keyspace.Replica(node.Keyspace.Map!.Partitions[0].Group)!;

        // The parent ends its leadership when it has applied the split, and drops the state only under its next one.
        node.System.EventStream.Subscribe<Keyspace.PartitionLeadership>(_ => initial ??= CarriedBy(parent));
        await SplitAsync(node, client, partition: 0);

        Assert.NotNull(initial);
        await UntilAsync(() =>
        {
            GC.Collect();
            return !initial.IsAlive;
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    static WeakReference? CarriedBy(Keyspace.PartitionReplica parent) => parent.Carried is { } state ? new WeakReference(state) : null;

    static async Task SplitAsync(ClusterNode node, ActorClusterClient client, uint partition)
    {
        var count = node.Keyspace.Map!.Partitions.Count;
        await client.Admin.ChangePartitionAsync(new() { Partition = partition }, Soon);
        await UntilAsync(() => node.Keyspace.Map!.Partitions is var all && all.Count > count
            && all.All(half => half is { IsSettled: true, CarriedBy: null } && node.Keyspace.Replica(half.Group) is { Carried: null }));
    }
}
