namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A node stops and resumes leading a partition within one term, as it does when a split or a merge reaches it.</summary>
public sealed class FlappingLeadershipTests : RuleTest
{
    /// <remarks>The reads of a single replica are confirmed together, and the simulation runs the oldest of them last.</remarks>
    [Fact]
    public void A_late_read_of_an_ended_leadership_does_not_stop_the_deliveries() => Run(async () =>
    {
        await Probe("a").Plain(Script(_ => { }));
        var (leader, group) = (Cluster.Run.LeaderOf("a")!, Cluster.Run.GroupOfGrain("a"));
        var (node, term) = (Cluster.Run.Running(leader)!, leader.Replica(group)!.Core.Term);
        foreach (var leads in new[] { false, true, false, true }) node.Heard(group, leads, term);
        await Delay(100);

        await Schedule(Trigger.Reminder, probe => probe.Add(1));
        await Probe("a").Plain(Script(me => me.Send(to => to.Probe("a").Add(10))));
        await Delay(2_000);
        Assert.Equal(11, await Probe("a").Balance());
    });
}
