using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;
using ActorCluster.Workflows.Wire;

namespace ActorCluster.Workflows.Tests;

/// <summary>Ends the life of instances, by a retention or by a purge.</summary>
public sealed class PurgeTests : WorkflowTest
{
    static readonly GrainMethod<PurgeWorkflow, PurgeResult> PurgeMethod =
        new(PurgeWorkflow.Descriptor.FullName, GrainFormat.Protobuf<PurgeWorkflow>(), GrainFormat.Protobuf<PurgeResult>());

    [Fact]
    public async Task Each_workflow_has_its_own_retention()
    {
        Options.RetentionByWorkflow["child"] = Day;
        await ResultOfAsync((flow, _) => flow.Child<ScriptedChild>().RunAsync(""));
        Test.Advance(0.9 * Day);
        Assert.Equal((1, 1), (await StoredAsync("main"), await StoredAsync("child")));

        Test.Advance(0.2 * Day);

        Assert.Equal((1, 0), (await StoredAsync("main"), await StoredAsync("child")));
    }

    [Fact]
    public async Task A_shorter_retention_spares_the_instances_that_have_already_ended()
    {
        await ResultOfAsync(Code);
        Options.RetentionByWorkflow["main"] = TimeSpan.FromMinutes(1);
        Test.Restart();
        await Run.StartAsync("");
        await Run.TerminateAsync();
        await EndAsync("later");

        Test.Advance(6.9 * Day);

        Assert.Equal(["a"], await IdsAsync());
    }

    [Fact]
    public void A_retention_below_a_second_is_rejected()
    {
        var options = new WorkflowOptions { RetentionByWorkflow = { ["main"] = TimeSpan.Zero } };

        Assert.Equal("RetentionByWorkflow[main]", Assert.Throws<ArgumentOutOfRangeException>(
            () => new GrainKinds().AddWorkflows(options, () => new Scripted(Code))).ParamName);
    }

    [Theory]
    [InlineData("all", "completed failed keyed terminated")]
    [InlineData("status", "failed")]
    [InlineData("version", "completed failed keyed terminated")]
    [InlineData("other version", "")]
    [InlineData("key", "keyed")]
    [InlineData("from", "keyed")]
    [InlineData("before", "completed failed terminated")]
    public async Task A_purge_deletes_the_ended_instances_that_its_dry_run_counts(string condition, string expected)
    {
        Code = async (flow, input) => input switch
        {
            "wait" => (await flow.WaitForSignal<Approved>()).By,
            "fail" => throw new InvalidOperationException("It failed."),
            _ => input,
        };
        await Test.Workflow<Scripted>("completed").StartAsync("");
        await Test.Workflow<Scripted>("failed").StartAsync("fail");
        await Test.Workflow<Scripted>("terminated").StartAsync("wait");
        await Test.Workflow<Scripted>("terminated").TerminateAsync();
        await Test.Workflow<Scripted>("early").SignalAsync(new Denied());
        Advance(60);
        var middle = Test.Time.GetUtcNow();
        await Test.Workflow<Scripted>("keyed").StartWithAsync("", new() { BusinessKey = "ann" });
        await Test.Workflow<Scripted>("running").StartWithAsync("wait", new() { BusinessKey = "ann" });
        Advance(60);
        var filter = condition switch
        {
            "status" => new WorkflowFilter { Status = WorkflowStatus.Failed },
            "version" => new() { Version = 1 },
            "other version" => new() { Version = 2 },
            "key" => new() { BusinessKey = "ann" },
            "from" => new() { StartedFrom = middle },
            "before" => new() { StartedBefore = middle },
            _ => new(),
        };
        var all = await IdsAsync();
        var selected = expected.Split(' ', StringSplitOptions.RemoveEmptyEntries);

        Assert.Equal(selected.Length, await Test.PurgeWorkflowsAsync("main", filter, dryRun: true));
        Assert.Equal(all, await IdsAsync());
        Assert.Equal(selected.Length, await Test.PurgeWorkflowsAsync("main", filter));

        Assert.Equal(all.Except(selected), await IdsAsync());
        Assert.Equal(0, await Test.PurgeWorkflowsAsync("main", filter));
    }

    [Theory]
    [InlineData(WorkflowStatus.NotStarted)]
    [InlineData(WorkflowStatus.Running)]
    [InlineData(WorkflowStatus.Paused)]
    public Task A_filter_for_instances_that_have_not_ended_is_rejected(WorkflowStatus status) =>
        Assert.ThrowsAsync<ArgumentException>(() => Test.PurgeWorkflowsAsync("main", new() { Status = status }));

    [Fact]
    public async Task A_purge_continues_over_pages_and_keeps_the_IDs_no_longer_than_the_retention()
    {
        const int count = GrainQuery.DefaultPageSize + 10;
        for (var i = 0; i < count; i++) await EndAsync($"order-{i}");

        Assert.Equal(count, await Test.PurgeWorkflowsAsync("main", new()));

        Assert.Empty(await IdsAsync());
        Test.Advance(7.1 * Day);
        Assert.Equal(0, await StoredAsync("main"));
    }

    [Theory]
    [InlineData(30, 6.9, 7.1)]
    [InlineData(2, 1.9, 2.1)]
    public async Task A_purged_ID_rejects_signals_for_a_wait_that_it_never_reached(int signalRetentionDays, double rejectedDays, double goneDays)
    {
        Options.SignalRetention = signalRetentionDays * Day;
        await ResultOfAsync(async (flow, input) => input == "large" ? (await flow.WaitForSignal<Approved>()).By : "approved without asking");

        Assert.Equal(1, await Test.PurgeWorkflowsAsync("main", new()));

        Test.Advance(rejectedDays * Day);
        await AssertRefusedAsync("it was purged", () => Run.SignalAsync(new Approved("late")));
        Test.Advance((goneDays - rejectedDays) * Day);
        Assert.Equal(0, await StoredAsync("main"));
    }

    [Theory]
    [InlineData(WorkflowStatus.Completed)]
    [InlineData(WorkflowStatus.Terminated)]
    public async Task A_purged_ID_rejects_late_signals_and_starts_again(WorkflowStatus end)
    {
        await StartAsync(async (flow, _) =>
        {
            await flow.Delay(Day);
            return await flow.WaitForSignal<Denied>(Day) is null ? "finished" : "stopped";
        });
        if (end == WorkflowStatus.Terminated) await Run.TerminateAsync();
        else await Run.GetResultAsync();

        Assert.Equal(1, await Test.PurgeWorkflowsAsync("main", new()));

        // Release 0.6.0 leaves the same state after a retention, so it can continue from here.
        var left = await StateAsync();
        Assert.Equal(new InstanceState { RunId = left.RunId, Generation = left.Generation, HasExpired = true }, left);
        Test.Advance((end == WorkflowStatus.Completed ? 29 : 6) * Day);
        await AssertRefusedAsync("start it again before you signal it", () => Run.SignalAsync(new Denied()));
        await Run.StartAsync("other");
        Assert.Equal("finished", await Run.GetResultAsync());
        Assert.Equal(1, await Test.PurgeWorkflowsAsync("main", new()));
        Test.Advance(31 * Day);
        Assert.Equal(0, await StoredAsync("main"));
        Assert.Empty(Test.DeadLetters);
    }

    [Theory]
    [InlineData("reuse", false)]
    [InlineData("reuse", true)]
    [InlineData("retry", false)]
    [InlineData("retry", true)]
    [InlineData("restart", false)]
    [InlineData("restart", true)]
    [InlineData("purge", false)]
    [InlineData("purge", true)]
    public async Task An_instance_that_has_run_again_since_the_listing_is_kept(string cause, bool hasEndedAgain)
    {
        await StartAsync((flow, _) => flow.Step<string>("fail", async step =>
        {
            await SleepAsync(60, step.CancellationToken);
            throw new IOException("It failed.");
        }, NoRetries));
        await AssertStopsAsync(WorkflowStatus.Failed);
        var listed = await StateAsync();
        if (cause == "purge") await Test.PurgeWorkflowsAsync("main", new());
        await (cause switch
        {
            "retry" => Run.RetryAsync(),
            "restart" => Run.RestartAsync("fail"),
            _ => Run.StartWithAsync("", new() { ReusesId = true }),
        });
        if (hasEndedAgain) await AssertStopsAsync(WorkflowStatus.Failed);

        Assert.False((await PurgeAsync(listed.RunId, listed.EndPosition)).IsPurged);

        Assert.Equal(hasEndedAgain ? WorkflowStatus.Failed : WorkflowStatus.Running, (await Run.GetInfoAsync()).Status);
    }

    [Fact]
    public async Task A_parent_is_kept_until_it_has_stopped_all_its_children()
    {
        const int children = 260;
        ChildCode = async (flow, _) => (await flow.WaitForSignal<Approved>()).By;
        await StartAsync(async (flow, _) =>
            string.Concat(await Task.WhenAll(Enumerable.Range(0, children).Select(_ => flow.Child<ScriptedChild>().RunAsync("")))));
        Advance(60);
        var running = await StateAsync();

        var early = Test.Start(async () =>
        {
            var (terminated, purged) = (Run.TerminateAsync(), PurgeAsync(running.RunId, running.Entries + 1));
            await terminated;
            return await purged;
        }).Result;

        Advance(60);
        Assert.Equal(children, await CountAsync("child", WorkflowStatus.Terminated));
        Assert.False(early.IsPurged);
        Assert.True((await PurgeAsync(running.RunId, running.Entries + 1)).IsPurged);
    }

    [Fact]
    public async Task A_child_can_end_after_its_parent_was_purged()
    {
        ChildCode = async (flow, _) =>
        {
            await flow.Delay(Day, CancellationToken.None);
            return "";
        };
        await ResultOfAsync(async (flow, _) =>
        {
            await Task.WhenAny(flow.Child<ScriptedChild>().RunAsync(""), flow.Delay(TimeSpan.FromMinutes(1)));
            return "";
        });

        Assert.Equal((1, 0), (await Test.PurgeWorkflowsAsync("main", new()), await Test.PurgeWorkflowsAsync("child", new())));

        Test.Advance(2 * Day);
        Assert.Equal((0, 1), ((await IdsAsync()).Count, await Test.PurgeWorkflowsAsync("child", new())));
        Assert.Empty(Test.DeadLetters);
    }

    [Fact]
    public void A_parent_gets_the_result_of_a_child_that_was_purged_before_it_was_delivered()
    {
        Func<Workflow> parent = () => new Scripted((flow, _) => flow.Child<ScriptedChild>().RunAsync(""));
        Func<Workflow> child = () => new ScriptedChild(async (flow, _) => (await flow.WaitForSignal<Approved>()).By);
        GrainSimulation.Check(new GrainKinds().AddWorkflows(parent, child), async cluster =>
        {
            var grains = cluster.Client();
            await grains.Workflow<Scripted>("a").StartAsync("");
            await Task.Delay(TimeSpan.FromSeconds(5), cluster.Time);
            await cluster.DeployAsync(0, new GrainKinds().AddWorkflows(child));
            var started = grains.Workflow<ScriptedChild>((await grains.ListWorkflows("child").SingleAsync()).Id);
            await started.SignalAsync(new Approved("ann"));
            await started.GetResultAsync();

            Assert.Equal(1, await grains.PurgeWorkflowsAsync("child", new()));

            await cluster.DeployAsync(0, new GrainKinds().AddWorkflows(parent, child));
            Assert.Equal("ann", await grains.Workflow<Scripted>("a").GetResultAsync());
        }, seeds: 1, new() { Nodes = 1, Partitions = 3, Faults = [], IsNetworkReliable = true });
    }

    async Task EndAsync(string id)
    {
        await Test.Workflow<Scripted>(id).StartAsync("");
        await Test.Workflow<Scripted>(id).GetResultAsync();
    }

    Task<PurgeResult> PurgeAsync(string runId, int endPosition) =>
        Test.CallAsync(PurgeMethod, "workflow-main", "a", new PurgeWorkflow { RunId = runId, EndPosition = endPosition });

    async Task<InstanceState> StateAsync() => (await Test.Query<InstanceState>("workflow-main").SingleAsync()).State;

    async Task<List<string>> IdsAsync() => await Test.ListWorkflows("main").Select(found => found.Id).ToListAsync();

    Task<long> StoredAsync(string workflow) => Test.ListGrains($"workflow-{workflow}").CountAsync();
}
