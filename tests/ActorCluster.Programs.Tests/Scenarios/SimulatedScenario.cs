using System.Reflection;
using ActorCluster.Simulation.Grains;

namespace Programs.Scenarios;

/// <summary>Runs in the simulation, with the settings of production. The only faults are those that the scenario causes.</summary>
abstract class SimulatedScenario : Scenario
{
    /// <summary>Some members of the simulation are internal, and the programs see only what an application sees.</summary>
    const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    GrainCluster? _cluster;
    bool _hasLostLeader;

    protected virtual int Nodes => 3;

    protected virtual int ApplicationNodes => 0;

    /// <summary>Gets whether to set <c>AllowRepeatedCalls</c>.</summary>
    protected virtual bool AllowsRepeatedCalls => false;

    protected GrainCluster Cluster => _cluster ?? throw new InvalidOperationException("The simulation has not started.");

    protected IGrainCaller Client => Cluster.Client();

    /// <summary>Gets the caller of an application on the first node.</summary>
    protected IGrainCaller Node => (IGrainCaller)Get(Call("Running", SimulatedNodes.First())!, "Grains");

    IEnumerable<object> SimulatedNodes => (IEnumerable<object>)Get(Get(Cluster, "Run"), "Nodes");

    public sealed override Task<string> RunAsync(Site site)
    {
        var options = new GrainSimulationOptions { Nodes = Nodes, Partitions = 1, Faults = [], Limit = TimeSpan.FromMinutes(30) };
        options = options with { Grains = new() { AllowRepeatedCalls = AllowsRepeatedCalls } };
        Set("IsNetworkReliable", true);
        Set("RecordsCrashes", true);
        Set("ApplicationNodes", ApplicationNodes);

        var result = "";
        GrainSimulation.Run(seed: 1, time => Register(new(), time), async cluster =>
        {
            _cluster = cluster;
            result = await RunAsync();
        }, options);
        return Task.FromResult(result);

        void Set(string name, object value) => typeof(GrainSimulationOptions).GetProperty(name, Members)!.SetValue(options, value);
    }

    protected abstract GrainKinds Register(GrainKinds kinds, TimeProvider time);

    protected abstract Task<string> RunAsync();

    protected Task DelayAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Cluster.Time);

    /// <summary>Kills and restarts the leader of all grains. Code on that node never continues.</summary>
    protected Task LoseLeaderAsync() => Cluster.FailLeaderAsync("any");

    /// <summary>Does the same as <see cref="LoseLeaderAsync"/>, but only the first time.</summary>
    protected Task LoseLeaderOnceAsync() => Interlocked.Exchange(ref _hasLostLeader, true) ? Task.CompletedTask : LoseLeaderAsync();

    /// <summary>Has the leader transfer its leadership, as it does when its node stops gracefully.</summary>
    protected void TransferLeadership()
    {
        var leader = Call("LeaderOf", "any");
        Call("PlanTransfer", "any", SimulatedNodes.First(node => node != leader));
    }

    /// <summary>Restarts all nodes with another version of the application.</summary>
    protected async Task DeployAsync(GrainKinds kinds)
    {
        for (var node = 0; node < Cluster.NodeCount; node++) await Cluster.DeployAsync(node, kinds);
        await Cluster.HealAsync();
    }

    static object Get(object owner, string name) => owner.GetType().GetProperty(name, Members)!.GetValue(owner)!;

    object? Call(string name, params object[] arguments)
    {
        var run = Get(Cluster, "Run");
        return run.GetType().GetMethod(name, Members)!.Invoke(run, arguments);
    }
}
