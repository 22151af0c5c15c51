using System.Runtime.CompilerServices;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Tables;
using ActorCluster.Raft;
using ActorCluster.Tables.Values;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Tables.Tests;

/// <summary>Nodes whose tables, keys and grains are on disk.</summary>
public sealed class TablesOnDiskTests
{
    const int Items = 30;

    /// <summary>Exceeds the size up to which a replica keeps its state in memory.</summary>
    const int GrainsWithState = 12;

    static readonly TableDefinition Table = Orders.Table();

    [Fact]
    public async Task State_goes_from_disk_to_memory_and_back_by_a_restart_and_to_a_new_node()
    {
        var place = StatePlace.Disk;
        await using var cluster = await new ClusterBuilder().Partitions(1).Kinds(Notes).Options(options =>
        {
            options.SnapshotEntries = 10;
            options.PlacementInterval = TimeSpan.FromMilliseconds(50);
            options.TablesOn = options.KeysOn = options.GrainsOn = place;
            options.Raft = options.Raft with { KeepTailEntries = 0 }; // a follower that is behind needs a snapshot
        }).StartAsync();
        var writes = 0;
        while (writes < Items || Partition(cluster.Nodes[0]).Status.SnapshotBytes < 1_000_000)
        {
            Assert.InRange(writes, 0, 10 * Items);
            await WriteAsync(cluster.Nodes[0], writes++ % Items);
        }

        foreach (var next in new[] { StatePlace.Disk, StatePlace.Memory, StatePlace.Disk })
        {
            place = next;
            await cluster.Nodes[0].DisposeAsync();
            await cluster.StartNodeAsync(0);
            await UntilAsync(cluster.Nodes[0], () => cluster.Nodes[0].Groups.Any(g => g.Id.Value >= GroupId.FirstPartition && g.Status.LeaderReady));
            await HasAllAsync(cluster.Nodes[0]);
        }

        place = StatePlace.Memory;
        var newcomer = await cluster.StartNodeAsync(1);
        await UntilAsync(newcomer, () =>
            newcomer.Groups.Any(g =>
                g.Id.Value >= GroupId.FirstPartition && g.Status is { Suspicion: null, SnapshotIndex: > 0 } s && s.Voters.Contains(newcomer.Uid)));
        await HasAllAsync(newcomer);
    }

    static void Notes(GrainKinds kinds) => kinds.Add<Note>("note");

    static IReplicaGroup Partition(ClusterNode node) => node.Groups.Single(g => g.Id.Value >= GroupId.FirstPartition);

    static async Task WriteAsync(ClusterNode node, int number)
    {
        var written = await node.Kv.ExecuteAsync(
            $"key-{number}", new KvRequest { Put = new KvPut { Key = $"key-{number}", Value = ByteString.CopyFromUtf8($"{number}") } }, Soon);
        Assert.Null(written.Failure);
        var order = Orders.Order("ann", number);
        var random = new byte[100_000]; // zeros would be compressed away
        var draws = new Raft.Xoshiro256((ulong)number);
        for (var i = 0; i < random.Length; i += 8) BitConverter.TryWriteBytes(random.AsSpan(i), draws.NextUInt64());
        var text = ByteString.CopyFrom(random);
        order.Set("text", AttributeValues.Bytes(text));
        Assert.False((await node.Tables.WriteAsync(Table, [Orders.Put(order)], Soon)).Refused);
        if (number < GrainsWithState) await node.Grains.CallAsync<Empty>("note", $"{number}", new BytesValue { Value = text }, Soon);
    }

    static async Task HasAllAsync(ClusterNode node)
    {
        var found = await node.Tables.ReadAsync(Table, [.. Enumerable.Range(0, Items).Select(n => Orders.Order("ann", n))], [], Soon);
        Assert.All(found, item => Assert.True(item.Found));
        for (var n = 0; n < Items; n++)
            Assert.Equal(
                $"{n}",
                (await node.Kv.ExecuteAsync($"key-{n}", new KvRequest { Get = new KvGet { Key = $"key-{n}" } }, Soon)).Value.ToStringUtf8());
        for (var n = 0; n < GrainsWithState; n++)
            Assert.Equal(100_000, (await node.Grains.CallAsync<BytesValue>("note", $"{n}", new Empty(), Soon)).Value.Length);
    }

    /// <summary>Waits for a condition, and fails early if the node fails or suspects one of its replicas.</summary>
    static Task UntilAsync(ClusterNode node, Func<bool> reached, [CallerArgumentExpression(nameof(reached))] string source = "") =>
        Wait.UntilAsync(
            async () =>
            {
                if (reached()) return true;
                if (node.Failed.IsFaulted) await node.Failed;
                Assert.All(node.Groups, group => Assert.Null(group.Status.Suspicion));
                return false;
            },
            source: source);

    sealed class Note : ReplicatedGrain<BytesValue>
    {
        public Note()
        {
            On<BytesValue>(text =>
            {
                State.Value = text.Value;
                return new Empty();
            });
            OnRead<Empty>(_ => State);
        }
    }
}
