namespace ActorCluster.Workflows.Tests;

public sealed class ChangedCodeTests : WorkflowTest
{
    [Theory]
    [InlineData("bill", "position 2, after the start: operation 1 of the history is the step 'charge', but the code begins the step 'bill'")]
    [InlineData("", "is the step 'charge', but the code has ended")]
    public async Task A_mismatch_pauses_the_instance_whatever_the_code_catches_until_it_is_fixed(string step, string reason)
    {
        await StartAsync(CodeWith("charge"));
        var exported = WorkflowHistory.Parse((await Run.GetHistoryAsync()).ToJson().ReplaceLineEndings("\r\n"));
        WorkflowReplay.Verify(exported, new Scripted(Code));
        Deploy(CodeWith(step));

        await AssertStopsAsync(WorkflowStatus.Paused, reason);
        var found = Assert.Throws<WorkflowReplayException>(() => WorkflowReplay.Verify(exported, new Scripted(Code)));
        Assert.Contains(reason, found.Message, StringComparison.Ordinal);
        Assert.Equal(1, await CountAsync("main", WorkflowStatus.Paused));

        Deploy(CodeWith("charge"));
        await Run.ResumeAsync();
        Assert.Equal("ship", await Run.GetResultAsync());
        Assert.Equal(["charge", "ship"], Effects);

        Script CodeWith(string first) => async (flow, _) =>
        {
            try
            {
                await Note(flow, first);
                await flow.Delay(Day);
                return await Note(flow, "ship");
            }
            catch (Exception e)
            {
                return e.Message;
            }
        };
    }

    [Fact]
    public async Task A_renamed_property_of_a_result_pauses_instead_of_reading_a_default()
    {
        await StartAsync(CodeWith(new Approved("ann")));
        Deploy(CodeWith(new Renamed("ann")));

        await AssertStopsAsync(WorkflowStatus.Paused, "after the step 'load': the code cannot continue");

        static Script CodeWith<T>(T value) => async (flow, _) =>
        {
            var loaded = await flow.Step("load", _ => Task.FromResult(value));
            await flow.Delay(Day);
            return $"{loaded}";
        };
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_foreign_await_pauses_the_instance(bool hasOpenOperation)
    {
        await StartAsync(async (flow, _) =>
        {
            var open = hasOpenOperation ? flow.Step("slow", _ => SleepAsync(60)) : Task.CompletedTask;
            await SleepAsync(3);
            await open;
            return await Note(flow, "escaped");
        });

        await AssertStopsAsync(WorkflowStatus.Paused, "awaits something other than an operation");
        Assert.Empty(Effects);
    }

    [Fact]
    public async Task An_operation_inside_a_step_pauses_the_instance()
    {
        await StartAsync((flow, _) => flow.Step("outer", _ => Note(flow, "inner")));

        await AssertStopsAsync(WorkflowStatus.Paused, "used inside a step");
    }

    [Fact]
    public async Task A_patch_applies_only_to_runs_that_have_not_passed_it()
    {
        await StartAsync(CodeWith(hasPatch: false));
        Test.Advance(1.5 * Day);
        var younger = Test.Workflow<Scripted>("b");
        await younger.StartAsync("");
        Deploy(CodeWith(hasPatch: true));

        Assert.Equal("old", await Run.GetResultAsync());
        Assert.Equal("new", await younger.GetResultAsync());
        foreach (var run in (IWorkflowHandle[])[Run, younger]) WorkflowReplay.Verify(await run.GetHistoryAsync(), new Scripted(Code));

        Script CodeWith(bool hasPatch) => async (flow, _) =>
        {
            await flow.Delay(Day);
            var branch = await Note(flow, hasPatch && flow.Patched("change") ? "new" : "old");
            await flow.Delay(Day);
            return branch;
        };
    }

    [Fact]
    public async Task A_long_loop_can_take_a_patch_from_its_next_iteration_on()
    {
        Options.ReplaysAfterEveryOperation = false;
        await StartAsync(CodeWith(hasPatch: false));
        Advance(60);
        Deploy(CodeWith(hasPatch: true));

        await Run.GetResultAsync();

        Assert.Equal([.. Enumerable.Repeat("old", 150), .. Enumerable.Repeat("new", 150)], Effects);

        Script CodeWith(bool hasPatch) => async (flow, _) =>
        {
            var isNew = false;
            for (var index = 0; index < 300; index++)
            {
                if (index == 150) await flow.Delay(Day);
                isNew = hasPatch && (isNew || flow.Patched($"change-{index}"));
                await Note(flow, isNew ? "new" : "old");
            }

            return "";
        };
    }

    [Fact]
    public async Task A_patch_adds_no_step_before_one_that_has_started()
    {
        await StartAsync((flow, _) => flow.Step("charge", ChargeAsync));
        Deploy(async (flow, _) => (flow.Patched("check") ? await Note(flow, "check") : "") + await flow.Step("charge", ChargeAsync));

        await Run.GetResultAsync();

        Assert.Equal([Effects[0], Effects[0]], Effects);

        async Task<string> ChargeAsync(StepContext step)
        {
            Effects.Add(step.IdempotencyKey);
            await SleepAsync(1);
            return "";
        }
    }

    [Fact]
    public async Task A_restart_runs_only_the_chosen_operation_and_the_later_ones()
    {
        var isFixed = false;
        ChildCode = (flow, _) => Note(flow, "child");
        await StartAsync(async (flow, _) =>
        {
            var parallel = flow.Call("book", grains => grains.Ledger("a").Add("booked"));
            await Note(flow, "pack");
            await parallel;
            await flow.Child<ScriptedChild>().RunAsync("");
            return await flow.Step("ship", _ => isFixed ? NoteAsync("ship") : throw new IOException("No truck."), NoRetries);
        });
        await AssertStopsAsync(WorkflowStatus.Failed);
        WorkflowReplay.Verify(await Run.GetHistoryAsync(), new Scripted(Code));
        await AssertRefusedAsync("no operation with that name", () => Run.RestartAsync("sail"));
        await Run.RestartAsync(operation: 2);
        await AssertStopsAsync(WorkflowStatus.Failed);
        isFixed = true;

        await Run.RestartAsync("ship");

        Assert.Equal("ship", await Run.GetResultAsync());
        Assert.Equal(["pack", "child", "pack", "child", "ship"], Effects);
        Assert.Equal(["booked"], await Test.Ledger("a").Lines());
        Assert.Equal([true, true, false], (await EntriesAsync(WorkflowEntryType.Ended)).Select(entry => entry.IsDiscarded));
    }

    [Fact]
    public async Task A_restart_from_the_mismatch_takes_the_patch_that_now_guards_that_operation()
    {
        await StartAsync(CodeWith(screens: _ => true));
        Deploy(CodeWith(screens: flow => flow.Patched("fraud-check")));
        await AssertStopsAsync(WorkflowStatus.Paused, "is the step 'screen'");

        await Run.RestartAsync("screen");

        // A patch that is added later must not count as reached by that restart.
        Test.Advance(Day / 2);
        Deploy(CodeWith(screens: flow => flow.Patched("fraud-check") && !flow.Patched("no-check")));
        Assert.Equal("pay", await Run.GetResultAsync());
        Assert.Equal(["approve", "screen", "screen", "pay"], Effects);
        WorkflowReplay.Verify(await Run.GetHistoryAsync(), new Scripted(Code));

        Script CodeWith(Func<WorkflowContext, bool> screens) => async (flow, _) =>
        {
            await Note(flow, "approve");
            if (screens(flow)) await Note(flow, "screen");
            await flow.Delay(Day);
            return await Note(flow, "pay");
        };
    }

    /// <summary>The new branch would charge with another idempotency key.</summary>
    [Fact]
    public async Task A_restart_without_a_mismatch_stays_in_the_old_branch_of_a_patch()
    {
        await ResultOfAsync((flow, _) => Note(flow, "charge"));
        Deploy((flow, _) => Note(flow, flow.Patched("new-provider") ? "charge elsewhere" : "charge"));

        await Run.RestartAsync("charge");

        Assert.Equal("charge", await Run.GetResultAsync());
    }

    [Fact]
    public async Task A_restart_begins_at_the_last_operation_that_has_the_name()
    {
        await ResultOfAsync(async (flow, _) => await Note(flow, "ship") + await Note(flow, "bill") + await Note(flow, "ship"));

        await Run.RestartAsync("ship");

        await Run.GetResultAsync();
        Assert.Equal(["ship", "bill", "ship", "ship"], Effects);
    }

    [Fact]
    public async Task A_restart_forgets_a_cancellation_and_the_retention()
    {
        await StartAsync(async (flow, _) =>
        {
            await Task.WhenAll(flow.Delay(30 * Day), flow.Delay(Day));
            return "done";
        });
        await AssertRefusedAsync("is running", () => Run.RestartAsync(2));
        await Run.CancelAsync();
        await AssertStopsAsync(WorkflowStatus.Canceled);

        await Run.RestartAsync(2);

        Assert.Equal("done", await Run.GetResultAsync());
    }

    [Fact]
    public async Task A_history_is_read_again_if_a_restart_comes_between_its_pages()
    {
        await ResultOfAsync(async (flow, _) => string.Concat(await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => Note(flow, "a")))));

        var history = await new InterruptedCaller(Test, () => Run.RestartAsync(1)).Workflow<Scripted>("a").GetHistoryAsync();

        Assert.All(history.Entries.Skip(1).Take(400), entry => Assert.True(entry.IsDiscarded));
    }

    public sealed record Renamed(string Approver);

    sealed class InterruptedCaller(IGrainCaller grains, Func<Task> beforeSecondCall) : IGrainCaller
    {
        int _calls;

        public async Task<TReply> CallAsync<TMessage, TReply>(
            GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default)
        {
            if (++_calls == 2) await beforeSecondCall();
            return await grains.CallAsync(method, kind, identity, message, ct);
        }
    }
}
