using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Workflows.Tests;

public sealed class ClusterLimitTests : WorkflowTest
{
    static readonly StepOptions OneAtATime = new() { Limits = [new WorkflowLimit("provider") { Concurrency = 1 }] };

    readonly Dictionary<string, (int Running, int Most)> _tenants = [];

    [Fact]
    public async Task Each_key_has_its_own_concurrency_and_waiting_instances_hold_no_activation()
    {
        Code = (flow, tenant) => flow.Step("work", _ => WorkAsync(tenant), new() { Limits = [new("tenant", tenant) { Concurrency = 2 }] });
        for (var id = 0; id < 40; id++) await Test.Workflow<Scripted>($"{id}").StartAsync(id % 2 == 0 ? "a" : "b");

        Advance(50);
        Assert.Equal(4, await Test.ListGrains("workflow-main").Active().CountAsync());
        var waiting = Assert.Single((await Test.Workflow("main", "39").InspectAsync()).Waiting);
        Assert.Equal(("tenant/b", "tenant = b"), (waiting.Delay?.Limit, waiting.Scheduled.Item));
        Advance(800);

        Assert.Equal(40, await CountAsync("main", WorkflowStatus.Completed));
        Assert.Equal([(0, 2), (0, 2)], _tenants.Values);
        Assert.Equal(0, await Test.ListGrains("workflows-limit").CountAsync());
    }

    [Fact]
    public async Task The_queue_of_one_key_does_not_hold_the_permits_that_all_keys_share()
    {
        Code = (flow, tenant) => flow.Step(
            "work", _ => WorkAsync(tenant), new() { Limits = [new("provider") { Concurrency = 2 }, new("tenant", tenant) { Concurrency = 1 }] });
        for (var id = 0; id < 6; id++) await Test.Workflow<Scripted>($"{id}").StartAsync("busy");
        Advance(1);

        await Run.StartAsync("quiet");

        Advance(2);
        Assert.Equal((1, 1), _tenants.GetValueOrDefault("quiet"));
    }

    /// <summary>WAITING_WORKFLOWS sets the number of instances.</summary>
    [Fact]
    [Trait(Suite.Name, Suite.Full)]
    public async Task Many_instances_wait_for_one_key_without_activations_and_all_finish()
    {
        var count = Sweep.Size("WAITING_WORKFLOWS", usual: 300, large: 10_000);
        var options = new StepOptions { Limits = [new("provider") { Concurrency = 5 }] };
        var gate = new TaskCompletionSource<string>();
        Code = (flow, _) => flow.Step("work", _ => gate.Task, options);
        for (var id = 0; id < count; id++) await Test.Workflow<Scripted>($"{id}").StartAsync("");

        Advance(90);
        Assert.Equal(5, await Test.ListGrains("workflow-main").Active().CountAsync());
        gate.SetResult("done");
        Advance(600);

        Assert.Equal(count, await CountAsync("main", WorkflowStatus.Completed));
    }

    [Fact]
    public async Task No_period_has_more_attempts_than_the_rate_including_retries()
    {
        var starts = new List<DateTimeOffset>();
        var options = new StepOptions { RetryDelay = TimeSpan.Zero, Limits = [new("provider") { Rate = 10 }, new("pool") { Concurrency = 50 }] };
        Code = async (flow, input) =>
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => flow.Step("call", CallAsync, options)));
            return input;
        };
        for (var id = 0; id < 3; id++) await Test.Workflow<Scripted>($"{id}").StartAsync("");

        Advance(8);

        Assert.Equal((3, 60), (await CountAsync("main", WorkflowStatus.Completed), starts.Count));
        Assert.All(starts.Zip(starts.Skip(10)), pair => Assert.True(pair.Second - pair.First >= TimeSpan.FromMilliseconds(950)));

        Task CallAsync(StepContext step)
        {
            starts.Add(Test.Time.GetUtcNow());
            return step.Attempt == 1 ? throw new IOException() : Task.CompletedTask;
        }
    }

    [Theory]
    [InlineData("cancel")]
    [InlineData("terminate")]
    [InlineData("pause")]
    [InlineData("return")]
    public async Task An_instance_that_stops_releases_the_permits_that_it_holds_and_awaits(string how)
    {
        await StartAsync(async (flow, input) =>
        {
            var steps = Enumerable.Range(0, 3).Select(_ => flow.Step("hang", step => SleepAsync(9_000, step.CancellationToken), OneAtATime));
            await await Task.WhenAny(Task.WhenAll(steps), flow.WaitForSignal<Approved>());
            if (how == "pause") await SleepAsync(1);
            return input;
        });
        ChildCode = (flow, _) => flow.Step("next", _ => NoteAsync("next"), OneAtATime);
        await Test.Workflow<ScriptedChild>("b").StartAsync("");
        Advance(5);
        Assert.Empty(Effects);

        await (how == "cancel" ? Run.CancelAsync() : how == "terminate" ? Run.TerminateAsync() : Run.SignalAsync(new Approved("")));
        Advance(5);

        Assert.Equal(["next"], Effects);
    }

    [Fact]
    public void A_permit_stays_with_its_step_through_failovers()
    {
        var active = new HashSet<string>(StringComparer.Ordinal);
        var options = new GrainSimulationOptions { Nodes = 3, Partitions = 2, Faults = [], IsNetworkReliable = true };
        GrainSimulation.Check(Kinds, async cluster =>
        {
            var runs = Enumerable.Range(0, 6).Select(id => cluster.Client().Workflow<Scripted>($"{id}")).ToList();
            foreach (var run in runs) await run.StartAsync("");
            foreach (var id in (string[])["provider", "2", "provider"])
            {
                await Task.Delay(TimeSpan.FromSeconds(3), cluster.Time);
                await cluster.FailLeaderAsync(id);
                await cluster.HealAsync();
            }

            foreach (var run in runs) Assert.Equal("1", await run.GetResultAsync());
            Assert.Empty(cluster.DeadLetters);
        }, seeds: 2, options);

        GrainKinds Kinds(TimeProvider time) => new GrainKinds().AddWorkflows(() => new Scripted((flow, _) => flow.Step("work", async step =>
        {
            active.Add(step.IdempotencyKey);
            var together = active.Count;
            await Task.Delay(TimeSpan.FromSeconds(2), time, step.CancellationToken);
            active.Remove(step.IdempotencyKey);
            return $"{together}";
        }, OneAtATime)));
    }

    [Fact]
    public void An_invalid_limit_is_rejected()
    {
        Assert.Throws<ArgumentException>(() => new StepOptions { Limits = [new WorkflowLimit("empty")] });
        Assert.Throws<ArgumentOutOfRangeException>(() => new WorkflowLimit("none") { Concurrency = 0 });
        Assert.Throws<ArgumentException>(() => new WorkflowLimit("tenant", new string('x', 201)));
    }

    async Task<string> WorkAsync(string tenant)
    {
        var (running, most) = _tenants.GetValueOrDefault(tenant);
        _tenants[tenant] = (running + 1, Math.Max(most, running + 1));
        await SleepAsync(60);
        _tenants[tenant] = _tenants[tenant] with { Running = _tenants[tenant].Running - 1 };
        return tenant;
    }
}
