using System.Globalization;
using ActorCluster.Engine.Tests.Applications;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Asserts availability during faults that last. Every node calls grains.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class ImpairmentTests
{
    const int Partitions = 6;
    const int Grains = 24;

    static readonly int Seeds = Sweep.Seeds(usual: 1, large: 30);
    static readonly TimeSpan Reaction = TimeSpan.FromSeconds(15);
    static readonly TimeSpan Observed = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Calls_succeed_while_a_link_is_cut(bool isBothWays) => Check(async cluster =>
    {
        cluster.Run.Network.Cut(0, 1);
        if (isBothWays) cluster.Run.Network.Cut(1, 0);

        var calls = await CallAsync(cluster, Reaction + Observed);

        Assert.Contains(calls, call => call.HasFailed);
        AssertAtMostOnePercent(calls, call => call.HasFailed);
        Assert.Equal([0, 0, Partitions], LeadersByNode(cluster));
    });

    [Fact]
    public void The_other_nodes_are_fast_while_one_is_300_ms_away_and_it_leads_again_afterward() => Check(async cluster =>
    {
        foreach (var other in (int[])[1, 2]) cluster.Run.Network.Slow(0, other, 300_000);

        var calls = await CallAsync(cluster, Reaction + Observed);

        Assert.Contains(calls, IsSlowElsewhere);
        AssertAtMostOnePercent(calls, call => call.HasFailed || IsSlowElsewhere(call));
        Assert.Equal(0, LeadersByNode(cluster)[0]);

        cluster.Run.Network.Mend();
        await Task.Delay(TimeSpan.FromSeconds(25), cluster.Time);
        Assert.Equal(0, LeadersByNode(cluster)[0]);
        await Task.Delay(TimeSpan.FromSeconds(25), cluster.Time);
        Assert.Equal([2, 2, 2], LeadersByNode(cluster));

        static bool IsSlowElsewhere(Call call) => call.Node != 0 && call.Duration > TimeSpan.FromMilliseconds(250);
    });

    [Fact]
    public void Equally_distant_nodes_keep_their_leaderships() => Check(async cluster =>
    {
        var before = Terms(cluster);
        for (var link = 0; link < 9; link++) cluster.Run.Network.Slow(link / 3, link % 3, 75_000);
        await CallAsync(cluster, Reaction + Observed);
        Assert.Equal(before, Terms(cluster));
    });

    [Fact]
    public void No_leader_moves_while_all_nodes_are_impaired() => Check(async cluster =>
    {
        var before = Terms(cluster);
        foreach (var node in cluster.Run.Nodes)
        {
            foreach (var subject in cluster.Run.Nodes) cluster.Run.SetFitness(node, subject.Uid, new NodeFitness { Impairment = Impairment.Slow });
        }

        await Task.Delay(Reaction, cluster.Time);
        Assert.Equal(before, Terms(cluster));
    });

    /// <summary>The run checks the history for linearizability.</summary>
    [Fact]
    public void Calls_are_linearizable_while_fitness_flaps_and_nodes_fail()
    {
        var options = new GrainSimulationOptions { HasFitness = true, FaultEvery = TimeSpan.FromSeconds(2), RecordsCrashes = true };
        GrainSimulation.Check(KindsFor, ScenarioAsync, seeds: 3 * Seeds, options);

        static async Task ScenarioAsync(GrainCluster cluster)
        {
            var clients = Task.WhenAll(Enumerable.Range(0, 4).Select(async client =>
            {
                for (var call = 0; call < 50; call++) await CallOnceAsync(cluster, client, cluster.Client(client), grains: 3);
            }));
            while (!clients.IsCompleted)
            {
                var node = cluster.Run.Nodes[cluster.Random.Next(cluster.NodeCount)];
                var report = cluster.Random.Chance(0.5) ? null : new NodeFitness { Impairment = (Impairment)cluster.Random.Next(1, 5) };
                node.After(0, () => cluster.Run.FitnessOf(node).Report(report));
                await Task.Delay(TimeSpan.FromMilliseconds(100), cluster.Time);
            }

            await clients;
        }
    }

    static GrainKinds KindsFor(TimeProvider time) => new GrainKinds().Add("register", () => new RegisterGrain(time));

    static void AssertAtMostOnePercent(List<Call> calls, Func<Call, bool> isBad)
    {
        var late = calls.FindAll(call => call.BeganAfter >= Reaction);
        Assert.InRange(late.Count, 200, int.MaxValue);
        Assert.InRange(late.Count(isBad), 0, late.Count / 100);
    }

    static int[] LeadersByNode(GrainCluster cluster) => [.. cluster.Run.Nodes.Select(node => node.Replicas.Count(replica => replica.LeaderReady))];

    static List<ulong> Terms(GrainCluster cluster) => [.. cluster.Run.Nodes.SelectMany(node => node.Replicas).Select(replica => replica.Core.Term)];

    /// <summary>Starts calls at a fixed rate, so that the calls that hang do not reduce their own share.</summary>
    static async Task<List<Call>> CallAsync(GrainCluster cluster, TimeSpan duration)
    {
        var start = cluster.Time.GetTimestamp();
        var calls = new List<Task<Call>>();
        while (cluster.Time.GetElapsedTime(start) < duration)
        {
            calls.AddRange(cluster.Run.Nodes.Select(MeasureAsync));
            await Task.Delay(TimeSpan.FromMilliseconds(250), cluster.Time);
        }

        return [.. await Task.WhenAll(calls)];

        async Task<Call> MeasureAsync(SimNode node)
        {
            var began = cluster.Time.GetElapsedTime(start);
            var succeeded = await CallOnceAsync(cluster, node.Index, cluster.Run.Running(node)!.Grains, Grains);
            return new Call(node.Index, began, cluster.Time.GetElapsedTime(start) - began, HasFailed: !succeeded);
        }
    }

    static async Task<bool> CallOnceAsync(GrainCluster cluster, int caller, GrainClient client, int grains)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(100)), cluster.Time);
        var identity = $"r{cluster.Random.Next(grains)}";
        var adds = cluster.Random.Chance(0.5);
        var call = cluster.History.Invoke(caller, identity, adds ? OperationKind.Add : OperationKind.Get, adds ? "1" : null);
        try
        {
            var value = await (adds ? client.Register(identity).Add() : client.Register(identity).Read());
            call.Ok(value == 0 ? null : value.ToString(CultureInfo.InvariantCulture));
            return true;
        }
        catch (RequestFailedException e) when (e.IsTransient || e.Outcome == OutcomeKind.Unknown)
        {
            if (e.Outcome == OutcomeKind.NotExecuted) call.NotExecuted();
            else call.Unknown();
            return false;
        }
    }

    /// <summary>Runs a scenario on three healthy nodes with default timeouts, once each leads two partitions.</summary>
    static void Check(Func<GrainCluster, Task> scenario) => Assert.All(Enumerable.Range(0, Seeds), seed =>
    {
        var options = new GrainSimulationOptions { HasFitness = true };
        var swarm = SwarmOptions.Draw((ulong)seed) with
        {
            Nodes = 3,
            Voters = 3,
            Groups = Partitions,
            Clients = options.Clients,
            TickMicros = 50_000,
            SleepAfterTicks = 30,
            ClockSkew = 0,
            Network = NetworkFaults.None,
            DiskMicros = 2_000,
            ApplyMicros = 500,
            MaxAppendBytes = 5_000,
            MaxInflightMessages = 64,
            SegmentBytes = 1 << 16,
            MaxLogBytes = long.MaxValue,
            SnapshotEntries = 0,
            CheckEveryMicros = 0,
            Moves = [],
        };
        var run = new GrainRun(swarm, options, (time, _) => KindsFor(time), async cluster =>
        {
            await cluster.HealAsync();
            await Task.Delay(TimeSpan.FromSeconds(13), cluster.Time);
            Assert.Equal([2, 2, 2], LeadersByNode(cluster));
            await scenario(cluster);
        });
        run.Go();
    });

    sealed record Call(int Node, TimeSpan BeganAfter, TimeSpan Duration, bool HasFailed);
}
