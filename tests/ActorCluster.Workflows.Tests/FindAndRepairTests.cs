namespace ActorCluster.Workflows.Tests;

public sealed class FindAndRepairTests : WorkflowTest
{
    [Fact]
    public async Task Instances_are_found_by_business_key_and_by_time()
    {
        Code = async (flow, input) =>
        {
            if (input.Length > 0) flow.SetBusinessKey(input);
            return (await flow.WaitForSignal<Approved>()).By;
        };
        await Run.StartWithAsync("", new StartOptions { BusinessKey = "acme" });
        Test.Advance(Day);
        var yesterday = Test.Time.GetUtcNow().AddHours(-12);
        await Test.Workflow<Scripted>("b").StartAsync("acme");
        await Test.Workflow<Scripted>("c").StartAsync("");
        Advance(1);

        Assert.Equal(["a", "b"], await FindAsync(new() { BusinessKey = "acme" }));
        Assert.Equal(["b", "c"], await FindAsync(new() { StartedFrom = yesterday }));
        Assert.Equal(["a"], await FindAsync(new() { BusinessKey = "acme", Status = WorkflowStatus.Running, StartedBefore = yesterday }));

        async Task<List<string>> FindAsync(WorkflowFilter filter) =>
            await Test.FindWorkflows("main", filter).Select(info => info.Id).Order().ToListAsync();
    }

    [Fact]
    public async Task An_ID_that_has_ended_starts_again_on_request_without_its_signals()
    {
        var again = new StartOptions { ReusesId = true };
        await StartAsync(async (flow, input) =>
        {
            await flow.Step("charge", step => NoteAsync(step.IdempotencyKey));
            return input + (await flow.WaitForSignal<Approved>(Day))?.By + (await flow.WaitForSignal<Approved>(TimeSpan.Zero))?.By;
        }, "first");
        await AssertRefusedAsync("already exists", () => Run.StartWithAsync("second", again));
        await Run.SignalAsync(new Denied());
        await Run.GetResultAsync();

        await Run.StartWithAsync("first", again);

        Assert.Equal("first", await Run.GetResultAsync());
        Assert.Equal((2, 0), (Effects.Distinct().Count(), (await Run.GetInfoAsync()).BufferedSignals));
    }

    [Fact]
    public async Task Signals_that_arrive_during_the_last_step_are_shown_and_can_be_removed()
    {
        await StartAsync((flow, input) => flow.Step("last", async _ =>
        {
            await SleepAsync(60);
            return input;
        }), "order-17");
        for (var i = 0; i < 150; i++) await Run.SignalAsync(new Approved($"{i}"));
        var running = await Run.InspectAsync();
        Assert.Equal("input = order-17", Assert.Single(running.Waiting).Scheduled.Item);

        await Run.RemoveSignalAsync(running.Signals[0].Number);

        await Run.GetResultAsync();
        await AssertRefusedAsync("has no buffered signal", () => Run.RemoveSignalAsync(running.Signals[0].Number));
        var ended = await Run.InspectAsync();
        Assert.Equal((0, 149, """{"By":"1"}"""), (ended.WaitingCount, ended.Signals.Count, ended.Signals[0].Value));
    }

    [Fact]
    public async Task An_item_does_not_reveal_a_value_that_the_history_lacks()
    {
        await ResultOfAsync((flow, _) =>
        {
            var password = "secret";
            return flow.Step("sign in", _ => NoteAsync($"{password.Length}"));
        });

        Assert.Null(Assert.Single(await EntriesAsync(WorkflowEntryType.Scheduled)).Item);
    }

    [Fact]
    public async Task An_error_keeps_its_inner_exceptions_through_a_child()
    {
        var thrown = new InvalidOperationException("Failed.", new AggregateException(new FormatException(), new TimeoutException("Too slow.")));
        ChildCode = (flow, _) => flow.Step<string>("save", _ => throw thrown, NoRetries);
        await StartAsync((flow, _) => flow.Child<ScriptedChild>().RunAsync(""));

        var error = (await AssertStopsAsync(WorkflowStatus.Failed)).Error!;

        Assert.Equal((true, false, false), (error.Contains<TimeoutException>(), error.Is<TimeoutException>(), error.Contains<IOException>()));
        Assert.Equal("Too slow.", error.InnerErrors[^1].Message);
    }
}
