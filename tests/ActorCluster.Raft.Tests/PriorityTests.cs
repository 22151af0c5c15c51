using ActorCluster.Protocol;
using ActorCluster.Raft.Tests.Interaction;

namespace ActorCluster.Raft.Tests;

/// <summary>Tests how priorities interact with other leadership transfers. The scripts priority_*.txt test priorities alone.</summary>
public sealed class PriorityTests
{
    /// <summary>Otherwise leadership would bounce between the two replicas forever.</summary>
    [Fact]
    public void An_optional_transfer_never_targets_a_replica_of_lower_priority()
    {
        var world = World.OfVoters(3, c => c with { Priority = c.Self.Value == 1 ? 1 : 2 });
        world.Elect(2);
        world.Tick(2, 2);
        world.Stabilize();
        Assert.False(world.Core(2).TransferIfCaughtUp(new NodeUid(1)));
        Assert.True(world.Core(2).TransferIfCaughtUp(new NodeUid(3)));
        world.Stabilize();
        Assert.Equal(3ul, world.Leader!.Uid);
    }

    /// <summary>
    /// A node that is about to leave transfers leadership without the usual delay, and no optional transfer returns leadership to it.
    /// </summary>
    [Fact]
    public void A_leader_whose_priority_drops_transfers_leadership_at_the_next_tick()
    {
        var world = World.OfVoters(3);
        world.Elect(2);
        world.Tick(2, 3);
        world.Stabilize();
        world.Core(2).ChangePriority(0);
        world.Tick(2, 1);
        world.Stabilize();
        Assert.NotEqual(2ul, world.Leader!.Uid);
        Assert.False(world.Core(world.Leader.Uid).TransferIfCaughtUp(new NodeUid(2)));
    }

    /// <summary>An impaired node lets the calls of a partition finish before it requests the transfer.</summary>
    [Fact]
    public void A_leader_that_does_not_yield_keeps_its_leadership_until_a_transfer_is_requested()
    {
        var world = World.OfVoters(3);
        world.Elect(2);
        world.Tick(2, 3);
        world.Stabilize();
        world.Core(2).ChangePriority(0, yields: false);
        world.Tick(2, 1);
        world.Stabilize();
        Assert.Equal(2ul, world.Leader!.Uid);
        Assert.True(world.Core(2).TransferIfCaughtUp(new NodeUid(3)));
        world.Stabilize();
        Assert.Equal(3ul, world.Leader!.Uid);
    }

    /// <summary>An explicit transfer goes to its target regardless of priority, as when a node stops.</summary>
    [Fact]
    public void A_requested_transfer_goes_to_the_specified_replica()
    {
        var world = World.OfVoters(3, c => c with { Priority = c.Self.Value == 1 ? 1 : 2 });
        world.Elect(2);
        Assert.True(world.Core(2).TransferLeadership(new NodeUid(1)));
        world.Stabilize();
        Assert.Equal(1ul, world.Leader!.Uid);
    }
}
