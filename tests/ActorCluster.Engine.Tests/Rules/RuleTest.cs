using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>The base of tests that run one scenario on a healthy simulated cluster, which hosts <see cref="ProbeGrain"/>.</summary>
public abstract class RuleTest
{
    readonly List<Func<ProbeGrain, Task>> _scripts = [];
    GrainCluster? _cluster;

    protected GrainSimulationOptions Options { get; set; } = new() { Nodes = 1, Faults = [], IsNetworkReliable = true };

    protected ulong Seed { get; set; } = 1;

    protected GrainKindOptions ProbeOptions { get; set; } = new();

    protected GrainCluster Cluster => _cluster ?? throw new InvalidOperationException("The scenario has not started.");

    protected IGrainCaller Client => Cluster.Client();

    protected IProbe Probe(string identity) => Client.Probe(identity);

    protected string WarningsOf(int node = 0) => string.Join('\n', Cluster.Run.Running(Cluster.Run.Nodes[node])!.Warnings);

    protected Task Delay(int ms) => Task.Delay(TimeSpan.FromMilliseconds(ms), Cluster.Time);

    /// <summary>Starts calls at a fixed rate, and returns the failure of each without waiting for it.</summary>
    protected async Task<List<Task<Exception?>>> OfferAsync(Func<Task> call, int everyMs, int forMs)
    {
        List<Task<Exception?>> calls = [];
        while (calls.Count < forMs / everyMs)
        {
            calls.Add(Record.ExceptionAsync(call));
            await Delay(everyMs);
        }

        return calls;
    }

    protected static Task InParallel(int count, Func<int, Task> action) => Task.WhenAll(Enumerable.Range(0, count).Select(action));

    protected int Script(Func<ProbeGrain, Task> body)
    {
        _scripts.Add(body);
        return _scripts.Count - 1;
    }

    protected int Script(Action<ProbeGrain> body) => Script(me =>
    {
        body(me);
        return Task.CompletedTask;
    });

    /// <summary>Makes a call to the grain "a" that no caller waits for.</summary>
    protected Task Schedule(Trigger trigger, Func<IProbe, Task> call) => trigger switch
    {
        Trigger.Reminder => Probe("a").Plain(Script(me => me.Remind(0, call))),
        Trigger.Timer => Probe("a").Plain(Script(me => me.StartTimer(0, call))),
        _ => Probe("sender").Plain(Script(me => me.Send(to => call(to.Probe("a"))))),
    };

    /// <summary>Returns a build that has only <see cref="ProbeGrain"/>.</summary>
    protected GrainKinds Probes(TimeProvider? time = null) =>
        new GrainKinds().Add(ProbeGrain.KindName, () => new ProbeGrain(_scripts, time ?? Cluster.Time), ProbeOptions);

    protected void Run(Func<Task> scenario) => Run(kinds => kinds, scenario);

    protected void Run(Func<GrainKinds, GrainKinds> register, Func<Task> scenario)
    {
        GrainSimulation.Run(Seed, time => register(Probes(time)), Start, Options);

        Task Start(GrainCluster cluster)
        {
            _cluster = cluster;
            return scenario();
        }
    }
}

public enum Trigger
{
    Reminder,
    Timer,
    Send,
}
