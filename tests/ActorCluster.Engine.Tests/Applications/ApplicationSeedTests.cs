using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Simulation.Applications;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using Google.Protobuf;
using Xunit.Abstractions;

namespace ActorCluster.Engine.Tests.Applications;

/// <summary>Checks the invariants of application nodes. TEST_SEEDS sets the number of seeds, and APPLICATION_FROM the first.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class ApplicationSeedTests(ITestOutputHelper output)
{
    static readonly int Seeds = Sweep.Seeds(usual: 8, large: 1_000);

    static readonly GrainSimulationOptions AllFaults = new()
    {
        RecordsCrashes = true,
        Nodes = 3,
        Partitions = 2,
        Splits = 2,
        Merges = 1,
        Moves = 1,
        ApplicationNodes = 3,
        ApplicationFaults = Enum.GetValues<ApplicationFault>(),
        FaultEvery = TimeSpan.FromMilliseconds(700),
    };

    static readonly GrainSimulationOptions HealthyStorage =
        AllFaults with { Splits = 0, Merges = 0, Moves = 0, Faults = [], IsNetworkReliable = true };

    [Fact]
    public void All_guarantees_hold_while_application_nodes_and_storage_nodes_fail()
    {
        var coverage = Check(Seeds, AllFaults, cluster => new MixedLoad(cluster).RunAsync());
        Assert.All(AllFaults.ApplicationFaults, fault => Assert.Contains($"application nemesis: {fault}", coverage.Counts.Keys));
        Assert.Contains("partition split", coverage.Counts.Keys);
    }

    [Fact]
    public void A_seed_gives_the_same_run_twice()
    {
        Assert.Equal(TraceHash(), TraceHash());

        static ulong TraceHash() => GrainSimulation.Run(1, MixedLoad.Kinds, cluster => new MixedLoad(cluster).RunAsync(), AllFaults).TraceHash;
    }

    [Fact]
    public void The_loss_of_application_nodes_causes_no_election_and_no_copy() => Check(Math.Max(2, Seeds / 10), HealthyStorage, async cluster =>
    {
        await Task.Delay(TimeSpan.FromSeconds(2), cluster.Time);
        var before = Replicas();
        await new MixedLoad(cluster).RunAsync();
        Assert.Equal(before, Replicas());

        List<object> Replicas() => [.. cluster.Run.Nodes.SelectMany(node => node.Replicas).Select(replica => (object)(replica, replica.Core.Term))];
    });

    [Fact]
    public void A_graceful_scale_in_fails_no_call_and_causes_no_gap()
    {
        var options = HealthyStorage with { ApplicationFaults = [ApplicationFault.Replace], FaultEvery = TimeSpan.FromMilliseconds(200) };
        Check(Math.Max(2, Seeds / 10), options, async cluster =>
        {
            var load = new MixedLoad(cluster);
            await load.RunAsync();
            Assert.Empty(load.Failures);
            Assert.Equal(0, load.Gaps);
        });
    }

    [Fact]
    public void A_node_with_a_wrong_clock_takes_the_time_of_its_storage_nodes() =>
        Check(2, HealthyStorage with { ClockFaults = true }, cluster => new MixedLoad(cluster).RunAsync());

    [Fact]
    public void A_rejected_commit_that_is_reported_as_a_success_is_found() => AssertFound((request, response) =>
    {
        if (request.PlacedGrain?.Commit?.Entry is not { Kind: "register" } turn || response.PlacedReply?.Failure is null) return;
        var stored = new StoredGrainReply { ReplyType = turn.ReplyType, Reply = turn.Reply };
        response.PlacedReply = new() { Applied = new() { PartReply = stored.ToByteString() }, Version = turn.BaseVersion + 1 };
    });

    [Fact]
    public void A_loss_that_observers_are_not_told_of_is_found() => AssertFound(
        (request, response) => response.ObserverBatch?.FollowsGap = false, HealthyStorage, "no gap was reported");

    void AssertFound(Action<LinkMessage, LinkMessage> fault, GrainSimulationOptions? options = null, string symptom = "NotLinearizable")
    {
        var planted = (options ?? AllFaults) with { Tamper = fault };
        var found = Assert.Throws<GrainSimulationException>(
            () => GrainSimulation.Check(MixedLoad.Kinds, cluster => new MixedLoad(cluster).RunAsync(), seeds: 300, planted));
        output.WriteLine(found.Message.Split('\n')[0]);
        Assert.True(found.Message.Contains(symptom, StringComparison.Ordinal), found.Message);
    }

    Coverage Check(int seeds, GrainSimulationOptions options, Func<GrainCluster, Task> scenario)
    {
        var coverage = new Coverage();
        var failures = new List<GrainSimulationException>();
        foreach (var seed in Enumerable.Range(Sweep.Setting("APPLICATION_FROM", 1), seeds))
        {
            var failure = Record.Exception(() => coverage.Add(GrainSimulation.Run((ulong)seed, MixedLoad.Kinds, scenario, options).Coverage));
            if (failure is not null) failures.Add(Assert.IsType<GrainSimulationException>(failure));
        }

        output.WriteLine(string.Join('\n', coverage.Counts.Select(count => $"{count.Key}: {count.Value}")));
        var symptoms = string.Join('\n', failures.Select(failure => failure.Message.Split('\n')[0]));
        Assert.True(failures.Count == 0, $"{failures.Count} of {seeds} seeds failed:\n{symptoms}\n\n{failures.FirstOrDefault()}");
        return coverage;
    }
}
