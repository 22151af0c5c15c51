namespace ActorCluster.Workflows.Tests;

public sealed class LimitTests : WorkflowTest
{
    static readonly string Largest = new('x', (256 * 1024) - 2);

    [Theory]
    [InlineData(100_000_000, 6)]
    [InlineData(100_000, 1)]
    public async Task Instances_with_large_results_take_turns_in_memory_and_run_each_step_once(int bytes, int expected)
    {
        Options.MaxRunnerBytes = bytes;
        var (holding, most) = (0, 0);
        Code = async (flow, input) =>
        {
            var pages = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => flow.Step("read", _ => NoteAsync(new string('x', 10_000)))));
            await flow.Step("hold", async _ =>
            {
                most = Math.Max(most, ++holding);
                await SleepAsync(20);
                holding--;
            });
            return input + pages.Length;
        };

        for (var id = 0; id < 6; id++) await Test.Workflow<Scripted>($"{id}").StartAsync("");
        Advance(200);

        Assert.Equal(6, await CountAsync("main", WorkflowStatus.Completed));
        Assert.Equal((60, expected), (Effects.Count, most));
    }

    [Fact]
    public async Task An_ID_starts_once_until_its_retention_expires()
    {
        await ResultOfAsync((flow, _) => flow.Step("charge", step => NoteAsync(step.IdempotencyKey)));
        Test.Advance(6.9 * Day);
        await Run.StartAsync("");
        await AssertRefusedAsync("already exists with another input", () => Run.StartAsync("other"));
        Assert.Single(Effects);

        Test.Advance(0.2 * Day);

        Assert.Equal(0, await Test.ListGrains("workflow-main").CountAsync());
        await AssertRefusedAsync("has not started", () => Run.CancelAsync());
        await Run.StartAsync("");
        Assert.NotEqual(Effects[0], await Run.GetResultAsync());
    }

    [Fact]
    public async Task Values_at_the_limit_pass_through_parallel_steps_and_children()
    {
        await StartAsync(EchoAsync, Largest);

        Assert.Equal(Largest, await Run.GetResultAsync());
        WorkflowReplay.Verify(await Run.GetHistoryAsync(), new Scripted(Code));

        static async Task<string> EchoAsync(WorkflowContext flow, string input)
        {
            var echoes = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => flow.Step("echo", _ => Task.FromResult(input))));
            return (await Task.WhenAll(echoes.Select(echo => flow.Child<ScriptedChild>().RunAsync(echo)))).Distinct().Single();
        }
    }

    [Theory]
    [InlineData(false, false, WorkflowStatus.Paused)]
    [InlineData(false, true, WorkflowStatus.Paused)]
    [InlineData(true, false, WorkflowStatus.Failed)]
    [InlineData(true, true, WorkflowStatus.Paused)]
    public async Task A_result_beyond_the_limit_stops_without_a_retry(bool isOfStep, bool isStrict, WorkflowStatus expected)
    {
        Services = NodeServices.Create(isStrict);

        await StartAsync((flow, _) => isOfStep ? flow.Step("load", _ => NoteAsync(Largest + "x")) : NoteAsync(Largest + "x"));

        await AssertStopsAsync(expected, "The result has 262145 bytes; the limit is 262144");
        Assert.Single(Effects);
    }

    [Theory]
    [InlineData(WorkflowOperationKind.Step)]
    [InlineData(WorkflowOperationKind.Call)]
    [InlineData(WorkflowOperationKind.Child)]
    public async Task Without_the_strict_setting_a_workflow_can_catch_the_failure_of_a_result_beyond_the_limit(WorkflowOperationKind kind)
    {
        Services = NodeServices.Create(isStrict: false);
        ChildCode = (_, _) => LoadAsync();
        await StartAsync(async (flow, _) =>
        {
            try
            {
                return await (kind switch
                {
                    WorkflowOperationKind.Step => flow.Step("load", _ => LoadAsync()),
                    WorkflowOperationKind.Call => flow.Call("load", _ => LoadAsync()),
                    _ => flow.Child<ScriptedChild>().RunAsync(""),
                });
            }
            catch (WorkflowOperationException e) when (e.Error.Is<ArgumentException>())
            {
                return "a summary";
            }
        });
        Advance(60);

        Assert.Equal(WorkflowStatus.Completed, (await Run.GetInfoAsync()).Status);
        Assert.Equal("a summary", await Run.GetResultAsync());
        Assert.Empty(await EntriesAsync(WorkflowEntryType.AttemptFailed));

        static Task<string> LoadAsync() => Task.FromResult(new string('x', 2_000_000));
    }

    [Fact]
    public async Task Text_counts_with_its_size_in_UTF8()
    {
        var text = new string('я', Largest.Length / 2);
        Code = (flow, input) => flow.Step("echo", _ => Task.FromResult(input));

        await Run.StartAsync(text);
        await Run.StartAsync(text);

        Assert.Equal(text, await Run.GetResultAsync());
    }

    [Fact]
    public async Task An_input_and_signals_beyond_their_limits_are_rejected()
    {
        var error = await Assert.ThrowsAsync<ArgumentException>(() => Run.StartAsync(Largest + "x"));
        Assert.StartsWith("The input has 262145 bytes", error.Message, StringComparison.Ordinal);
        for (var i = 0; i < 63; i++) await Run.SignalAsync(Largest);

        await AssertRefusedAsync("has not consumed 63 signals", () => Run.SignalAsync(Largest));

        await Run.TerminateAsync();
        await AssertStopsAsync(WorkflowStatus.Terminated);
    }

    [Theory]
    [InlineData(600, 1_000_000)]
    [InlineData(50_000, 20_000)]
    public async Task A_history_at_its_limit_pauses_and_can_be_read_and_terminated_without_a_replay(int entries, int bytes)
    {
        Options.MaxHistoryEntries = entries;
        Options.MaxHistoryBytes = bytes;
        Options.ReplaysAfterEveryOperation = false;
        await StartAsync(async (flow, _) =>
        {
            Effects.Add("execution");
            while (true) await flow.Step("poll", _ => Task.CompletedTask);
        });
        await AssertStopsAsync(WorkflowStatus.Paused, $"the limits are {entries} and {bytes}");

        Assert.InRange((await Run.GetHistoryAsync()).Entries.Count, 600, 800);
        await Run.TerminateAsync("It loops.");

        await AssertStopsAsync(WorkflowStatus.Terminated, "It loops.");
        Assert.Single(Effects);
    }

    [Theory]
    [InlineData(2, 100, 100, 8)]
    [InlineData(100, 5, 100, 5)]
    [InlineData(100, 100, 3, 30)]
    public async Task Work_beyond_a_limit_waits_and_finishes_without_a_caller(int runners, int steps, int stepsPerInstance, int expected)
    {
        Options.MaxRunners = runners;
        Options.MaxSteps = steps;
        Options.MaxStepsPerInstance = stepsPerInstance;
        var running = 0;
        var most = 0;
        Code = async (flow, _) => string.Concat(await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => flow.Step("work", WorkAsync))));
        for (var i = 0; i < 10; i++) await Test.Workflow<Scripted>($"{i}").StartAsync("");

        Advance(300);

        Assert.Equal((10, 40, expected), (await CountAsync("main", WorkflowStatus.Completed), Effects.Count, most));

        async Task<string> WorkAsync(StepContext step)
        {
            most = Math.Max(most, ++running);
            await SleepAsync(10);
            running--;
            return await NoteAsync("");
        }
    }

    [Theory]
    [InlineData(20, 1_000)]
    [InlineData(1_000, 4)]
    public async Task A_busy_workflow_does_not_delay_another_one(int steps, int runners)
    {
        Options.MaxSteps = steps;
        Options.MaxRunners = runners;
        Code = async (flow, input) =>
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => flow.Step("work", _ => SleepAsync(60))));
            return input;
        };
        ChildCode = (flow, _) => Note(flow, "quick");
        for (var id = 0; id < 10; id++) await Test.Workflow<Scripted>($"{id}").StartAsync("");

        await Test.Workflow<ScriptedChild>("a").StartAsync("");
        Advance(1);

        Assert.Equal(["quick"], Effects);
    }

    [Fact]
    public async Task A_step_that_keeps_crashing_its_node_pauses_the_instance()
    {
        Options.MaxRecoveries = 3;
        await StartAsync((flow, _) => flow.Step("convert", async step =>
        {
            await NoteAsync("began");
            await SleepAsync(60, step.CancellationToken);
            return "done";
        }));
        for (var crash = 0; crash < 6; crash++)
        {
            Test.Restart();
            Advance(6);
        }

        await AssertStopsAsync(WorkflowStatus.Paused, "lost its node 4 times without progress, in the step 'convert'");
        Assert.Equal(4, Effects.Count);
        await Run.ResumeAsync();
        Assert.Equal("done", await Run.GetResultAsync());
    }
}
