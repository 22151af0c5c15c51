using ActorCluster.Protocol;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Tests.Interaction;

namespace ActorCluster.Raft.Tests;

/// <summary>Tests which entries the replicas keep below their snapshots for a member that is absent.</summary>
public sealed class AbsentMemberTests
{
    const int Missed = 100;
    const int Large = 1_000_000;

    [Theory]
    [InlineData(Large, Large, false)]
    [InlineData(1_000, Large, true)]
    [InlineData(Large, 1_000, true)]
    public void A_member_gets_its_entries_unless_they_exceed_the_snapshot_or_the_limit(int snapshotBytes, int limit, bool getsSnapshot)
    {
        var world = Start(limit);
        world.Cut(3);
        WriteAndSnapshot(world, leader: 1, snapshotBytes);
        Assert.Equal(getsSnapshot, world.Core(1).KeptLogBytes == 0);
        Assert.Equal(getsSnapshot, ReturnsBySnapshot(world, leader: 1, absent: 3));
    }

    [Fact]
    public void A_follower_keeps_the_entries_too_and_sends_them_as_the_next_leader()
    {
        var world = Start(Large);
        world.Cut(3);
        WriteAndSnapshot(world, leader: 1, Large);
        Transfer(world, from: 1, to: 2);
        WriteAndSnapshot(world, leader: 2, Large);
        Assert.False(ReturnsBySnapshot(world, leader: 2, absent: 3));
    }

    [Fact]
    public void A_leader_that_has_never_heard_from_a_member_keeps_no_more_than_the_limit()
    {
        var world = Start(limit: 2_000);
        world.Cut(3);
        Transfer(world, from: 1, to: 2);
        WriteAndSnapshot(world, leader: 2, Large);
        Assert.InRange(world.Core(2).KeptLogBytes, 1_900, 2_000);
        Assert.True(ReturnsBySnapshot(world, leader: 2, absent: 3));
    }

    [Fact]
    public void A_member_gets_a_snapshot_after_its_entries_were_released_for_their_memory()
    {
        var world = Start(Large);
        world.Cut(3);
        WriteAndSnapshot(world, leader: 1, Large);
        var (all, kept) = (world.Core(1).LogBytes, world.Core(1).KeptLogBytes);
        world.Core(1).ReleaseKeptEntries();
        Assert.Equal((all - kept, 0), (world.Core(1).LogBytes, world.Core(1).KeptLogBytes));
        Assert.True(ReturnsBySnapshot(world, leader: 1, absent: 3));
    }

    [Fact]
    public void A_configured_tail_is_all_that_a_group_keeps()
    {
        Assert.NotEqual(0, new RaftOptions { SnapshotEntries = 100 }.KeepForAbsentBytes);
        Assert.Equal(0, new RaftOptions { KeepTailEntries = 1000 }.KeepForAbsentBytes);
        Assert.Equal(0, new RaftOptions { KeepTailBytes = 1000 }.KeepForAbsentBytes);
    }

    static World Start(int limit)
    {
        var world = World.OfVoters(3, config => config with { KeepTailEntries = 3, KeepForAbsentBytes = limit });
        world.Elect(1);
        Beat(world, leader: 1);
        return world;
    }

    static void Transfer(World world, ulong from, ulong to)
    {
        Assert.True(world.Core(from).TransferLeadership(new NodeUid(to)));
        world.Stabilize();
        Assert.Equal(to, world.Leader!.Uid);
    }

    static void WriteAndSnapshot(World world, ulong leader, int snapshotBytes)
    {
        for (var i = 0; i < Missed; i++) world.Propose(leader, "x");
        world.Stabilize();
        Beat(world, leader);
        world[1].TakeSnapshot((ulong)snapshotBytes);
        world[2].TakeSnapshot((ulong)snapshotBytes);
        Beat(world, leader);
    }

    /// <summary>Lets the member catch up, after which no replica may keep entries for it.</summary>
    static bool ReturnsBySnapshot(World world, ulong leader, ulong absent)
    {
        world.Heal();
        for (var i = 0; i < 4; i++) Beat(world, leader);
        Assert.Equal(world[leader].State, world[absent].State);
        Assert.All(world.Replicas.Values, replica => Assert.Equal(0, replica.Core.KeptLogBytes));
        return world.Core(absent).Snapshot is not null;
    }

    static void Beat(World world, ulong leader)
    {
        world.Tick(leader, 2);
        world.Stabilize();
        world.Tick(3 - leader);
        world.Stabilize();
    }
}
