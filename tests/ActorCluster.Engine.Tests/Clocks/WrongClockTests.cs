using ActorCluster.Simulation.Groups;

using ActorCluster.Engine.Tests.Rules;
namespace ActorCluster.Engine.Tests.Clocks;

/// <summary>A minority of wrong wall clocks changes nothing that the cluster does by date.</summary>
public sealed class WrongClockTests : RuleTest
{
    public WrongClockTests()
    {
        Options = Options with { Nodes = 3, Partitions = 1, ComparesClocks = true };
        ProbeOptions = new() { TimeToLive = TimeSpan.FromSeconds(40), Idle = TimeSpan.FromSeconds(1) };
    }

    TimeSpan[] Errors => Cluster.Run.ClockErrors;

    int Leader => Cluster.Run.LeaderOf("a")!.Index;

    int Stored(string identity) => Cluster.State<Money>(ProbeGrain.KindName, identity).Cents;

    [Theory]
    [InlineData(365)]
    [InlineData(-365)]
    public void Grains_expire_on_time_during_and_after_a_jump_of_the_leader(int days) => Run(async () =>
    {
        await Probe("before").Add(1);
        await Delay(8_000);
        Errors[Leader] = TimeSpan.FromDays(days);
        await Probe("during").Add(1);
        await Delay(15_000);
        Array.Clear(Errors);
        await Probe("after").Add(1);
        await Delay(8_000);
        Assert.Equal((1, 1, 1), (Stored("before"), Stored("during"), Stored("after")));
        await Delay(50_000);
        Assert.Equal((0, 0, 0), (Stored("before"), Stored("during"), Stored("after")));
    });

    [Theory]
    [InlineData(365)]
    [InlineData(-365)]
    public void Reminders_keep_their_schedule(int days) => Run(async () =>
    {
        await Probe("periodic").Plain(Script(me => me.RemindEvery(1_000, self => self.Add(1))));
        await Probe("later").Plain(Script(me => me.Remind(3_600_000, self => self.Add(1))));
        Errors[Leader] = TimeSpan.FromDays(days);
        await Delay(15_000);
        Assert.StartsWith("clock_wrong", WarningsOf(Leader), StringComparison.Ordinal);
        Assert.Empty(WarningsOf((Leader + 1) % 3));
        Array.Clear(Errors);
        await Delay(15_500);
        Assert.Empty(WarningsOf(Leader));
        Assert.Equal((30, 0), (Stored("periodic"), Stored("later")));
    });

    [Fact]
    public void Without_a_majority_of_agreeing_clocks_calls_succeed_and_nothing_expires() => Run(async () =>
    {
        await Probe("a").Add(1);
        Errors[Leader] = TimeSpan.FromDays(100);
        Errors[(Leader + 1) % 3] = TimeSpan.FromDays(200);
        await Delay(60_000);
        await Probe("b").Plain(Script(AssertRightTime));
        Assert.Equal(1, Stored("a"));
        Assert.StartsWith("clocks_disagree", WarningsOf(Leader), StringComparison.Ordinal);

        Array.Clear(Errors);
        await Delay(60_000);
        Assert.Equal(0, Stored("a"));
    });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Handlers_see_the_right_time_while_clocks_jump_and_leaders_change(int nodes)
    {
        Options = Options with { Nodes = nodes, Partitions = 3, ClockFaults = true, Faults = [NemesisMove.TransferLeadership] };
        Run(async () =>
        {
            for (var i = 0; i < 100; i++)
            {
                await Probe($"g{i}").Plain(Script(AssertRightTime));
                await Delay(200);
            }
        });
    }

    [Fact]
    public void A_node_that_starts_a_day_ahead_leads_with_the_right_time() => Run(async () =>
    {
        await Probe("a").Add(1);
        var node = Cluster.Run.Nodes[(Leader + 1) % 3];
        node.Stop(powerLoss: false);
        Errors[node.Index] = TimeSpan.FromDays(1);
        node.Start();
        do
        {
            Cluster.Run.TransferLeadership("a", node);
            await Probe("a").Plain(Script(AssertRightTime));
        }
        while (Cluster.Run.LeaderOf("a") != node);
        await Probe("a").Plain(Script(AssertRightTime));
    });

    [Theory]
    [InlineData(365)]
    [InlineData(-365)]
    public void Two_nodes_that_start_without_the_third_do_not_follow_the_wrong_clock(int days) => Run(async () =>
    {
        await Probe("a").Add(1);
        await Probe("a").Add(1);
        await Delay(1_000);
        foreach (var node in Cluster.Run.Nodes) node.Stop(powerLoss: false);
        Errors[0] = TimeSpan.FromDays(days);
        foreach (var node in Cluster.Run.Nodes.Take(2)) node.Start();
        await Delay(5_000);
        await Probe("a").Plain(Script(AssertRightTime));
        Cluster.Run.Nodes[2].Start();
    });

    void AssertRightTime(ProbeGrain grain) => Assert.Equal(Cluster.Time.GetUtcNow(), grain.Now, TimeSpan.FromSeconds(1));
}
