using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace EdgeControlPlane.Tests;

/// <summary>A version that one node cannot run is rolled back everywhere, whatever happens to the nodes of the control plane meanwhile.</summary>
public sealed class RolloutSimulationTests
{
    static readonly string[] Nodes = ["n1", "n2", "n3"];

    static readonly int Seeds = Sweep.Seeds(usual: 3, large: 300);

    [Fact]
    public void A_bad_version_is_rolled_back_on_all_nodes_and_every_count_is_exact() => GrainSimulation.Check(Kinds, RollOutAsync, Seeds);

    /// <summary>Otherwise the seed in a failure message would not reproduce the failure.</summary>
    [Fact]
    public void The_same_seed_gives_the_same_rollout()
    {
        Assert.Equal(Trace(), Trace());

        static ulong Trace() => GrainSimulation.Run(seed: 1, Kinds, RollOutAsync).TraceHash;
    }

    static async Task RollOutAsync(GrainCluster cluster)
    {
        IGrainCaller grains = cluster.Client();
        foreach (var node in Nodes)
            await cluster.Time.UntilDoneAsync(() => grains.EdgeNode(node).Register(new RegisterNode(node, "tokyo"), "hash"));
        await cluster.Time.UntilDoneAsync(() => grains.Function("f").Register(new RegisterFunction { Name = "f" }));
        var agents = Nodes.Select(node => new Agent(grains, cluster.Time, node, cannotRun: node == "n2" ? 2 : 0)).ToArray();
        foreach (var module in new[] { "one", "two" })
        {
            await cluster.Time.UntilDoneAsync(() => grains.Function("f").AddVersion(new ModuleFacts(module, 100, ["handle"])));
            await cluster.Time.UntilDoneAsync(() => grains.Function("f").Deploy(new Deploy()));
            for (var rounds = 0; rounds < 3; rounds++) await Task.WhenAll(agents.Select(a => a.SyncAsync()));
        }

        await cluster.HealAsync();
        for (var rounds = 0; rounds < 3; rounds++)
        {
            await Task.WhenAll(agents.Select(a => a.SyncAsync()));
            await cluster.HealAsync();
        }

        var running = Assert.Single(cluster.State<FunctionRecord>("function", "f").Rollouts.Running);
        Assert.Equal((1, Nodes.Length, 0), (running.Version, running.ReadyNodes, running.FailedNodes));
        Assert.Equal(1, Assert.Single(cluster.State<FleetState>("fleet", "all").Functions["f"]).Version.Version);
        Assert.All(Nodes, node =>
        {
            var functions = cluster.State<EdgeNodeState>("edgenode", node).Info!.Functions;
            Assert.Equal([new FunctionState("f", 1, FunctionStanding.Ready)], functions);
        });
    }

    static GrainKinds Kinds(TimeProvider time, TableClient tables) => new GrainKinds()
        .Add("edgenode", () => Grains.Node(tables))
        .Add("function", () => Grains.Function())
        .Add("fleet", () => Grains.Fleet(tables));

    /// <summary>Executes plans, and retries when it gets no response.</summary>
    sealed class Agent(IGrainCaller grains, TimeProvider time, string node, int cannotRun)
    {
        public async Task SyncAsync()
        {
            var plan = await time.UntilDoneAsync(() => grains.EdgeNode(node).Plan(null));
            if (plan.Actions.Count == 0) return;
            var failed = plan.Actions.Select(a => a.Payload.Function!).Where(f => f.Version == cannotRun)
                .Select(f => new FunctionState(f.FunctionId, f.Version, FunctionStanding.Failed, "it traps")).ToArray();
            await time.UntilDoneAsync(async () =>
            {
                await grains.EdgeNode(node).Acknowledge(new SyncAck(plan.SyncId, new SyncResult(failed.Length == 0, Functions: failed)));
                return true;
            });
        }
    }
}
