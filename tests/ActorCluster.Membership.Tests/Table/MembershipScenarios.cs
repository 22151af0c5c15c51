using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using static ActorCluster.Membership.Tests.Build;

namespace ActorCluster.Membership.Tests;

/// <summary>Tests how members join, conflict, leave and become unreachable.</summary>
public class MembershipScenarios
{
    [Fact]
    public void A09_B11_JoinWithoutConflict_GoesJoiningThenUp_AndTheSnapshotCarriesTheNewestView()
    {
        var coordinator = Coordinator(1, 2, 3);
        var table = Table(1, coordinator.View);

        var joined = coordinator.Decide(c => c.Join = new JoinDecision { Node = Node(4) });
        Assert.True(joined.Ok);
        table.ApplyDelta(CommittedViews.DeltaSince(coordinator.View, table.View));
        Assert.Equal(MemberState.Joining, table.Find(Uid(4))!.State);

        coordinator.Decide(c => c.Admit = new AdmitDecision { Uids = { 4 } });
        table.ApplyDelta(CommittedViews.DeltaSince(coordinator.View, table.View));
        Assert.Equal(MemberState.Up, table.Find(Uid(4))!.State);
        Assert.Equal(coordinator.View.View, table.View);

        var changes = table.DrainEvents().OfType<MemberStateChanged>().ToArray();
        Assert.Equal([MemberState.Joining, MemberState.Up], changes.Select(c => c.Current));
        Assert.Equal([MemberState.Unspecified, MemberState.Joining], changes.Select(c => c.Previous));

        // A joining node receives the latest table in the handshake.
        var newcomer = Table(4, coordinator.View);
        Assert.Equal(table.View, newcomer.View);
        Assert.Equal(table.ViewHash, newcomer.ViewHash);
    }

    [Fact]
    public void A10_B14_SameAddressWithAnotherUid_IsRejectedAndRecorded()
    {
        var coordinator = Coordinator(1, 2, 3);
        var before = coordinator.View;

        var result = coordinator.Decide(c => c.Join = new JoinDecision { Node = Node(9, address: "n2:4050") });

        Assert.Equal(ErrorCode.Conflict, result.Error);
        var conflict = Assert.IsType<AuthorityConflict>(result.Refusal);
        Assert.Equal((Uid(2), Uid(9), "n2:4050"), (conflict.Existing, conflict.Requested, conflict.Address));
        Assert.Same(before, coordinator.View);
    }

    [Fact]
    public void A11_B12_Leave_GoesLeavingThenRemoved_AndStaysInTheTable()
    {
        var coordinator = Coordinator(1, 2, 3);
        var table = Table(1, coordinator.View);

        coordinator.Decide(c => c.Leave = new LeaveDecision { Uid = 3 });
        table.ApplyDelta(CommittedViews.DeltaSince(coordinator.View, table.View));
        coordinator.Decide(c => c.Remove = new RemoveDecision { Uid = 3, Incarnation = 1, Reason = "left" });
        table.ApplyDelta(CommittedViews.DeltaSince(coordinator.View, table.View));

        Assert.Equal([MemberState.Leaving, MemberState.Removed], table.DrainEvents().OfType<MemberStateChanged>().Select(c => c.Current));
        Assert.Equal("left", table.Find(Uid(3))!.Evidence);
        Assert.False(table.Snapshot.IsSendable("n3:4050"));
    }

    [Fact]
    public void A12_B22_ObservedUnreachable_IsNotSendable_UntilTheSubjectRefutes()
    {
        var coordinator = Coordinator(1, 2, 3);
        var table = Table(1, coordinator.View);
        var subject = Table(2, coordinator.View);

        Assert.True(table.Observe(Uid(2), 1, Reachability.ObservedUnreachable, "node-1 probed node-2: 3 of 3 missed"));
        Assert.Equal(MemberState.Unreachable, table.Find(Uid(2))!.State);
        Assert.False(table.Snapshot.IsSendable("n2:4050"));
        var change = Assert.Single(table.DrainEvents().OfType<MemberStateChanged>());
        Assert.Contains("3 of 3 missed", change.Evidence, StringComparison.Ordinal);

        subject.Merge(table.ObservationOf(Uid(2))!);
        Assert.Single(subject.DrainEvents().OfType<SelfRefuted>());
        Assert.True(table.Merge(subject.ObservationOf(Uid(2))!));
        Assert.Equal(MemberState.Up, table.Find(Uid(2))!.State);
        Assert.True(table.Snapshot.IsSendable("n2:4050"));
    }

    /// <summary>An earlier observation about a member is not reported as the reason for a later decision about it.</summary>
    [Fact]
    public void EachTransition_RecordsItsCause()
    {
        var coordinator = Coordinator(1, 2, 3);
        var (table, subject) = (Table(1, coordinator.View), Table(2, coordinator.View));
        table.Observe(Uid(2), 1, Reachability.ObservedUnreachable, "3 of 3 missed");
        subject.Merge(table.ObservationOf(Uid(2))!);
        table.Merge(subject.ObservationOf(Uid(2))!);
        foreach (var stay in new[] { false, true })
        {
            coordinator.Decide(c => c.Leave = new LeaveDecision { Uid = 2, Stay = stay });
            table.ApplyDelta(CommittedViews.DeltaSince(coordinator.View, table.View));
        }

        Assert.Equal(
            ["3 of 3 missed", "refuted by the node itself, after: 3 of 3 missed", "asked to leave", "stays after all"],
            table.DrainEvents().OfType<MemberStateChanged>().Select(c => c.Evidence));
        Assert.Equal("stays after all", table.Find(Uid(2))!.Evidence);
    }

    /// <summary>
    /// Two nodes were given the same address, or one was restarted at an address that another still has. Only one of them is reachable there.
    /// </summary>
    [Fact]
    public void MemberClaimingAnotherMembersAddress_IsShown_AndPublishedAsAConflict()
    {
        var table = Table(1, Coordinator(1, 2, 3).View);
        var moved = new Observation { Subject = 2, Incarnation = 2, Observer = 2, Node = Node(2, 2, "n3:4050") };
        Assert.True(table.Merge(moved));
        Assert.Equal("n3:4050", table.Find(Uid(2))!.Address);
        var conflict = Assert.Single(table.DrainEvents().OfType<AuthorityConflict>());
        Assert.Equal(("n3:4050", Uid(3), Uid(2)), (conflict.Address, conflict.Existing, conflict.Requested));

        moved = new Observation(moved) { Counter = 1 };
        table.Merge(moved); // The member reports the same address again.
        table.Merge(Unreachable(3, 1));
        table.Merge(new Observation(moved) { Incarnation = 3, Node = Node(2, 3) });
        table.Merge(new Observation(moved) { Incarnation = 4, Node = Node(2, 4, "n3:4050") }); // No other member is at that address anymore.
        Assert.Empty(table.DrainEvents().OfType<AuthorityConflict>());
    }

    [Fact]
    public void RestartedNode_IsBackAtOnceUnderItsNewIncarnation()
    {
        var coordinator = Coordinator(1, 2, 3);
        var table = Table(1, coordinator.View);
        table.Observe(Uid(2), 1, Reachability.ObservedUnreachable, "gone");
        var restarted = Table(2, coordinator.View, incarnation: 2);

        table.Merge(restarted.ObservationOf(Uid(2))!);

        var member = table.Find(Uid(2))!;
        Assert.Equal((MemberState.Up, 2UL, "2-2"), (member.State, member.Incarnation, member.Node.SystemId));
        Assert.False(table.Observe(Uid(2), 1, Reachability.ObservedUnreachable, "late news of the old process"));
        Assert.Equal(MemberState.Up, table.Find(Uid(2))!.State);
    }

    [Fact]
    public void StoppingNode_IsUnreachableAtOnce_AndDoesNotRefute()
    {
        var coordinator = Coordinator(1, 2, 3);
        var table = Table(1, coordinator.View);
        var stopping = Table(2, coordinator.View);
        stopping.AnnounceStopping();
        table.Merge(stopping.ObservationOf(Uid(2))!);

        Assert.Equal(MemberState.Unreachable, table.Find(Uid(2))!.State);
        Assert.Equal("stopping", table.Find(Uid(2))!.Evidence);
        Assert.False(stopping.Merge(table.ObservationOf(Uid(2))!));
    }

    [Fact]
    public void NodeWithStalledLog_ReportsItAndRefutesNothing_UntilItResumes()
    {
        var coordinator = Coordinator(1, 2, 3);
        var table = Table(1, coordinator.View);
        var stalled = Table(2, coordinator.View);
        stalled.SetLogStall(10_020);
        stalled.SetLogStall(10_070);
        Assert.Single(stalled.DrainEvents().OfType<LogStandsStill>());
        Assert.True(table.Merge(stalled.ObservationOf(Uid(2))!));
        Assert.Equal(MemberState.Unreachable, table.Find(Uid(2))!.State);
        Assert.Equal("its log is stalled (for 10020 ms when reported): the disk is unresponsive or full", table.Find(Uid(2))!.Evidence);
        Assert.Equal((MemberState.Up, table.Find(Uid(2))!.Evidence), (stalled.Find(Uid(2))!.State, stalled.Find(Uid(2))!.Evidence));
        table.DrainEvents();

        stalled.Merge(Unreachable(2, 3, counter: 5));
        Assert.Equal((MemberState.Up, Reachability.ObservedUnreachable), (stalled.Find(Uid(2))!.State, stalled.ObservationOf(Uid(2))!.Reachability));
        Assert.Empty(stalled.DrainEvents().OfType<SelfRefuted>());
        table.Merge(stalled.ObservationOf(Uid(2))!);

        stalled.SetLogStall(0);
        Assert.Single(stalled.DrainEvents().OfType<LogGoesOn>());
        Assert.True(table.Merge(stalled.ObservationOf(Uid(2))!));
        var back = Assert.Single(table.DrainEvents().OfType<MemberStateChanged>());
        Assert.Equal((MemberState.Up, "its log is making progress again"), (back.Current, back.Evidence));
    }

    [Fact]
    public void RemovedMember_IsNeitherObservedNorRevivedByGossip()
    {
        var coordinator = Coordinator(1, 2, 3);
        coordinator.Decide(c => c.Remove = new RemoveDecision { Uid = 2, Incarnation = 1, Reason = "unreachable for 30 s" });
        var table = Table(1, coordinator.View);

        Assert.False(table.Merge(Unreachable(2, 3)));
        Assert.False(table.Merge(new Observation { Subject = 2, Incarnation = 5, Node = Node(2, 5) }));
        Assert.Equal(MemberState.Removed, table.Find(Uid(2))!.State);
    }

    [Fact]
    public void NodeWhoseDataDirectoryIsAnOldCopy_LearnsIt()
    {
        var coordinator = Coordinator(1, 2, 3);
        var table = Table(2, coordinator.View);
        coordinator.Decide(c => c.Update = Node(2, 7));
        table.ApplySnapshot(coordinator.View);
        var old = Assert.Single(table.DrainEvents().OfType<OwnIncarnationIsOld>());
        Assert.Equal((1UL, 7UL), (old.Own, old.Known));
    }

    [Theory]
    [InlineData(6, false, true)]
    [InlineData(6, true, true)]
    [InlineData(7, false, false)]
    [InlineData(7, true, false)]
    public void NodeWithAHigherIncarnation_IsAnOldCopy_IfItsDirectoryNeverAnnouncedTheCommittedOne(ulong announced, bool isRemoved, bool isOld)
    {
        var coordinator = Coordinator(1, 2, 3);
        coordinator.Decide(c => c.Update = Node(2, 7));
        if (isRemoved) coordinator.Decide(c => c.Remove = new RemoveDecision { Uid = 2, Incarnation = 7 });
        var (table, self) = (new MemberTable(Uid(2)) { AnnouncedBefore = announced }, Node(2, 20));
        self.SystemId = "after many failed starts";
        table.SetSelf(self);
        table.ApplySnapshot(coordinator.View);
        Assert.Equal(isOld, table.OldCopy is not null);
    }

    [Fact]
    public void NodeWhoseTwinIsCommittedUnderTheSameIncarnation_LearnsIt_AndTheTwinDoesNot()
    {
        var coordinator = Coordinator(1, 2, 3);
        var twin = Node(2, 7, address: "elsewhere:4050");
        twin.SystemId = "twin";
        var (table, ofTwin) = (Table(2, coordinator.View, incarnation: 7), new MemberTable(Uid(2)));
        ofTwin.SetSelf(twin);
        coordinator.Decide(c => c.Update = twin);
        table.ApplySnapshot(coordinator.View);
        ofTwin.ApplySnapshot(coordinator.View);

        var old = Assert.Single(table.DrainEvents().OfType<OwnIncarnationIsOld>());
        Assert.Equal((7UL, 7UL, "elsewhere:4050"), (old.Own, old.Known, old.Address));
        Assert.Contains("Empty this directory", old.Why, StringComparison.Ordinal);
        Assert.Empty(ofTwin.DrainEvents().OfType<OwnIncarnationIsOld>());
    }
}
