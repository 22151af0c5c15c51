using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Applications;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;

namespace ActorCluster.Engine.Tests.Features;

/// <summary>The base of tests that use one feature while nodes crash and the network is partitioned.</summary>
public abstract class FeatureTest
{
    protected const string Kind = ProbeGrain.KindName;

    protected static readonly int Seeds = Sweep.Seeds(usual: 3, large: 100);

    static readonly GrainSimulationOptions Options = new()
    {
        RecordsCrashes = true,
        Nodes = 3,
        Splits = 1,
        Faults = [NemesisMove.Kill, NemesisMove.PowerLoss, NemesisMove.Partition, NemesisMove.IsolateLeader],
        FaultEvery = TimeSpan.FromMilliseconds(600),
    };

    /// <summary>A node dies about twice per second, often silently, so the crash policy must not blame the grains that are sent to it.</summary>
    static readonly GrainSimulationOptions OnApplicationNodes =
        Options with { ApplicationNodes = 2, ApplicationFaults = [ApplicationFault.Kill] };

    GrainCluster? _cluster;

    protected GrainCluster Cluster => _cluster ?? throw new InvalidOperationException("The scenario has not started.");

    protected Task Delay(int ms) => Task.Delay(TimeSpan.FromMilliseconds(ms), Cluster.Time);

    /// <summary>Runs a scenario in both topologies. It also checks that faults occurred, and that a seed gives the same run twice.</summary>
    protected Coverage Check(Func<TimeProvider, GrainKinds> kinds, Func<Task> scenario)
    {
        var coverage = GrainSimulation.Check(kinds, Start, Seeds, Options);
        Assert.Contains(coverage.Counts.Keys, what => what is "nemesis: Kill" or "nemesis: PowerLoss");
        Assert.Contains(coverage.Counts.Keys, what => what is "nemesis: Partition" or "nemesis: IsolateLeader");
        Assert.Equal(TraceHash(), TraceHash());
        GrainSimulation.Check(kinds, Start, Math.Max(1, Seeds / 3), OnApplicationNodes);
        return coverage;

        ulong TraceHash() => GrainSimulation.Run((ulong)Seeds + 1, kinds, Start, Options).TraceHash;

        Task Start(GrainCluster cluster)
        {
            _cluster = cluster;
            return scenario();
        }
    }

    protected Task AddOnceAsync(string identity, int cents, string key) => RetryAsync(() => Cluster.Client().Once(key).Probe(identity).Add(cents));

    protected Task<int> BalanceAsync(string identity) => RetryAsync(Cluster.Client().Probe(identity).Balance);

    protected Task RetryAsync(Func<Task> request) => RetryAsync(async () =>
    {
        await request();
        return true;
    });

    protected async Task<T> RetryAsync<T>(Func<Task<T>> request)
    {
        while (true)
        {
            try
            {
                return await request();
            }
            catch (RequestFailedException e) when (e.IsTransient || e.Outcome == OutcomeKind.Unknown)
            {
                await Delay(100);
            }
            catch (RequestFailedException e) when (e.Message.Contains("nodes were lost while it ran", StringComparison.Ordinal)
                && !e.Message.Contains("the creation", StringComparison.Ordinal))
            {
                // Nodes die so often here that one call can be running on four of them. The crash policy rejects it for some minutes.
                await Delay(60_000);
            }
        }
    }
}
