using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Workflows.Tests;

/// <summary>Deploys other code to the nodes of a simulated cluster.</summary>
public sealed class DeploymentTests
{
    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Partitions = 3, Faults = [], IsNetworkReliable = true };

    static readonly string[] Ids = [.. Enumerable.Range(0, 6).Select(i => $"order-{i}")];

    static GrainKinds Old => new GrainKinds().AddWorkflows(() => new Scripted(CodeWith("one")));

    static GrainKinds Both => new GrainKinds().AddWorkflows(() => new SecondVersion(CodeWith("two")), () => new Scripted(CodeWith("one")));

    [Fact]
    [Trait(Suite.Name, Suite.Full)]
    public void Versions_run_side_by_side_on_a_canary_and_wait_with_a_warning_after_a_rollback() => GrainSimulation.Check(Old, async cluster =>
    {
        var grains = cluster.Client();
        foreach (var id in Ids) await grains.Workflow<Scripted>($"old {id}").StartAsync("");
        await cluster.DeployAsync(0, Both);
        foreach (var id in Ids) await grains.Workflow<SecondVersion>(id).StartAsync("");
        await WaitAsync(cluster, seconds: 2);

        await cluster.DeployAsync(0, Old);
        foreach (var id in Ids.Concat(Ids.Select(id => $"old {id}"))) await grains.Workflow("main", id).SignalAsync(new Approved("ann"));
        foreach (var id in Ids) Assert.Equal("one ann", await grains.Workflow<Scripted>($"old {id}").GetResultAsync());
        await WaitAsync(cluster, seconds: 90);
        Assert.Equal(Ids.Length, await grains.ListWorkflows("main", WorkflowStatus.Running, version: 2).CountAsync());
        var warnings = cluster.Run.Nodes.SelectMany(node => cluster.Run.Running(node)?.Warnings ?? []);
        Assert.Contains(warnings, warning => warning.StartsWith("awaiting_deployment", StringComparison.Ordinal));

        await cluster.DeployAsync(1, Both);
        foreach (var id in Ids) Assert.Equal("two ann", await grains.Workflow<SecondVersion>(id).GetResultAsync());
    }, seeds: 2, Calm);

    [Fact]
    public void ContinueAsNew_adopts_the_newest_version() => GrainSimulation.Check(Old, async cluster =>
    {
        var run = cluster.Client().Workflow<Scripted>("a");
        await run.StartAsync("continue");
        await cluster.DeployAsync(0, Both);
        await run.SignalAsync(new Approved("ann"));
        await run.SignalAsync(new Approved("bob"));

        Assert.Equal("two bob", await run.GetResultAsync());
    }, seeds: 1, Calm with { Nodes = 1 });

    [Fact]
    public void Deploying_a_fix_resumes_a_paused_instance() => GrainSimulation.Check(Old, async cluster =>
    {
        var run = cluster.Client().Workflow<Scripted>("a");
        await run.StartAsync("");
        await WaitAsync(cluster, seconds: 2);
        await cluster.DeployAsync(0, new GrainKinds().AddWorkflows(() => new Rebuilt(CodeWith("renamed"))));
        await run.SignalAsync(new Approved("ann"));
        await WaitAsync(cluster, seconds: 60);
        Assert.Single((await run.GetHistoryAsync()).Entries, entry => entry.Type == WorkflowEntryType.WorkflowPaused);

        await cluster.DeployAsync(0, Old);
        await WaitAsync(cluster, seconds: 30);

        Assert.Equal("one ann", await run.GetResultAsync());
    }, seeds: 1, Calm with { Nodes = 1 });

    [Fact]
    public void The_node_can_fail_between_every_step_and_its_commit()
    {
        var keys = new List<string>();
        Func<Task> fail = () => Task.CompletedTask;
        GrainSimulation.Check(new GrainKinds().AddWorkflows(() => new Scripted(RunAsync)), async cluster =>
        {
            fail = () => cluster.FailLeaderAsync("a");
            await cluster.Client().Workflow<Scripted>("a").StartAsync("");

            Assert.Equal("246", await cluster.Client().Workflow<Scripted>("a").GetResultAsync());
        }, seeds: 1, Calm);

        async Task<string> RunAsync(WorkflowContext flow, string input) =>
            await flow.Step("a", StepAsync) + await flow.Step("b", StepAsync) + await flow.Step("c", StepAsync);

        async Task<string> StepAsync(StepContext step)
        {
            var isFirst = !keys.Contains(step.IdempotencyKey);
            keys.Add(step.IdempotencyKey);
            if (isFirst) await fail();
            return $"{keys.Count}";
        }
    }

    static Task WaitAsync(GrainCluster cluster, int seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), cluster.Time);

    static Script CodeWith(string step) => async (flow, input) =>
    {
        var result = $"{await flow.Step(step, _ => Task.FromResult(step))} {(await flow.WaitForSignal<Approved>()).By}";
        return input == "continue" ? await flow.ContinueAsNew(Scripted.Types, "") : result;
    };
}
