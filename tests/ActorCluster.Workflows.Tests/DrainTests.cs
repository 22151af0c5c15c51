using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Workflows.Tests;

[Trait(Suite.Name, Suite.Full)]
public sealed class DrainTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void Code_that_drains_its_signals_gets_each_one_that_was_accepted(int timeoutMs)
    {
        var options = new GrainSimulationOptions { Nodes = 1, Partitions = 1, Faults = [], IsNetworkReliable = true };
        for (var seed = 1UL; seed <= 30; seed++)
            GrainSimulation.Run(seed, _ => new GrainKinds().AddWorkflows(() => new Scripted(DrainAsync)), SignalUntilRejectedAsync, options);

        async Task<string> DrainAsync(WorkflowContext flow, string input)
        {
            await flow.WaitForSignal<Denied>();
            var count = 1;
            while (await flow.WaitForSignal<Denied>(TimeSpan.FromMilliseconds(timeoutMs)) is not null) count++;
            while (await flow.WaitForSignal<Approved>(TimeSpan.Zero) is not null) count++;
            return $"{count}";
        }
    }

    static async Task SignalUntilRejectedAsync(GrainCluster cluster)
    {
        var run = cluster.Client().Workflow<Scripted>("a");
        await run.StartAsync("");
        var accepted = 0;
        while (accepted < 10 && await Record.ExceptionAsync(() => run.SignalAsync(new Denied())) is not RequestFailedException)
        {
            accepted++;
            await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(4 * accepted)), cluster.Time);
        }

        Assert.Equal($"{accepted}", await run.GetResultAsync());
    }
}
