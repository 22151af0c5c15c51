namespace ActorCluster.Workflows.Tests;

public sealed class SignalTests : WorkflowTest
{
    [Fact]
    public async Task Signals_are_kept_in_order_before_the_start_and_across_ContinueAsNew()
    {
        foreach (var signal in (Verdict[])[new Approved("a"), new Approved("b"), new Denied(), new Approved("c")]) await Run.SignalAsync(signal);

        var result = await ResultOfAsync(async (flow, seen) =>
            await flow.WaitForSignal<Verdict>() is Approved approved ? await flow.ContinueAsNew(Scripted.Types, seen + approved.By) : seen);

        Assert.Equal("ab", result);
        Assert.Equal((1, 4), await Run.GetInfoAsync() is var info ? (info.BufferedSignals, info.HistoryLength) : default);
        await AssertRefusedAsync("has ended as Completed", () => Run.SignalAsync(new Denied()));
    }

    [Fact]
    public async Task Waits_that_timed_out_were_canceled_or_lost_a_race_leave_the_signal_to_the_next_one()
    {
        await StartAsync(async (flow, _) =>
        {
            Assert.Null(await flow.WaitForSignal<Approved>(Day));
            using var race = new CancellationTokenSource();
            await Task.WhenAny(flow.WaitForSignal<Approved>(race.Token), flow.Delay(Day));
            race.Cancel();
            await flow.Delay(2 * Day);
            var first = await flow.WaitForSignal<Approved>();
            await Task.WhenAny(flow.WaitForSignal<Approved>(), flow.Delay(Day));
            return first.By + (await flow.WaitForSignal<Approved>()).By;
        });
        foreach (var name in (string[])["ann", "bob"])
        {
            Test.Advance(3 * Day);
            await Run.SignalAsync(new Approved(name));
        }

        Assert.Equal("annbob", await Run.GetResultAsync());
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_wait_that_has_lost_a_race_does_not_swallow_a_signal_that_arrives_during_a_step(int racers)
    {
        await StartAsync(async (flow, _) =>
        {
            for (var month = 0; month < 3; month++)
            {
                var stop = flow.WaitForSignal<Denied>();
                if (await Task.WhenAny([stop, .. Enumerable.Range(1, racers - 1).Select(days => flow.Delay(days * Day))]) == stop) return "stopped";
                await flow.Step("bill", async _ =>
                {
                    await NoteAsync("billed");
                    await SleepAsync(60);
                });
            }

            return "never stopped";
        });
        Test.Advance(Day + TimeSpan.FromSeconds(30));

        await Run.SignalAsync(new Denied());

        Assert.Equal(("stopped", 1), (await Run.GetResultAsync(), Effects.Count));
    }

    [Fact]
    public async Task A_wait_that_has_lost_a_race_gets_its_signal_when_the_code_awaits_it_again()
    {
        await StartAsync(async (flow, _) =>
        {
            var approval = flow.WaitForSignal<Approved>();
            await await Task.WhenAny(approval, flow.Delay(Day));
            await flow.Delay(Day);
            return (await approval).By;
        });
        Test.Advance(1.5 * Day);

        await Run.SignalAsync(new Approved("ann"));

        Assert.Equal("ann", await Run.GetResultAsync());
    }

    [Fact]
    public async Task A_wait_that_the_code_only_polls_gets_its_signal()
    {
        await StartAsync(async (flow, _) =>
        {
            var stop = flow.WaitForSignal<Denied>();
            while (!stop.IsCompleted) await flow.Delay(Day);
            return "stopped";
        });

        await Run.SignalAsync(new Denied());

        Assert.Equal("stopped", await Run.GetResultAsync());
    }

    [Fact]
    public async Task A_signal_after_the_retention_is_rejected_instead_of_reaching_the_next_instance()
    {
        await ResultOfAsync(async (flow, _) => await flow.WaitForSignal<Denied>(Day) is null ? "finished" : "stopped");
        Test.Advance(8 * Day);

        await AssertRefusedAsync("its retention has expired", () => Run.SignalAsync(new Denied()));

        Assert.Empty(await Test.ListWorkflows("main").ToListAsync());
        await Run.StartAsync("");
        Assert.Equal("finished", await Run.GetResultAsync());
        Test.Advance(38 * Day);
        Assert.Equal(0, await Test.ListGrains("workflow-main").CountAsync());
    }

    [Fact]
    public async Task A_signal_whose_instance_never_starts_expires()
    {
        await Run.SignalAsync(new Denied());
        Test.Advance(29 * Day);
        Assert.Equal(1, (await Run.GetInfoAsync()).BufferedSignals);

        Test.Advance(2 * Day);

        Assert.Equal(0, await Test.ListGrains("workflow-main").CountAsync());
    }

    [Theory]
    [InlineData(-1)] // As a timeout, this is Timeout.InfiniteTimeSpan.
    [InlineData(60_000)]
    public async Task Delays_and_waits_end_at_a_given_time(int milliseconds)
    {
        var result = await ResultOfAsync(async (flow, _) =>
        {
            var start = flow.Now;
            await flow.Delay(flow.Now.AddMilliseconds(milliseconds));
            Assert.Null(await flow.WaitForSignal<Approved>(flow.Now.AddMilliseconds(milliseconds)));
            return $"{(int)(flow.Now - start).TotalMinutes}";
        });

        Assert.Equal(milliseconds < 0 ? "0" : "2", result);
    }

    [Theory]
    [InlineData(20, "ann")]
    [InlineData(40, "late")]
    public async Task The_time_of_a_signal_decides_even_if_the_instance_runs_much_later(int seconds, string expected)
    {
        Options.MaxRunners = 1;
        await StartAsync(async (flow, input) =>
        {
            if (input == "blocker") await flow.Step("block", _ => SleepAsync(100));
            return (await flow.WaitForSignal<Approved>(TimeSpan.FromSeconds(30)))?.By ?? "late";
        });
        await Test.Workflow<Scripted>("b").StartAsync("blocker");
        Advance(seconds);
        await Run.SignalAsync(new Approved("ann"));

        Assert.Equal(1, (await Run.GetInfoAsync()).BufferedSignals);
        Assert.Equal(expected, await Run.GetResultAsync());
    }

    [Fact]
    public async Task A_grain_starts_and_signals_a_workflow_only_if_its_turn_commits()
    {
        Code = async (flow, input) => $"{input} by a {(await flow.WaitForSignal<Approved>()).By}";
        await Assert.ThrowsAnyAsync<Protocol.RequestFailedException>(() => Test.Ledger("a").Launch(throws: true));
        await AssertStopsAsync(WorkflowStatus.NotStarted);

        await Test.Ledger("a").Launch(throws: false);

        Assert.Equal("sent by a grain", await Run.GetResultAsync());
    }

    [Fact]
    public async Task A_workflow_starts_and_signals_another_one_in_a_call()
    {
        ChildCode = async (flow, _) => (await flow.WaitForSignal<Approved>()).By;
        await ResultOfAsync((flow, _) => flow.Call("detach", async grains =>
        {
            await grains.Workflow<ScriptedChild>("b").StartAsync("");
            await grains.Workflow("child", "b").SignalAsync(new Approved(flow.Id));
            return "";
        }));

        Assert.Equal("a", await Test.Workflow<ScriptedChild>("b").GetResultAsync());
    }

    [Fact]
    public async Task A_test_that_forgets_a_signal_fails_instead_of_hanging()
    {
        await StartAsync(async (flow, _) => (await flow.WaitForSignal<Approved>()).By);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => Run.GetResultAsync());

        Assert.Contains("has polled workflow-main/a", error.Message, StringComparison.Ordinal);
    }
}
