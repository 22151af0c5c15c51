using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests.Collections;

/// <summary>Tests durable collections on real nodes.</summary>
public sealed class CollectionClusterTests
{
    static GrainKinds Kinds() => new GrainKinds().Add<ShelfGrain>("shelf")
        .Add("placed", () => new ShelfGrain(), new GrainKindOptions { Placement = GrainPlacement.Local });

    [Fact]
    public async Task Collections_survive_a_failover_and_every_replica_sweeps_a_cleared_one()
    {
        await using var cluster = await TestCluster.StartAsync(partitions: 1, kinds: Kinds);
        var leader = cluster.LeaderOf("a");
        var grains = cluster.Nodes.First(node => node != leader).Runtime.Grains;
        await AddAsync(grains, 10);
        await cluster.KillAsync(leader);
        await AddAsync(grains, 10);
        Assert.Equal(2000, (await grains.CallAsync<Int32Value>("shelf", "a", new Empty(), TestCluster.Soon())).Value);

        await grains.CallAsync<Empty>("shelf", "a", new BoolValue(), TestCluster.Soon());
        using var again = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        var deadline = TestCluster.Soon();
        foreach (var replica in cluster.Nodes.SelectMany(node => node.Runtime.State.Replicas))
        {
            while (((IPartitionPart)replica.Part<GrainStatePart>()).Bytes > 2000) await again.WaitForNextTickAsync(deadline);
        }
    }

    [Fact]
    public async Task A_read_only_callback_sees_the_changes_of_its_turn_with_any_placement()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1, partitions: 1, replicas: 1, kinds: Kinds);
        var grains = cluster.Nodes[0].Runtime.Grains;
        await AddAsync(grains, 1);
        Assert.Equal(101, (await grains.CallAsync<Int32Value>("shelf", "a", new StringValue(), TestCluster.Soon())).Value);
        Assert.Equal(1, (await grains.CallAsync<Int32Value>("placed", "a", new StringValue(), TestCluster.Soon())).Value);
    }

    static Task AddAsync(GrainClient grains, int calls) => Task.WhenAll(
        Enumerable.Range(0, calls).Select(_ => grains.CallAsync<Empty>("shelf", "a", new Int32Value { Value = 100 }, TestCluster.Soon())));

    sealed class ShelfGrain : ReplicatedGrain<Int32Value>
    {
        readonly DurableList<int> _items;

        public ShelfGrain()
        {
            _items = GetList<int>("items");
            On<Int32Value>(count => Add(count.Value));
            On<BoolValue>(_ => _items.Clear());
            On<StringValue>(async (_, ct) =>
            {
                Add(1);
                return (Google.Protobuf.IMessage)await Grains.CallAsync<Int32Value>(Kind, Identity, new Empty(), ct);
            });
            OnRead<Empty>(_ => new Int32Value { Value = _items.SequenceEqual(Enumerable.Range(0, State.Value)) ? _items.Count : -1 });
        }

        void Add(int count)
        {
            _items.AddRange(Enumerable.Range(State.Value, count));
            State.Value += count;
        }
    }
}
