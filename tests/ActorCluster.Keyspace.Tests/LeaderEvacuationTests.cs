using ActorCluster.Protocol;

namespace ActorCluster.Keyspace.Tests;

public class LeaderEvacuationTests
{
    static readonly NodeUid Self = new(1);

    readonly LeaderEvacuation _evacuation = new();

    readonly List<PartitionView> _led =
        [.. PartitionMapView.Of(PartitionMapView.BuildFirst(12, 3, [Self, new(2), new(3)])).Partitions.Where(p => p.PreferredLeader == Self)];

    [Fact]
    public void All_partitions_move_at_once_and_spread_over_the_fit_replicas()
    {
        var heirs = _evacuation.Decide(0, _led, node => node != Self).Select(transfer => transfer.To.Value);
        Assert.Equal([2ul, 2, 3, 3], heirs.Order().ToList());
    }

    [Fact]
    public void Nothing_moves_until_a_replica_is_fit()
    {
        Assert.Empty(_evacuation.Decide(0, _led, _ => false));
        Assert.Equal([3ul, 3, 3, 3], _evacuation.Decide(1, _led, node => node.Value == 3).Select(transfer => transfer.To.Value));
    }

    [Fact]
    public void A_declined_transfer_is_retried_with_the_next_replica_and_a_growing_delay()
    {
        var attempts = Enumerable.Range(0, 300)
            .SelectMany(step => _evacuation.Decide(step * 100, _led[..1], node => node != Self).Select(transfer => (step * 100, transfer.To.Value)));
        Assert.Equal([(0, 2ul), (500, 3), (1500, 2), (3500, 3), (7500, 2), (15_500, 3), (25_500, 2)], attempts.ToList());
    }
}
