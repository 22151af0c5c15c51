using ActorCluster.Protocol.Membership;

namespace ActorCluster.Simulation.Tests;

/// <summary>Tests the membership of whole clusters on virtual time. <see cref="MembersCommand"/> runs larger and longer simulations.</summary>
[Trait(Suite.Name, Suite.Full)]
public class MemberSimulationTests
{
    [Theory]
    [InlineData(5)]
    [InlineData(30)]
    [InlineData(100)]
    public void AChange_ReachesAllMembers_WithinTwiceLog2Rounds_AndACrashIsSeenByAll(int nodes)
    {
        var scale = MemberMeasurements.Scale(new MemberSimOptions(nodes, 1), repetitions: 3);
        Assert.All(scale.ViewRounds, rounds => Assert.InRange(rounds, 0, 2 * Math.Log2(nodes)));
        Assert.All(scale.WordRounds, rounds => Assert.InRange(rounds, 0, 2 * Math.Log2(nodes)));
        Assert.All(scale.DetectionSeconds, seconds => Assert.InRange(seconds, 0.1, 8));
        Assert.InRange(scale.IdleBytes, 1, 16_384);
    }

    [Theory]
    [InlineData(10, 1)]
    [InlineData(30, 2)]
    public void TwentyPercentLoss_RemovesNoMember_AndIsForgotten(int nodes, ulong seed)
    {
        var trouble = MemberMeasurements.Loss(new MemberSimOptions(nodes, seed), 0.2, 60_000);
        Assert.Equal(0, trouble.HealthyRemoved);
        Assert.Equal(0, trouble.RunningRemoved);
        Assert.NotNull(trouble.ConvergedSeconds);
    }

    [Theory]
    [InlineData(10, 1)]
    [InlineData(30, 2)]
    public void StarvedNodes_AreNotRemoved_AndRecoverAutomatically(int nodes, ulong seed)
    {
        var trouble = MemberMeasurements.Starvation(new MemberSimOptions(nodes, seed), 0.05, 60_000);
        Assert.Equal(0, trouble.RunningRemoved);
        Assert.NotNull(trouble.ConvergedSeconds);
    }

    [Theory]
    [InlineData(10, 0)]
    [InlineData(10, 1)]
    [InlineData(10, 2)]
    [InlineData(10, 5)]
    [InlineData(30, 0)]
    [InlineData(30, 25)]
    public void Partition_TheSmallSideRemovesNoMember_AndItHealsWithoutARestart(int nodes, int firstVoter)
    {
        var trouble = MemberMeasurements.Partition(new MemberSimOptions(nodes, 3), firstVoter, 60_000);
        Assert.Equal(0, trouble.HealthyRemoved);
        var small = nodes * 2 / 5;
        // the small side has three of the five voters, but reaches fewer than half of the members
        if (small - firstVoter >= 3) Assert.Equal(0, trouble.RunningRemoved);
        else Assert.Equal(small, trouble.RunningRemoved); // the large side removes the small one, which rejoins
        Assert.NotNull(trouble.ConvergedSeconds);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(60)]
    public void DeadNode_IsRemovedAfterTheGracePeriod(int nodes)
    {
        var simulation = new MemberSimulation(new MemberSimOptions(nodes, 4));
        simulation.RunFor(3000);
        var dead = simulation.Members[^1];
        dead.Kill();
        var removed = simulation.RunUntil(() => simulation.Oracle.Removals == 1, 60_000);
        Assert.NotNull(removed);
        Assert.InRange(removed.Value, 30_000, 45_000);
        Assert.NotNull(simulation.RunUntilConverged(10_000));

        simulation.Restart(dead);
        Assert.NotNull(simulation.RunUntilConverged(10_000));
        Assert.Equal(MemberState.Up, simulation.Members[0].Table.Find(dead.Uid)!.State);
    }

    [Theory]
    [InlineData(3, 0)]
    [InlineData(5, 4)]
    [InlineData(30, 0)]
    [InlineData(30, 17)]
    [InlineData(100, 50)]
    public void CopyOfARunningNode_Stops_HoweverOftenItIsStarted(int nodes, int copied)
    {
        var simulation = new MemberSimulation(new MemberSimOptions(nodes, 5) { Newcomers = 1 });
        var (original, copy) = (simulation.Members[copied], simulation.Members[^1]);
        simulation.RunFor(3000);
        simulation.Copy(original, copy);
        for (var start = 0; start < 5; start++)
        {
            simulation.Restart(copy);
            Assert.NotNull(simulation.RunUntil(() => copy.Fenced is not null || !original.IsRunning, 20_000));
            Assert.Equal(original.Info.Address, copy.Fenced?.Address);
        }

        Assert.NotNull(simulation.RunUntil(() => IsShownBy(simulation, original), 10_000));
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    [InlineData(10, 3)]
    [InlineData(30, 4)]
    public void OfTwoCopiesThatStartTogether_OneStops_AndTheOtherStays(int nodes, ulong seed)
    {
        var simulation = new MemberSimulation(new MemberSimOptions(nodes, seed) { Newcomers = 1 });
        var copies = new[] { simulation.Members[0], simulation.Members[^1] };
        simulation.RunFor(3000);
        copies[0].Kill();
        simulation.Copy(copies[0], copies[1]);
        foreach (var copy in copies) simulation.Restart(copy);
        Assert.NotNull(simulation.RunUntil(() => copies.Any(c => c.Fenced is not null), 20_000));

        // Restart the stopped copy repeatedly, as a service manager does.
        var (stopped, stays) = copies[0].Fenced is null ? (copies[1], copies[0]) : (copies[0], copies[1]);
        for (var start = 0; start < 5; start++)
        {
            simulation.Restart(stopped);
            Assert.NotNull(simulation.RunUntil(() => stopped.Fenced is not null || !stays.IsRunning, 20_000));
            Assert.True(stays.IsRunning, stays.Fenced?.Why);
        }

        Assert.NotNull(simulation.RunUntil(() => IsShownBy(simulation, stays), 10_000));
    }

    static bool IsShownBy(MemberSimulation simulation, SimMember member) => simulation.Members.Where(m => m.IsRunning).All(m =>
        m.Table.Find(member.Uid) is { State: MemberState.Up } shown && shown.Address == member.Info.Address
            && shown.Incarnation == member.Info.Incarnation);

    [Fact]
    public void Swarm_KeepsTheInvariants_AndHeals()
    {
        using var output = new StringWriter();
        Assert.True(MembersCommand.Run(["--swarm", "25"], output) == 0, output.ToString());
    }

    [Fact]
    public void SameSeed_SameTrace()
    {
        var (one, other) = (MemberSwarm.Run(7).World.Trace, MemberSwarm.Run(7).World.Trace);
        Assert.True(one.Count > 100);
        Assert.Equal((one.Count, one.Hash), (other.Count, other.Hash));
        Assert.NotEqual(one.Hash, MemberSwarm.Run(8).World.Trace.Hash);
    }

    [Fact]
    public void Command_SplitsLongDurations_IntoRuns()
    {
        using var output = new StringWriter();
        Assert.Equal(0, MembersCommand.Run(["--hours", "3:0.05", "--workers", "2"], output));
        Assert.Contains("| 5 % starved for 5 s | 3 | 0.025 | 0 |", output.ToString(), StringComparison.Ordinal);
        Assert.Contains("20 % loss, 3 nodes, seed 1: 0.025 h, 0 healthy removed", output.ToString(), StringComparison.Ordinal);
        Assert.Equal(2, MembersCommand.Run(["--hours", "3"], output));
    }

    [Fact]
    public void Command_PrintsTables_AndWritesCharts()
    {
        var folder = Directory.CreateTempSubdirectory("members-charts");
        try
        {
            using var output = new StringWriter();
            Assert.Equal(0, MembersCommand.Run(["--nodes", "3,5", "--repeats", "1", "--minutes", "0.1", "--charts", folder.FullName], output));
            Assert.Contains("| 20 % loss | 5 |", output.ToString(), StringComparison.Ordinal);
            Assert.Equal(3, folder.GetFiles("*.svg").Length);
            Assert.All(folder.GetFiles("*.svg"), file => Assert.Equal("svg", System.Xml.Linq.XDocument.Load(file.FullName).Root!.Name.LocalName));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
