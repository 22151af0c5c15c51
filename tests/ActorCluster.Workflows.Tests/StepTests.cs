namespace ActorCluster.Workflows.Tests;

public sealed class StepTests : WorkflowTest
{
    [Fact]
    public async Task An_interrupted_instance_continues_immediately_if_a_caller_awaits_it()
    {
        await StartAsync((flow, _) => flow.Step("convert", async step =>
        {
            await NoteAsync("began");
            if (Effects.Count == 1) await SleepAsync(60, step.CancellationToken);
            return "done";
        }));
        var began = Test.Time.GetUtcNow();
        Test.Restart();

        Assert.Equal(("done", 2), (await Run.GetResultAsync(), Effects.Count));
        Assert.InRange((Test.Time.GetUtcNow() - began).TotalSeconds, 0, 1);
    }

    [Fact]
    public async Task A_step_is_retried_with_one_key_and_growing_delays_even_on_another_node()
    {
        var attempts = new List<(StepContext Step, double Hours)>();
        var start = Test.Time.GetUtcNow();
        var options = new StepOptions { RetryDelay = TimeSpan.FromHours(1), MaxRetryDelay = TimeSpan.FromHours(3) };
        await StartAsync(async (flow, _) => await flow.Step("charge", ChargeAsync, options) + await flow.Step("charge", KeyAsync));
        Test.Restart();

        var secondKey = await Run.GetResultAsync();

        Assert.Equal([(1, 0), (2, 1), (3, 3), (4, 6)], attempts.Select(attempt => (attempt.Step.Attempt, attempt.Hours)));
        Assert.NotEqual(secondKey, Assert.Single(attempts.Select(attempt => attempt.Step.IdempotencyKey).Distinct()));
        Assert.Equal(3, (await EntriesAsync(WorkflowEntryType.AttemptFailed)).Count(entry => entry.Error?.Message == "The bank is down."));

        Task<string> ChargeAsync(StepContext step)
        {
            attempts.Add((step, Math.Round((Test.Time.GetUtcNow() - start).TotalHours, 2)));
            return step.Attempt == 4 ? Task.FromResult("") : throw new IOException("The bank is down.");
        }

        static Task<string> KeyAsync(StepContext step) => Task.FromResult(step.IdempotencyKey);
    }

    [Theory]
    [InlineData(true, 10)]
    [InlineData(false, 1)]
    public async Task A_failure_is_caught_by_its_type_and_compensated(bool isRetried, int attempts)
    {
        await StartAsync(async (flow, _) =>
        {
            try
            {
                return await flow.Step<string>("ship", _ => throw new FileNotFoundException("Broken \ud83d"), new() { RetryWhen = _ => isRetried });
            }
            catch (WorkflowOperationException e) when (e.Error.Is<IOException>() && !e.Error.Is<TimeoutException>())
            {
                await Note(flow, "refund");
                throw;
            }
        });

        var failed = await AssertStopsAsync(WorkflowStatus.Failed, "The step 'ship' failed: Broken");
        Assert.True(failed.Error?.Is<FileNotFoundException>());
        Assert.Equal(attempts, Assert.Single(await EntriesAsync(WorkflowEntryType.OperationFailed)).Attempt);
        Assert.Equal(["refund"], Effects);
    }

    [Fact]
    public async Task An_attempt_that_ignores_its_token_still_times_out()
    {
        var tokens = new List<CancellationToken>();
        var options = new StepOptions { Timeout = TimeSpan.FromSeconds(30), MaxAttempts = 2 };
        await StartAsync((flow, _) => flow.Step("hang", HangAsync, options));

        Assert.True((await AssertStopsAsync(WorkflowStatus.Failed, "within 00:00:30")).Error?.Is<TimeoutException>());
        Assert.Equal([true, true], tokens.Select(token => token.IsCancellationRequested));

        Task<string> HangAsync(StepContext step)
        {
            tokens.Add(step.CancellationToken);
            return new TaskCompletionSource<string>().Task;
        }
    }

    [Fact]
    public async Task A_step_runs_for_hours_and_is_visible_meanwhile()
    {
        await StartAsync((flow, _) => flow.Step("render", async step =>
        {
            await NoteAsync("began");
            await SleepAsync(2 * 3_600, step.CancellationToken);
            return "done";
        }));
        Advance(2);
        Assert.Equal("render", Assert.Single(await EntriesAsync(WorkflowEntryType.Scheduled)).Name);
        Advance(2 * 3_600);

        Assert.Equal("done", await Run.GetResultAsync());
        Assert.Equal(["began"], Effects);
    }

    [Theory]
    [InlineData(WorkflowStatus.Completed)]
    [InlineData(WorkflowStatus.Canceled)]
    [InlineData(WorkflowStatus.Terminated)]
    public async Task A_long_step_ends_without_waiting_for_the_next_heartbeat(WorkflowStatus status)
    {
        await StartAsync((flow, _) => flow.Step("render", async step =>
        {
            await SleepAsync(status == WorkflowStatus.Completed ? 12 : 100, step.CancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            return await NoteAsync("ended");
        }));
        Advance(12);

        if (status == WorkflowStatus.Canceled) await Run.CancelAsync();
        if (status == WorkflowStatus.Terminated) await Run.TerminateAsync();
        Test.Advance(TimeSpan.FromMilliseconds(100));

        Assert.Equal(["ended"], Effects);
        Assert.Equal(status, (await Run.GetInfoAsync()).Status);
    }

    [Fact]
    public async Task A_month_passes_without_an_activation_and_without_running_finally()
    {
        await StartAsync(async (flow, _) =>
        {
            var start = flow.Now;
            try
            {
                await flow.Delay(30 * Day);
                return $"{(flow.Now - start).TotalDays:F3}";
            }
            finally
            {
                Effects.Add("finally");
            }
        });
        Test.Advance(29 * Day);
        Assert.Equal(0, await Test.ListGrains("workflow-main").Active().CountAsync());
        Assert.Empty(Effects);

        Assert.Equal("30.000", await Run.GetResultAsync());
    }

    [Fact]
    public async Task A_race_has_the_same_winner_in_a_replay_and_its_loser_does_not_block_the_end()
    {
        var result = await ResultOfAsync(async (flow, _) =>
        {
            var first = await Task.WhenAny(Racer(flow, 20), Racer(flow, 10));
            await flow.Delay(Day);
            return await first + await await Task.WhenAny(Racer(flow, 99), Racer(flow, 5));
        });
        Advance(200);

        Assert.Equal("105", result);
        Assert.Equal(["10", "20", "5"], Effects);

        Task<string> Racer(WorkflowContext flow, int seconds) => flow.Step("race", async step =>
        {
            await SleepAsync(seconds, step.CancellationToken);
            return await NoteAsync($"{seconds}");
        });
    }

    [Fact]
    public async Task A_step_that_the_code_does_not_await_before_it_returns_pauses()
    {
        await StartAsync((flow, input) =>
        {
            _ = Note(flow, "mail");
            return Task.FromResult(input);
        });

        await AssertStopsAsync(WorkflowStatus.Paused, "ends without awaiting the step 'mail'");
    }

    [Fact]
    public async Task A_step_that_has_not_started_when_the_code_throws_is_shown_in_the_history()
    {
        await StartAsync((flow, input) => Task.FromException<string>(new FormatException($"{Note(flow, "mail").IsCompleted}")));

        await AssertStopsAsync(WorkflowStatus.Failed);
        var trace = Assert.Single((await Run.GetHistoryAsync()).Entries, entry => entry.Name == "mail");
        Assert.Contains("has not started", trace.Error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Semaphores_yields_and_GUIDs_replay()
    {
        var result = await ResultOfAsync(async (flow, _) =>
        {
            using var semaphore = new SemaphoreSlim(2);
            var ids = await Task.WhenAll(Enumerable.Range(0, 5).Select(async _ =>
            {
                await new ValueTask(semaphore.WaitAsync()); // The wrapper keeps runtime async on this thread.
                var id = flow.NewGuid().ToString();
                await Note(flow, id);
                await flow.Delay(Day);
                await Task.Yield();
                semaphore.Release();
                return id;
            }));
            return string.Join(' ', ids);
        });

        Assert.Equal(Effects.Distinct().Order(), result.Split(' ').Order());
    }

    [Fact]
    public async Task The_grain_calls_of_a_call_are_atomic_and_a_failure_is_not_retried()
    {
        await StartAsync(async (flow, _) =>
        {
            await Task.WhenAll(Enumerable.Range(0, 20).Select(i => flow.Call("add", grains => grains.Ledger("hot").Add($"{i}"))));
            return $"{await flow.Call("both", async grains => await grains.Ledger("hot").Add("lost") + await grains.Ledger("other").Add(""))}";
        });

        Assert.True((await AssertStopsAsync(WorkflowStatus.Failed, "call 'both'")).Error?.Is<ArgumentException>());
        Assert.Equal(Enumerable.Range(0, 20).Select(i => $"{i}").Order(), (await Test.Ledger("hot").Lines()).Order());
        Assert.Empty(await EntriesAsync(WorkflowEntryType.AttemptFailed));
    }

    [Fact]
    public async Task A_call_waits_for_the_deployment_of_its_grain()
    {
        await StartAsync(async (flow, _) => $"{await flow.Call("add", grains => grains.GetGrain<ILedger>("a", kind: "later").Add("x"))}");
        Advance(600);
        Test.Add<LedgerGrain>("later");

        Assert.Equal("1", await Run.GetResultAsync());
    }

    [Fact]
    public async Task A_call_of_a_child_has_the_request_context_of_the_start_and_names_its_caller()
    {
        ChildCode = (flow, _) => flow.Call("read", grains => grains.Ledger("a").Caller());
        RequestContext.Set("tenant", "acme");
        await StartAsync(async (flow, _) =>
        {
            await flow.Delay(Day);
            return await flow.Child<ScriptedChild>().RunAsync("");
        });
        RequestContext.Clear();

        Assert.Equal("workflow-child acme", await Run.GetResultAsync());
    }
}
