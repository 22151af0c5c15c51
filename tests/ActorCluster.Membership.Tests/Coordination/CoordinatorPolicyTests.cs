using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using static ActorCluster.Membership.Tests.Build;

namespace ActorCluster.Membership.Tests;

public class CoordinatorPolicyTests
{
    readonly CoordinatorPolicy _policy = new();
    readonly CoordinatorStateMachine _coordinator = Coordinator(1, 2, 3);
    readonly HashSet<ulong> _contact = [1, 2, 3];
    readonly MemberTable _table;

    public CoordinatorPolicyTests() => _table = Table(1, _coordinator.View);

    [Fact]
    public void JoiningNode_IsAdmittedOnceTheLeaderIsInContact()
    {
        _coordinator.Decide(c => c.Join = new JoinDecision { Node = Node(4) });
        Assert.Empty(Decide(0));
        _contact.Add(4);
        Assert.Equal([4UL], Assert.Single(Decide(1)).Admit.Uids);
    }

    [Fact]
    public void Unreachable_IsRemovedAfterTheGracePeriod_NotBefore()
    {
        Lose(3);
        Assert.Empty(Decide(0));
        Assert.Empty(Decide(29_999));
        var remove = Assert.Single(Decide(30_000)).Remove;
        Assert.Equal((3UL, 1UL), (remove.Uid, remove.Incarnation));
        Assert.Contains("node-1 missed it", remove.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void TemporaryRecovery_RestartsTheGracePeriod()
    {
        Lose(3);
        Decide(0);
        Decide(20_000);
        _table.Merge(new Observation { Subject = 3, Incarnation = 1, Counter = 1, Observer = 3, Node = Node(3) });
        Assert.Empty(Decide(25_000));
        _table.Merge(Unreachable(3, 1, counter: 1));
        Decide(26_000);
        Assert.Empty(Decide(50_000));
        Assert.Single(Decide(56_000));
    }

    [Fact]
    public void G5_WithoutContactToMoreThanHalf_NoMemberIsRemoved()
    {
        Lose(2);
        Lose(3);
        Decide(0);
        Assert.Empty(Decide(100_000));
        Assert.Contains("1 of 3 members", _policy.HeldBack[2], StringComparison.Ordinal);
        Assert.Empty(
            CoordinatorPolicy.Join(Node(9, address: "n2:4050"), _coordinator.View, _table.Snapshot, u => _contact.Contains(u.Value)).Join.Replaces);
    }

    [Fact]
    public void G5_VoterMajorityOnTheSmallerSide_RemovesNoMember()
    {
        // There are seven members, and 1 to 3 are the voters. The leader's side (1, 2, 3) is a quorum of the group but not more than half of all
        // members.
        var uids = Enumerable.Range(1, 7).Select(i => (ulong)i).ToArray();
        var coordinator = Coordinator(uids);
        var table = Table(1, coordinator.View);
        foreach (var uid in uids[3..]) table.Merge(Unreachable(uid, 1));
        _policy.Decide(0, coordinator.View, table.Snapshot, u => u.Value <= 3, new CoordinatorGroupState(true));
        Assert.Empty(_policy.Decide(100_000, coordinator.View, table.Snapshot, u => u.Value <= 3, new CoordinatorGroupState(true)));
        _policy.Decide(100_001, coordinator.View, table.Snapshot, u => u.Value <= 4, new CoordinatorGroupState(true));
        var removed = _policy.Decide(105_001, coordinator.View, table.Snapshot, u => u.Value <= 4, new CoordinatorGroupState(true));
        Assert.Equal([5UL, 6UL, 7UL], removed.Select(c => c.Remove.Uid)); // The leader hears from 4 directly.
    }

    /// <summary>The operator has declared the others lost, so unreachable members are removed and new nodes may replace them.</summary>
    [Fact]
    public void AfterForcedRecovery_OneOfThreeRemovesTheOthers()
    {
        Lose(2);
        Lose(3);
        Decide(0);
        Assert.Empty(Decide(100_000));
        Assert.Empty(Join(Node(9, address: "n3:4050")).Replaces);
        _coordinator.Decide(c => c.Renew = Assert.Single(Decide(100_001, isForced: true)).Renew);
        Assert.Equal([2UL, 3UL], Decide(100_001, isForced: true).Select(c => c.Remove.Uid));
        Assert.Equal(
            [3UL],
            CoordinatorPolicy.Join(Node(9, address: "n3:4050"), _coordinator.View, _table.Snapshot, _ => false, isForced: true).Join.Replaces);
    }

    /// <summary>
    /// Two of three voters are permanently lost, along with a decision that gossip had already delivered to node 4. If the third voter reused that
    /// view number, all later deltas would appear contiguous to node 4, which would never detect what it had missed.
    /// </summary>
    [Fact]
    public void AfterForcedRecovery_MemberWithLostDecisions_GetsTheWholeView()
    {
        foreach (var uid in new ulong[] { 1, 2, 3, 4 }) _coordinator.Decide(c => c.Join = new JoinDecision { Node = Node(uid, 2) });
        var lost = Coordinator(1, 2, 3);
        while (lost.View.View < _coordinator.View.View) lost.Decide(c => c.Join = new JoinDecision { Node = Node(100 + lost.View.View) });
        lost.Decide(c => c.Join = new JoinDecision { Node = Node(200) });
        var table = Table(4, lost.View);

        _contact.IntersectWith([1UL]);
        var renew = Assert.Single(Decide(0, isForced: true));
        Assert.NotNull(renew.Renew);
        Assert.True(_coordinator.Decide(c => c.Renew = renew.Renew).Changed);
        Assert.DoesNotContain(Decide(1, isForced: true), c => c.Renew is not null);
        _coordinator.Decide(c => c.Join = new JoinDecision { Node = Node(5) });

        Assert.Equal(DeltaStatus.Applied, table.ApplyDelta(CommittedViews.DeltaSince(_coordinator.View, table.View)));
        Assert.Equal(CommittedViews.Hash(_coordinator.View), table.ViewHash);
        Assert.Null(table.Find(Uid(200)));
        Assert.False(CommittedViews.DeltaSince(_coordinator.View, _coordinator.View.View - 1).Full); // Deltas work normally from here on.
    }

    [Fact]
    public void MassLoss_IsOneEvent()
    {
        var uids = Enumerable.Range(1, 7).Select(i => (ulong)i).ToArray();
        var coordinator = Coordinator(uids);
        var table = Table(1, coordinator.View);
        table.Merge(Unreachable(7, 1));
        _policy.Decide(0, coordinator.View, table.Snapshot, u => u.Value < 6, new CoordinatorGroupState(true));
        table.Merge(Unreachable(6, 1));
        Assert.Empty(_policy.Decide(29_000, coordinator.View, table.Snapshot, u => u.Value < 6, new CoordinatorGroupState(true)));
        // 7 is due, but the set of Unreachable members has just changed.
        Assert.Empty(_policy.Decide(31_000, coordinator.View, table.Snapshot, u => u.Value < 6, new CoordinatorGroupState(true)));
        Assert.Single(_policy.Decide(34_000, coordinator.View, table.Snapshot, u => u.Value < 6, new CoordinatorGroupState(true)));
    }

    /// <summary>
    /// One flapping member that the leader hears from intermittently must not keep dead members on the voter and replica lists forever.
    /// </summary>
    [Fact]
    public void FlappingMember_DelaysRemovals_ByAtMostOneGracePeriod()
    {
        Add(4);
        Add(5);
        Assert.Empty(Decide(0));
        Lose(5);
        long removedAt = 0;
        for (long now = 0; removedAt == 0 && now < 600_000; now += 1000)
        {
            if (now % 3000 == 0) Lose(4);
            else if (now % 3000 == 2000) _contact.Add(4);
            if (Decide(now).Any(c => c.Remove?.Uid == 5)) removedAt = now;
        }

        Assert.Equal(60_000, removedAt);
    }

    /// <summary>Whatever assigns addresses may swap those of two nodes.</summary>
    [Fact]
    public void RestartedAtEachOthersAddresses_BothAreUpdated()
    {
        foreach (var (uid, address) in new[] { (2UL, "n3:4050"), (3UL, "n2:4050") })
            _table.Merge(new Observation { Subject = uid, Incarnation = 2, Observer = uid, Node = Node(uid, 2, address) });
        Assert.Empty(Decide(0)); // They may be copies.
        foreach (var command in Decide(CoordinatorPolicy.ObjectWithinMs)) Assert.True(_coordinator.Decide(c => c.Update = command.Update).Ok);
        Assert.Equal(["n1:4050", "n3:4050", "n2:4050"], _coordinator.View.Members.Select(m => m.Node.Address));
    }

    /// <summary>A decision that is rejected would otherwise be proposed forever and fill the log.</summary>
    [Fact]
    public void RestartedUnderTheNameOfAnother_IsNotProposed()
    {
        _table.Merge(new Observation { Subject = 2, Incarnation = 2, Observer = 2, Node = Node(2, 2, name: "node-3") });
        Assert.Empty(Decide(0));
        Assert.Equal(ErrorCode.Conflict, _coordinator.Decide(c => c.Update = Node(2, 2, name: "node-3")).Error);
    }

    [Fact]
    public void Restarted_IsUpdated()
    {
        _table.Merge(new Observation { Subject = 2, Incarnation = 2, Observer = 2, Node = Node(2, 2) });
        _contact.Remove(2);
        Assert.Empty(Decide(0)); // So far, only other members have reported it.
        _contact.Add(2);
        Assert.Equal(2UL, Assert.Single(Decide(0)).Update.Incarnation);
        _coordinator.Decide(c => c.Update = Node(2, 2));
        Assert.Empty(Decide(1));
    }

    /// <summary>
    /// An update that would be rejected on apply is not proposed ten times per second. If the member fails, it is removed as its committed
    /// incarnation.
    /// </summary>
    [Fact]
    public void RestartedUnderATakenName_IsNotUpdated_AndTheReasonIsReported()
    {
        _table.Merge(new Observation { Subject = 2, Incarnation = 2, Observer = 2, Node = Node(2, 2, name: "node-3") });
        Assert.Empty(Decide(0));
        Assert.Contains("name 'node-3' belongs to", _policy.HeldBack[2], StringComparison.Ordinal);

        _table.Merge(new Observation
        {
            Subject = 2,
            Incarnation = 2,
            Counter = 1,
            Observer = 1,
            Reachability = Reachability.ObservedUnreachable,
            Node = Node(2, 2, name: "node-3")
        });
        _contact.Remove(2);
        Assert.Empty(Decide(1));
        var remove = Assert.Single(Decide(30_001)).Remove;
        Assert.Equal((2UL, 1UL), (remove.Uid, remove.Incarnation));
    }

    [Fact]
    public void Leaving_GoesOnlyWhenTheCoordinatorGroupHasCommittedItselfWithoutIt()
    {
        Leave(2);
        Assert.Empty(Decide(0));
        Assert.Equal(new LeaveProgress(Votes: true, Replicas: 0, Changing: 0), Assert.Single(_policy.Leaving).Value);
        Assert.Equal([1UL, 3UL], Voters()!.Uids); // An even number, as an exception: the group must not need the leaving voter when it stops.
        Name(1, 3);
        Assert.Empty(Decide(1, votersAreSettled: false));
        var remove = Assert.Single(Decide(2)).Remove;
        Assert.Equal((2UL, "left"), (remove.Uid, remove.Reason));
    }

    [Fact]
    public void LeavingVoter_IsReplacedByAMemberThatIsUpAndInContact()
    {
        Add(4);
        Leave(2);
        Assert.Equal([1UL, 3UL, 4UL], Voters()!.Uids);
    }

    /// <summary>Two voters, one of which is dead, could not decide anything, not even that voter's replacement.</summary>
    [Fact]
    public void LeavingVoter_StaysWhileThoseLeftWouldHaveNoMajority()
    {
        Leave(2);
        Lose(3);
        Assert.Null(Voters());
        Add(4);
        Assert.Equal([1UL, 3UL, 4UL], Voters()!.Uids);
    }

    /// <summary>
    /// If one of three voters leaves and another is dead, nothing could be decided without the leaving voter. An operator can override this.
    /// </summary>
    [Fact]
    public void Leaving_StaysForAsLongAsAGroupNeedsIt()
    {
        Leave(2);
        Assert.Empty(Decide(0));
        Assert.Empty(Decide(24 * 3600 * 1000));
        Assert.Contains("it is a voter of the coordinator group", _policy.HeldBack[2], StringComparison.Ordinal);
        Assert.True(CoordinatorPolicy.RemoveByHand(new NodeUid(2), "now", _coordinator.View, _table.Snapshot, u =>
            _contact.Contains(u.Value)).Command!.Remove.Left);
    }

    /// <summary>
    /// An unreachable leaving member is of no further use. If it turns out to be alive, it rejoins with its data, because that may be needed.
    /// </summary>
    [Fact]
    public void LeavingAndUnreachable_IsRemovedLikeAnyOtherMember()
    {
        Leave(2);
        Lose(2);
        Assert.Empty(Decide(0));
        Assert.Empty(Decide(29_999));
        var remove = Assert.Single(Decide(30_000)).Remove;
        Assert.Equal((2UL, false), (remove.Uid, remove.Left));
    }

    [Fact]
    public void LastMemberThatStays_CannotLeave()
    {
        Leave(1);
        Leave(2);
        var refused = _coordinator.Decide(c => c.Leave = new LeaveDecision { Uid = 3 });
        Assert.Equal(ErrorCode.Conflict, refused.Error);
        Assert.IsType<IllegalTransitionRefused>(refused.Refusal);

        // Member 3 is lost instead, so only the two leaving members remain.
        Remove(3);
        Assert.Empty(Decide(0));
        Assert.Empty(Decide(120_000));
        Assert.Contains("no other member would remain", string.Concat(_policy.HeldBack.Values), StringComparison.Ordinal);
    }

    [Fact]
    public void LeaveIsCanceled_AndARemovalInFlightChangesNothing()
    {
        Leave(2);
        Name(1, 3);
        Decide(0);
        var remove = Assert.Single(Decide(1)).Remove;
        Assert.True(_coordinator.Decide(c => c.Leave = new LeaveDecision { Uid = 2, Stay = true }).Changed);
        Assert.False(_coordinator.Decide(c => c.Remove = remove).Changed);
        Assert.Equal(MemberState.Up, _coordinator.View.Members.Single(m => m.Node.Uid == 2).State);

        Leave(2);
        Assert.True(_coordinator.Decide(c => c.Remove = remove).Changed);
        Assert.True(_coordinator.View.Members.Single(m => m.Node.Uid == 2).Left);
        Assert.Equal(ErrorCode.Conflict, _coordinator.Decide(c => c.Leave = new LeaveDecision { Uid = 2, Stay = true }).Error);
    }

    [Fact]
    public void LeaveProgress_CountsReplicasThatStayAndThatMove()
    {
        var view = new CommittedView
        {
            CoordinatorVoters = { 1, 3 },
            Partitions = new PartitionMap
            {
                Partitions =
                {
                    new Partition { Replicas = { 1, 2 } },
                    new Partition { Replicas = { 1, 3 }, Holders = { 1, 2 } },
                    new Partition { Replicas = { 1, 3 } },
                },
            },
        };
        Assert.Equal(new LeaveProgress(Votes: false, Replicas: 1, Changing: 1), LeaveProgress.Of(view, 2, votersAreSettled: true));
        Assert.True(LeaveProgress.Of(view, 4, votersAreSettled: true).IsDone);
        Assert.False(LeaveProgress.Of(view, 4, votersAreSettled: false).IsDone);
    }

    [Fact]
    public void NodeThatLostItsDisk_ReplacesOnlyAnUnreachableMember()
    {
        Assert.Empty(Join(Node(9, address: "n3:4050")).Replaces);
        Lose(3);
        Assert.Equal([3UL], Join(Node(9, address: "n3:4050")).Replaces);
        Assert.Equal([3UL], Join(Node(9, address: "elsewhere:1", name: "node-3")).Replaces);
        Assert.Empty(Join(Node(9, address: "elsewhere:1")).Replaces);
    }

    [Fact]
    public void RemovedVoter_IsReplacedByAMemberThatIsUpAndInContact()
    {
        Assert.Null(Voters());
        Add(4);
        Assert.Null(Voters()); // Three of the four members are already voters.
        Remove(2);
        _contact.Remove(4);
        Assert.Null(Voters());
        _contact.Add(4);
        Assert.Equal([1UL, 3UL, 4UL], Voters()!.Uids);
    }

    [Fact]
    public void RemovedVoterWithoutSuccessor_StaysOnTheList()
    {
        Remove(2); // The quorum is two votes either way.
        Assert.Null(Voters());
    }

    [Fact]
    public void FiveMembers_GetFiveVoters_AllAtOnceOrNotYet()
    {
        Add(4);
        Add(5);
        _contact.Remove(5);
        Assert.Null(Voters()); // Four voters would tolerate no more failures than three.
        _contact.Add(5);
        Assert.Equal([1UL, 2UL, 3UL, 4UL, 5UL], Voters()!.Uids);
    }

    /// <summary>A fourth voter is one more node that can fail, and four voters tolerate no more failures than three.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void FourMembersThatAreLeftOfFive_GetThreeVoters(bool leaves)
    {
        Add(4);
        Add(5);
        Name(1, 2, 3, 4, 5);
        if (leaves) Leave(4);
        else Remove(4);
        Assert.Equal([1UL, 2UL, 3UL], Voters()!.Uids);
        _contact.Remove(2);
        Assert.Equal([1UL, 3UL, 5UL], Voters()!.Uids);
        Name(1, 3, 5);
        Assert.Null(Voters());
    }

    /// <summary>Losing a zone must not lose a majority of the voters, if the members' zones allow that.</summary>
    [Fact]
    public void Votes_AreSpreadOverZones_OneAtATime_AndThenRest()
    {
        foreach (var uid in new ulong[] { 4, 5 }) Add(uid, zone: "b");
        Remove(2);
        Assert.Equal([1UL, 3UL, 4UL], Voters()!.Uids);
        Name(1, 3, 4);
        Assert.Null(Voters());

        // All three voters are in one zone although another zone has members. One vote moves, and it is never the leader's own.
        Name(1, 3);
        Add(6);
        Name(1, 3, 6);
        _contact.Remove(4);
        _contact.Remove(5);
        Assert.Null(Voters());
        _contact.Add(5);
        Remove(4);
        var spread = Voters()!.Uids;
        Assert.Equal(3, spread.Count);
        Assert.Contains(1UL, spread);
        Assert.Contains(5UL, spread);
        Name([.. spread]);
        Assert.Null(Voters());
    }

    [Fact]
    public void Voters_AreCurrentMembers_AndAtMostFive()
    {
        Assert.Equal(ErrorCode.NotAMember, Name(9).Error);
        Assert.Equal(ErrorCode.InvalidArgument, Name().Error);
        Assert.Equal(ErrorCode.InvalidArgument, Name(1, 2, 3, 4, 5, 6).Error);
        Assert.False(Name(3, 2, 1).Changed);
        Assert.True(Name(1, 2).Changed);
        Assert.Equal([1UL, 2UL], _coordinator.View.CoordinatorVoters);
        Remove(3);
        Assert.Equal(ErrorCode.NotAMember, Name(3).Error);
    }

    CoordinatorResult Name(params ulong[] voters) => _coordinator.Decide(c => c.Voters = new VotersDecision { Uids = { voters } });

    VotersDecision? Voters()
    {
        _table.ApplySnapshot(_coordinator.View);
        return CoordinatorPolicy.Voters(_coordinator.View, _table.Snapshot, u => _contact.Contains(u.Value))?.Voters;
    }

    void Add(ulong uid, string zone = "")
    {
        var node = Node(uid);
        node.Zone = zone;
        _coordinator.Decide(c => c.Join = new JoinDecision { Node = node });
        _coordinator.Decide(c => c.Admit = new AdmitDecision { Uids = { uid } });
        _contact.Add(uid);
    }

    void Remove(ulong uid) => Assert.True(_coordinator.Decide(c => c.Remove = new RemoveDecision { Uid = uid, Incarnation = 1, Reason = "gone" }).Ok);

    JoinDecision Join(NodeInfo node) => CoordinatorPolicy.Join(node, _coordinator.View, _table.Snapshot, u => _contact.Contains(u.Value)).Join;

    void Lose(ulong uid)
    {
        _table.Merge(Unreachable(uid, 1));
        _contact.Remove(uid);
    }

    void Leave(ulong uid) => Assert.True(_coordinator.Decide(c => c.Leave = new LeaveDecision { Uid = uid }).Ok);

    IReadOnlyList<CoordinatorCommand> Decide(long nowMs, bool votersAreSettled = true, bool isForced = false)
    {
        _table.ApplySnapshot(_coordinator.View);
        return _policy.Decide(
            nowMs, _coordinator.View, _table.Snapshot, u => _contact.Contains(u.Value), new CoordinatorGroupState(votersAreSettled, isForced));
    }
}
