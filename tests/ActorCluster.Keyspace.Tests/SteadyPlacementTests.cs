using ActorCluster.Keyspace.Loads;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace.Tests;

/// <summary>Measures, reports and plans as a cluster does, in virtual time.</summary>
public class SteadyPlacementTests
{
    const int IdleSeconds = 60;
    const int LoadedSeconds = 600;

    /// <summary>Saturated nodes share their machines with other work, so the throughput of each one wavers by up to 15%.</summary>
    [Theory]
    [InlineData(3, 16, 0)]
    [InlineData(3, 16, 0.15)]
    [InlineData(3, 4, 0.15)]
    [InlineData(5, 16, 0.15)]
    [InlineData(7, 64, 0.1)]
    [Trait(Suite.Name, Suite.Full)]
    public void An_even_load_that_begins_lasts_ten_minutes_and_ends_moves_no_leader(int nodes, int partitions, double wavering) =>
        Assert.All(Enumerable.Range(1, 3), seed =>
        {
            var random = new Xoshiro256((ulong)seed);
            var speeds = new double[nodes + 1];
            Assert.Null(SecondOfFirstMove(nodes, partitions, (second, leader) =>
            {
                if (second % 20 == 0) speeds[leader] = 1 + (wavering * (random.Next(2001) - 1000) / 1000);
                return second is >= IdleSeconds and < IdleSeconds + LoadedSeconds ? 2000 * speeds[leader] : 0;
            }));
        });

    [Fact]
    public void A_lasting_imbalance_moves_leaders_within_two_minutes()
    {
        var moved = SecondOfFirstMove(nodes: 3, partitions: 16, (second, leader) => second < IdleSeconds ? 0 : leader == 1 ? 4000 : 2000);
        Assert.InRange(moved!.Value - IdleSeconds, 60, 120);
    }

    [Fact]
    public void A_new_node_gets_replicas_without_a_delay()
    {
        var standing = Enumerable.Range(1, 4).ToDictionary(node => new NodeUid((ulong)node), _ => true);
        var map = PartitionMapView.Of(PartitionMapView.BuildFirst(16, 3, [.. standing.Keys.Take(3)]));
        var earlier = new EarlierLoads();
        earlier.Check(new Dictionary<uint, PartitionLoad>());
        var busy = map.Partitions.ToDictionary(p => p.Id, p => new PartitionLoad { Partition = p.Id, Requests = 2000 });
        Assert.NotNull(earlier.Confirm(busy, loads => new PlacementPolicy().Plan(map, standing, loads: loads)));
    }

    /// <summary>Returns when the map of a balanced cluster first changes, given the requests per second of each partition of a leader.</summary>
    static int? SecondOfFirstMove(int nodes, int partitions, Func<int, int, double> requestsPerSecond)
    {
        var standing = Enumerable.Range(1, nodes).ToDictionary(node => new NodeUid((ulong)node), _ => true);
        var (policy, book, earlier) = (new PlacementPolicy(), new LoadBook(), new EarlierLoads());
        var map = PartitionMapView.Of(PartitionMapView.BuildFirst(partitions, 3, [.. standing.Keys]));
        while (policy.Plan(map, standing) is { } plan)
        {
            foreach (var partition in plan.Partitions) partition.Holders.Clear();
            map = PartitionMapView.Of(plan);
        }

        var meters = standing.Keys.ToDictionary(node => node, _ => new PartitionMeter());
        var requests = new long[nodes + 1];
        for (var second = 0; second < IdleSeconds + LoadedSeconds + 300; second++)
        {
            foreach (var (node, meter) in meters)
            {
                var count = requests[node.Value] += (long)requestsPerSecond(second, (int)node.Value);
                var led = map.Partitions.Where(p => p.PreferredLeader == node);
                meter.Look(second * 1000L, [.. led.Select(p => new PartitionCounts(p.Id, 1, count, Bytes: 100 * count, StateBytes: 0))]);
                if ((second + (int)node.Value) % 5 == 0) book.Take(new PartitionLoads { Partitions = { meter.Loads } }, map);
            }

            earlier.Check(book.Loads);
            if (earlier.Confirm(book.Loads, loads => policy.Plan(map, standing, loads: loads)) is not null) return second;
        }

        return null;
    }
}
