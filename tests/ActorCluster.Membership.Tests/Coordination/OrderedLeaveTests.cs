using ActorCluster.Protocol.Membership;
using static ActorCluster.Membership.Tests.Build;

namespace ActorCluster.Membership.Tests;

/// <summary>Which leaves a member's restart cancels.</summary>
public class OrderedLeaveTests
{
    [Theory]
    [InlineData("stop", MemberState.Up)]
    [InlineData("stop stop", MemberState.Up)]
    [InlineData("drain", MemberState.Leaving)]
    [InlineData("drain stop", MemberState.Leaving)]
    [InlineData("stop drain", MemberState.Leaving)]
    [InlineData("drain undrain stop", MemberState.Up)]
    public void A_restart_cancels_a_leave_unless_an_operator_ordered_it(string steps, MemberState expected)
    {
        var coordinator = CoordinatorAt(Capabilities.Current);
        foreach (var step in steps.Split(' '))
            Assert.True(coordinator.Decide(c => c.Leave = new LeaveDecision { Uid = 2, ForStop = step == "stop", Stay = step == "undrain" }).Ok);

        coordinator.Decide(c => c.Update = new NodeInfo(Node(2, incarnation: 3)) { Capability = Capabilities.Current });
        Assert.True(coordinator.Decide(c => c.Leave = new LeaveDecision { Uid = 2, ForStop = true, Stay = true }).Ok);
        Assert.Equal(expected, coordinator.View.Members.Single(m => m.Node.Uid == 2).State);
    }

    [Fact]
    public void A_log_of_release_0_3_replays_with_the_cause_of_a_leave()
    {
        var coordinator = CoordinatorAt(level: 6);
        coordinator.Decide(c => c.Leave = new LeaveDecision { Uid = 2 });
        Assert.True(coordinator.View.Members.Single(m => m.Node.Uid == 2).LeaveIsOrdered);
    }

    [Fact]
    public void A_log_of_release_0_2_replays_to_the_state_of_its_replicas_which_did_not_know_the_cause_of_a_leave()
    {
        var (upgraded, released) = (CoordinatorAt(level: 5), CoordinatorAt(level: 5));
        foreach (var (forStop, stay) in new[] { (true, false), (false, false), (true, true), (false, false), (true, true) })
        {
            upgraded.Decide(c => c.Leave = new LeaveDecision { Uid = 2, ForStop = forStop, Stay = stay });
            released.Decide(c => c.Leave = new LeaveDecision { Uid = 2, Stay = stay });
            Assert.Equal(released.View, upgraded.View);
            Assert.DoesNotContain(upgraded.View.Members, m => m.LeaveIsOrdered);
        }
    }

    static CoordinatorStateMachine CoordinatorAt(uint level)
    {
        var coordinator = Coordinator(1, 2);
        foreach (var uid in new ulong[] { 1, 2 }) coordinator.Decide(c => c.Update = new NodeInfo(Node(uid, incarnation: 2)) { Capability = level });
        Assert.Equal(level, coordinator.View.Capability);
        return coordinator;
    }
}
