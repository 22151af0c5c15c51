using ActorCluster.Simulation.Grains;

namespace ActorCluster.Workflows.Tests;

public sealed class CancellationTests : WorkflowTest
{
    [Fact]
    public async Task An_instance_that_is_canceled_while_it_waits_for_a_runner_runs_no_step()
    {
        Options.MaxRunners = 1;
        await StartAsync(async (flow, input) =>
        {
            await Note(flow, input);
            await flow.Step("block", _ => SleepAsync(3));
            return input;
        }, "first");
        var queued = Test.Workflow<Scripted>("b");
        await queued.StartAsync("queued");

        await queued.CancelAsync();
        Advance(60);

        Assert.Equal(["first"], Effects);
    }

    [Fact]
    public async Task Cancellation_reaches_steps_and_children_and_compensation_follows_them()
    {
        ChildCode = (flow, _) => CompensateAsync(flow, flow.Delay(Day), "child undone");
        await StartAsync((flow, _) =>
            CompensateAsync(flow, Task.WhenAll(flow.Step("work", StopSlowlyAsync), flow.Child<ScriptedChild>().RunAsync("")), "parent undone"));

        await Run.CancelAsync();
        await Run.CancelAsync();

        await AssertStopsAsync(WorkflowStatus.Canceled);
        Assert.Equal(["child undone", "step stopped", "parent undone"], Effects);
        WorkflowReplay.Verify(await Run.GetHistoryAsync(), new Scripted(Code));

        async Task StopSlowlyAsync(StepContext step)
        {
            while (!step.CancellationToken.IsCancellationRequested) await SleepAsync(30);
            Effects.Add("step stopped");
        }
    }

    [Fact]
    public async Task A_cancellation_waits_for_a_protected_operation_and_survives_ContinueAsNew()
    {
        await StartAsync(async (flow, input) =>
        {
            if (input == "second") return await Note(flow, "too late");
            await flow.Delay(Day, CancellationToken.None);
            await flow.Step("protected", _ => NoteAsync("protected"), cancellation: CancellationToken.None);
            return await flow.ContinueAsNew(Scripted.Types, "second");
        });

        await Run.CancelAsync();

        await AssertStopsAsync(WorkflowStatus.Canceled);
        Assert.Equal(["protected"], Effects);
    }

    [Theory]
    [InlineData(WorkflowStatus.Canceled)]
    [InlineData(WorkflowStatus.Terminated)]
    public async Task A_call_that_is_stopped_halfway_has_no_effect(WorkflowStatus status)
    {
        await StartAsync((flow, _) => CompensateAsync(flow, flow.Call("slow", AddSlowlyAsync), "undone"));

        await (status == WorkflowStatus.Canceled ? Run.CancelAsync() : Run.TerminateAsync());
        Advance(10);

        await AssertStopsAsync(status);
        Assert.Empty(await Test.Ledger("a").Lines());
        Assert.Equal(status == WorkflowStatus.Canceled ? ["added", "undone"] : ["added"], Effects);

        async Task AddSlowlyAsync(IGrainCaller grains)
        {
            await grains.Ledger("a").Add("x");
            Effects.Add("added");
            await Task.Delay(TimeSpan.FromMilliseconds(500), Test.Time);
        }
    }

    [Theory]
    [InlineData(WorkflowStatus.Canceled)]
    [InlineData(WorkflowStatus.Terminated)]
    [Trait(Suite.Name, Suite.Full)]
    public async Task The_end_of_a_parent_stops_more_children_than_one_turn_can(WorkflowStatus status)
    {
        const int Children = 1_100;
        ChildCode = async (flow, _) => (await flow.WaitForSignal<Approved>()).By;
        await StartAsync(async (flow, input) =>
        {
            var children = Task.WhenAll(Enumerable.Range(0, Children).Select(_ => flow.Child<ScriptedChild>().RunAsync("")));
            await Task.WhenAny(children, flow.Delay(TimeSpan.FromSeconds(2)));
            return input;
        });
        if (status == WorkflowStatus.Terminated) await Run.TerminateAsync();
        Advance(4);

        Assert.Equal(Children, await CountAsync("child", status));
    }

    [Fact]
    public async Task A_cancellation_that_stays_in_effect_is_not_lost_in_ContinueAsNew()
    {
        using var test = GrainTest.OfKinds((kinds, _) => kinds.AddWorkflows(() => new Mailing(async (flow, input) =>
        {
            await Note(flow, "bill");
            await Task.WhenAny(flow.WaitForSignal<Approved>(), flow.Delay(Day));
            return await flow.ContinueAsNew(Scripted.Types, input);
        })));
        var run = test.Workflow<Mailing>("a");
        await run.StartAsync("");
        test.Advance(TimeSpan.FromMinutes(1));

        await run.CancelAsync();

        test.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal((WorkflowStatus.Canceled, 1), ((await run.GetInfoAsync()).Status, Effects.Count));
    }

    [Fact]
    public async Task A_cancellation_that_stays_in_effect_stops_a_fan_out_but_not_its_compensation()
    {
        using var test = GrainTest.OfKinds((kinds, node) => kinds.AddWorkflows(() => new Mailing((flow, _) => MailAsync(flow, node.Time))));
        var run = test.Workflow<Mailing>("a");
        await run.StartAsync("");
        test.Advance(TimeSpan.FromSeconds(25));

        await run.CancelAsync();

        Assert.Equal(WorkflowStatus.Canceled, (await Assert.ThrowsAsync<WorkflowResultException>(() => run.GetResultAsync())).Info.Status);
        Assert.Equal(["mail", "mail", "mail", "mail", "undo"], Effects);

        async Task<string> MailAsync(WorkflowContext flow, TimeProvider time)
        {
            using var semaphore = new SemaphoreSlim(2);
            try
            {
                return string.Concat(await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => SendAsync())));
            }
            finally
            {
                await flow.Step("undo", _ => NoteAsync("undo"), cancellation: CancellationToken.None);
            }

            async Task<string> SendAsync()
            {
                await new ValueTask(semaphore.WaitAsync()); // The wrapper keeps runtime async on this thread.
                try
                {
                    return await flow.Step("mail", async step =>
                    {
                        await Task.Delay(TimeSpan.FromSeconds(10), time, step.CancellationToken);
                        return await NoteAsync("mail");
                    });
                }
                finally
                {
                    semaphore.Release();
                }
            }
        }
    }

    [Fact]
    public async Task A_loop_that_catches_everything_stops_charging_and_its_result_names_what_was_skipped()
    {
        await StartAsync(async (flow, _) =>
        {
            for (var month = 0; month < 5; month++) await BillAsync(flow);
            return "billed";
        });
        Advance(60);

        await Run.CancelAsync();

        await AssertStopsAsync(WorkflowStatus.Canceled, "The cancellation has skipped the step 'charge' (4 times).");
        Assert.Equal(["charge"], Effects);
        WorkflowReplay.Verify(await Run.GetHistoryAsync(), new Scripted(Code));
    }

    [Fact]
    public async Task An_endless_loop_that_catches_everything_pauses_instead_of_keeping_its_thread()
    {
        Options.MaxBlockingTime = TimeSpan.FromMinutes(1);
        await StartAsync(async (flow, _) =>
        {
            while (true) await BillAsync(flow);
        });
        Advance(60);

        await Run.CancelAsync();

        await AssertStopsAsync(WorkflowStatus.Paused, "keeps beginning the step 'charge' after its cancellation");
        Assert.Equal(["charge"], Effects);
    }

    [Fact]
    public async Task A_compensation_without_a_token_is_named_in_the_result()
    {
        await StartAsync(async (flow, _) =>
        {
            await Task.WhenAny(flow.Delay(Day));
            await Task.WhenAll(Note(flow, "refund"), flow.Call("release", grains => grains.Ledger("a").Add("released")));
            return "undone";
        });

        await Run.CancelAsync();

        await AssertStopsAsync(WorkflowStatus.Canceled, "has skipped the step 'refund', the call 'release'.");
    }

    [Fact]
    public async Task An_operation_with_the_token_of_its_instance_is_named_in_the_result()
    {
        await StartAsync(async (flow, _) =>
        {
            await Task.WhenAny(flow.Delay(Day));
            var mail = flow.Step("mail", _ => NoteAsync("mail"), cancellation: flow.CancellationToken);
            return mail.IsCanceled ? "partial" : await mail;
        });

        await Run.CancelAsync();

        await AssertStopsAsync(WorkflowStatus.Canceled, "The cancellation has skipped the step 'mail'.");
    }

    [Theory]
    [InlineData("delay")]
    [InlineData("signal")]
    [InlineData("condition")]
    [InlineData("step")]
    [InlineData("child")]
    [InlineData("compensated")]
    public async Task Code_that_swallows_its_cancellation_and_returns_ends_as_canceled(string kind)
    {
        ChildCode = async (flow, _) => (await flow.WaitForSignal<Approved>()).By;
        await StartAsync(async (flow, _) =>
        {
            try
            {
                await BeginAsync(flow, kind);
            }
            catch (OperationCanceledException)
            {
                if (kind == "compensated") await flow.Step("undo", _ => NoteAsync("undo"), cancellation: CancellationToken.None);
            }

            return "done";
        });
        Advance(1);

        await Run.CancelAsync();

        await AssertStopsAsync(WorkflowStatus.Canceled);
        Assert.Equal(kind == "compensated" ? ["undo"] : [], Effects);
        WorkflowReplay.Verify(await Run.GetHistoryAsync(), new Scripted(Code));
    }

    [Fact]
    public async Task Canceled_code_that_returns_without_awaiting_its_compensation_pauses()
    {
        await StartAsync(async (flow, input) =>
        {
            await Task.WhenAny(flow.Delay(Day));
            var undo = flow.Step("undo", _ => NoteAsync("undo"), cancellation: CancellationToken.None);
            return undo.IsCompleted ? await undo : input;
        });

        await Run.CancelAsync();

        await AssertStopsAsync(WorkflowStatus.Paused, "without awaiting the step 'undo'");
    }

    [Fact]
    public async Task A_history_in_which_an_earlier_release_has_completed_such_code_replays()
    {
        await StartAsync(async (flow, _) =>
        {
            await Task.WhenAny(flow.Delay(Day));
            return "done";
        });
        await Run.CancelAsync();
        await AssertStopsAsync(WorkflowStatus.Canceled);

        var json = (await Run.GetHistoryAsync()).ToJson().Replace("\"CANCELED\"", "\"COMPLETED\"", StringComparison.Ordinal);

        Assert.Contains("\"COMPLETED\"", json, StringComparison.Ordinal);
        WorkflowReplay.Verify(WorkflowHistory.Parse(json), new Scripted(Code));
    }

    [Theory]
    [InlineData("signal", false)]
    [InlineData("signal", true)]
    [InlineData("condition", true)]
    [InlineData("step", false)]
    public async Task A_race_that_the_cancellation_ends_has_neither_an_effect_nor_a_result(string kind, bool acts)
    {
        await StartAsync(async (flow, _) =>
        {
            var wait = BeginAsync(flow, kind);
            await Task.WhenAny(wait, flow.Delay(Day));
            var verdict = wait.IsCompleted ? "approved" : "timed out";
            return acts ? await Note(flow, verdict) : verdict;
        });
        Advance(1);

        await Run.CancelAsync();

        await AssertStopsAsync(WorkflowStatus.Canceled);
        Assert.Empty(Effects);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_update_whose_race_the_cancellation_ends_fails(bool beginsAfterCancellation)
    {
        ChildCode = async (flow, input) =>
        {
            await flow.Delay(TimeSpan.FromSeconds(5));
            await flow.Call("cancel", grains => grains.Workflow<Scripted>("a").CancelAsync());
            return input;
        };
        await StartAsync((flow, _) =>
        {
            flow.OnUpdate<Decide, string>(async _ =>
            {
                var wait = flow.WaitForSignal<Approved>();
                await Task.WhenAny(wait, flow.Delay(Day));
                return wait.IsCompleted ? "approved" : "timed out";
            });
            return CompensateAsync(flow, flow.Delay(Day), "undone");
        });
        await Test.Workflow<ScriptedChild>("operator").StartAsync("");
        Advance(beginsAfterCancellation ? 6 : 1);

        var error = await Assert.ThrowsAsync<WorkflowUpdateException>(() => Run.UpdateAsync(new Decide()));

        Assert.Contains("canceled", error.Message, StringComparison.Ordinal);
        await AssertStopsAsync(WorkflowStatus.Canceled);
    }

    [Fact]
    public async Task An_update_that_the_cancellation_does_not_affect_returns_its_result()
    {
        await StartAsync((flow, _) =>
        {
            flow.OnUpdate<Decide, string>(_ => flow.Step("note", _ => NoteAsync("noted"), cancellation: CancellationToken.None));
            return CompensateAsync(flow, flow.Delay(Day), "undone");
        });
        await Run.CancelAsync();
        Advance(1);

        Assert.Equal("noted", await Run.UpdateAsync(new Decide()));
    }

    [Fact]
    public async Task A_parent_catches_the_failure_of_its_child()
    {
        ChildCode = (_, input) => throw new FormatException(input);
        await StartAsync((flow, _) => flow.Child<ScriptedChild>().RunAsync("Bad address."));

        Assert.True((await AssertStopsAsync(WorkflowStatus.Failed, "The child 'child' failed: Bad address.")).Error?.Is<FormatException>());
    }

    Task BeginAsync(WorkflowContext flow, string kind) => kind switch
    {
        "signal" => flow.WaitForSignal<Approved>(),
        "condition" => flow.WaitUntil(() => false),
        "step" => flow.Step("slow", step => SleepAsync(100, step.CancellationToken)),
        "child" => flow.Child<ScriptedChild>().RunAsync(""),
        _ => flow.Delay(Day),
    };

    async Task BillAsync(WorkflowContext flow)
    {
        try
        {
            await Note(flow, "charge");
            await flow.Delay(30 * Day);
        }
        catch (Exception e)
        {
            flow.SetStatus(e.GetType().Name);
        }
    }

    async Task<string> CompensateAsync(WorkflowContext flow, Task work, string compensation)
    {
        try
        {
            await work;
            return "";
        }
        catch (OperationCanceledException) when (flow.CancellationToken.IsCancellationRequested)
        {
            await flow.Delay(TimeSpan.FromSeconds(3), CancellationToken.None);
            await flow.Step(compensation, _ => NoteAsync(compensation), cancellation: CancellationToken.None);
            throw;
        }
    }

    sealed record Decide : IWorkflowUpdate<string>;

    [Workflow("mailing")]
    sealed class Mailing(Script script) : Scripted(script);
}
