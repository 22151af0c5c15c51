using ActorCluster.Workflows;

namespace ActorCluster.Cluster.Tests.Workflows;

/// <summary>Guarantee G7: the steps that run on a node that stops finish there, while their instances continue on other nodes.</summary>
public sealed class StoppingNodeTests
{
    const int Instances = 12;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task G7_A_running_step_is_neither_canceled_nor_started_again(int nodes)
    {
        var steps = new Steps();
        await using var cluster = await new ClusterBuilder(nodes).Kinds(kinds => kinds.AddWorkflows(() => new Slow(steps))).StartAsync();
        await using var client = await cluster.ConnectAsync();
        var deadline = Soon;
        while (cluster.Nodes.Sum(node => node.Keyspace.Led.Count(led => led.Partition.PreferredLeader == node.Uid)) < 4)
            await Task.Delay(10, deadline);
        var runs = Enumerable.Range(0, Instances).Select(i => client.Workflow<Slow>($"order {i}")).ToList();
        await Task.WhenAll(runs.Select(run => run.StartAsync(0)));
        while (steps.Started < Instances) await Task.Delay(10, deadline);
        var stopping = cluster.Nodes.MaxBy(node => node.Keyspace.Led.Count())!;

        var prepared = stopping.PrepareStopAsync(Soon);
        while (nodes > 1 && stopping.Keyspace.Led.Any()) await Task.Delay(10, deadline);
        await Task.WhenAll(runs.Select(run => run.GetInfoAsync()));
        Assert.False(prepared.IsCompleted);
        steps.MayReturn.SetResult();
        await prepared;

        Assert.All(await Task.WhenAll(runs.Select(run => run.GetResultAsync())), result => Assert.Equal(1, result));
        Assert.Equal(Instances, steps.Started);
    }

    public sealed class Steps
    {
        int _started;

        public int Started => Volatile.Read(ref _started);

        public TaskCompletionSource MayReturn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<int> RunAsync(StepContext step)
        {
            Interlocked.Increment(ref _started);
            await MayReturn.Task.WaitAsync(step.CancellationToken);
            return 1;
        }
    }

    [Workflow("slow")]
    public sealed class Slow(Steps steps) : Workflow<int, int>
    {
        public override Task<int> RunAsync(WorkflowContext flow, int input) => flow.Step("charge", steps.RunAsync);
    }
}
