using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Workflows.Tests;

public sealed class HeartbeatTests : WorkflowTest
{
    static readonly StepOptions Watched = new() { HeartbeatTimeout = TimeSpan.FromSeconds(30) };

    readonly List<int> _items = [];
    int _starts;

    [Fact]
    public void A_step_whose_node_is_killed_continues_from_its_checkpoint()
    {
        var options = new GrainSimulationOptions { Nodes = 3, Partitions = 1, Faults = [], IsNetworkReliable = true };
        GrainSimulation.Check(Kinds, async cluster =>
        {
            var run = cluster.Client().Workflow<Scripted>("a");
            await run.StartAsync("");
            await Task.Delay(TimeSpan.FromSeconds(21.5), cluster.Time);
            Assert.NotNull(Assert.Single((await run.InspectAsync()).Waiting).Checkpoint);

            await cluster.FailLeaderAsync("a");

            Assert.Equal("done", await run.GetResultAsync());
            Assert.Equal(Enumerable.Range(0, 40), _items.Distinct());
            Assert.Equal(2, _starts);
            Assert.InRange(_items.Count, 40, 41);
        }, seeds: 1, options);

        GrainKinds Kinds(TimeProvider time) =>
            new GrainKinds().AddWorkflows(() => new Scripted((flow, _) => flow.Step("import", step => ImportAsync(step, time), Watched)));
    }

    [Fact]
    public async Task A_step_keeps_running_when_its_instance_moves()
    {
        Options.MaxRecoveries = 1;
        await StartAsync((flow, _) => flow.Step("import", step => ImportAsync(step, Test.Time), Watched));
        for (var move = 0; move < 3; move++)
        {
            Advance(11);
            Test.Restart();
        }

        Assert.Equal("done", await Run.GetResultAsync());
        Assert.Equal(Enumerable.Range(0, 40), _items);
        Assert.Equal(1, _starts);
    }

    [Theory]
    [InlineData(WorkflowStatus.Canceled)]
    [InlineData(WorkflowStatus.Terminated)]
    public async Task A_step_that_has_outlived_its_activation_can_be_stopped(WorkflowStatus status)
    {
        await StartAsync((flow, _) => flow.Step("import", step => ImportAsync(step, Test.Time), Watched));
        Advance(3);
        Test.Restart();
        Advance(3);

        await (status == WorkflowStatus.Canceled ? Run.CancelAsync() : Run.TerminateAsync());
        Advance(60);

        await AssertStopsAsync(status);
        Assert.InRange(_items.Count, 5, 8);
    }

    [Fact]
    public async Task An_attempt_without_heartbeats_times_out_and_the_next_one_has_its_checkpoint()
    {
        var result = await ResultOfAsync((flow, _) => flow.Step("import", async step =>
        {
            if (await step.GetCheckpointAsync<string>() is { } checkpoint) return checkpoint;
            for (var beat = 0; beat < 5; beat++)
            {
                await SleepAsync(20);
                step.Heartbeat();
            }

            await step.HeartbeatAsync("halfway");
            return await new TaskCompletionSource<string>().Task;
        }, Watched));

        Assert.Equal("halfway", result);
        var failed = Assert.Single(await EntriesAsync(WorkflowEntryType.AttemptFailed));
        Assert.Contains("did not send a heartbeat", failed.Error?.Message, StringComparison.Ordinal);
    }

    async Task<string> ImportAsync(StepContext step, TimeProvider time)
    {
        _starts++;
        for (var item = await step.GetCheckpointAsync<int>(); item < 40; item++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), time, step.CancellationToken);
            _items.Add(item);
            await step.HeartbeatAsync(item + 1);
        }

        return "done";
    }
}
