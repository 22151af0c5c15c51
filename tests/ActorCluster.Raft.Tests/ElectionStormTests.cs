using ActorCluster.Protocol;
using ActorCluster.Raft.Core;
using ActorCluster.Raft.Tests.Interaction;

namespace ActorCluster.Raft.Tests;

/// <summary>A busy node with many groups may be slow, but must not lose its leaders.</summary>
public sealed class ElectionStormTests
{
    const int Timeout = 10;

    static readonly int Groups = Sweep.Size("STORM_GROUPS", usual: 512, large: 1_024);

    /// <summary>A node needs more than two ticks to give each of its groups one.</summary>
    static readonly int Little = Groups * 2 / 5;

    static readonly int Plenty = Groups * 100;
    static readonly NodeUid Peer = new(2);

    [Theory]
    [InlineData(0UL)] // a new cluster
    [InlineData(7UL)] // a restart of all nodes
    public void Busy_nodes_elect_the_preferred_leaders_in_one_term_and_keep_them(ulong term)
    {
        var nodes = new BusyNodes(Groups, term, seed: term + 1, isPaced: true);

        nodes.Run(ticks: 400, Little);

        Assert.Equal((0, term + 1), (nodes.Leaderless, nodes.HighestTerm));
        Assert.InRange(nodes.LedBy(0), Groups / 3, (Groups / 3) + 1);
    }

    [Fact]
    public void The_same_load_causes_a_storm_if_the_groups_use_every_tick()
    {
        var nodes = new BusyNodes(Groups, term: 0, seed: 1, isPaced: false);

        nodes.Run(ticks: 400, Little);

        Assert.True(nodes.HighestTerm > 2 || nodes.Leaderless > 0, $"term {nodes.HighestTerm}, {nodes.Leaderless} without a leader");
    }

    [Fact]
    public void Nodes_return_to_every_tick_and_keep_their_leaders_when_they_become_busy_again()
    {
        var nodes = new BusyNodes(Groups, term: 0, seed: 1, isPaced: true);
        nodes.Run(ticks: 720, Plenty);
        Assert.Equal(1, nodes.LargestStride);

        nodes.Run(ticks: 300, Little);

        Assert.Equal((0, 1UL), (nodes.Leaderless, nodes.HighestTerm));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_busy_leader_that_is_cut_off_steps_down_and_is_replaced(bool isOneWay)
    {
        var nodes = new BusyNodes(Groups, term: 0, seed: 1, isPaced: true);
        nodes.Run(ticks: 100, Little);
        Assert.NotEqual(0, nodes.LedBy(0));

        nodes.Cut(0, isOneWay);
        nodes.Run((Timeout + 1) * TickPace.MaxStride, Little);
        Assert.Equal(0, nodes.LedBy(0));

        nodes.Run(6 * Timeout * TickPace.MaxStride, Little);
        Assert.Equal(0, nodes.Leaderless);
    }

    [Theory]
    [InlineData(17, 1)]
    [InlineData(127, 1)]
    [InlineData(256, 4)]
    [InlineData(5000, TickPace.MaxStride)]
    public void The_number_of_groups_limits_the_stride(int groups, int stride)
    {
        var pace = new TickPace(Timeout);

        pace.Expect(groups);
        pace.Tick(groups, delayTicks: 1e12);

        Assert.Equal(stride, pace.Own);
    }

    [Fact]
    public void The_stride_of_a_node_that_has_stopped_expires()
    {
        var pace = new TickPace(Timeout);
        pace.Hear(Peer, uint.MaxValue);
        Assert.Equal((TickPace.MaxStride, 1), (pace.StrideWith([Peer]), pace.StrideWith([new NodeUid(3)])));

        for (var tick = 0; tick < 700; tick++) pace.Tick(groups: 1024, delayTicks: 0);

        Assert.Equal(1, pace.StrideWith([Peer]));
    }

    [Fact]
    public void A_node_is_lost_after_the_timeout_of_the_groups_that_it_shares()
    {
        var liveness = new PeerLiveness(Timeout);
        liveness.Heard(Peer, incarnation: 1);
        for (var tick = 1; tick < 3 * Timeout; tick++) liveness.Tick(_ => 3);
        Assert.Empty(liveness.Lost);

        // The stride may fall below the silence so far.
        liveness.Tick(_ => 2);
        liveness.Tick(_ => 2);

        Assert.Equal([Peer], liveness.Lost);
    }
}
