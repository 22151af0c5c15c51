using ActorCluster.Protocol;

namespace ActorCluster.Keyspace.Tests;

/// <summary>Tests a leader that an operator has chosen.</summary>
public class OrderedLeaderTests
{
    static readonly NodeUid Former = new(2), Chosen = new(3);
    static readonly PartitionMapView First = PartitionMapView.Of(PartitionMapView.BuildFirst(3, 3, [new(1), Former, Chosen]));
    static readonly PartitionMapView Ordered = PartitionMapView.Of(MapEdits.OrderLeader(First, 1, Chosen).Command!.Map);

    readonly LeaderBalance _balance = new();

    [Fact]
    public void Balancing_moves_other_leaders_instead()
    {
        var plan = new PlacementPolicy().Plan(Ordered, First.Partitions[0].Replicas.ToDictionary(node => node, _ => true));

        Assert.Equal([new(1), Chosen, Former], PartitionMapView.Of(plan!).Partitions.Select(partition => partition.PreferredLeader));
    }

    [Fact]
    public void The_order_ends_when_the_replica_moves() =>
        Assert.Equal(0UL, MapEdits.Move(Ordered, 1, to: new(4), from: Chosen).Command!.Map.Partitions[1].LeaderOrder);

    [Fact]
    public void The_transfer_begins_immediately_and_is_retried_soon()
    {
        Assert.False(IsDue(0, First));

        Assert.Equal([true, false, true], new long[] { 250, 500, 2250 }.Select(nowMs => IsDue(nowMs, Ordered)));
    }

    [Fact]
    public void An_order_during_an_election_is_executed_by_its_winner()
    {
        _balance.NoteOrders(0, Ordered.Partitions);

        Assert.True(IsDue(1000, Ordered));
    }

    [Fact]
    public void After_a_later_failover_the_chosen_leader_waits_like_any_other()
    {
        _balance.NoteOrders(0, Ordered.Partitions);

        Assert.Equal([false, false, true], new long[] { 20_000, 29_000, 30_000 }.Select(nowMs => IsDue(nowMs, Ordered)));
    }

    bool IsDue(long nowMs, PartitionMapView map)
    {
        _balance.NoteOrders(nowMs, map.Partitions);
        return _balance.Decide(nowMs, Former, [map.Partitions[1]], _ => true).Count > 0;
    }
}
