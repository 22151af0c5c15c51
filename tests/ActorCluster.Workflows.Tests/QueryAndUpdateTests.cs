namespace ActorCluster.Workflows.Tests;

/// <summary>A cart that callers read and fill while it waits for its checkout.</summary>
public sealed class QueryAndUpdateTests : WorkflowTest
{
    [Fact]
    public async Task A_query_sees_earlier_signals_without_changing_anything_and_also_works_after_the_end()
    {
        await StartAsync(async (flow, _) =>
        {
            var names = new List<string>();
            flow.OnQuery((Lines _) => names.Count < 9 ? names.ToArray() : throw new InvalidOperationException());
            while (await flow.WaitForSignal<Verdict>() is Approved approved)
            {
                names.Add(approved.By);
                flow.SetStatus(names.Count);
            }

            return "";
        });
        await Run.SignalAsync(new Approved("ann"));
        Test.Restart();
        await Run.SignalAsync(new Approved("bob"));

        Assert.Equal(["ann", "bob"], await Run.QueryAsync(new Lines()));
        await AssertRefusedAsync("no handler for the query 'Total' at present; it has Lines", () => Run.QueryAsync(new Total()));
        await Run.SignalAsync(new Denied());
        await Run.GetResultAsync();
        Assert.Equal(["ann", "bob"], await Run.QueryAsync(new Lines()));
        Assert.Equal(2, (await Test.ListWorkflows("main").SingleAsync()).GetCustomStatus<int>());
    }

    [Fact]
    public async Task An_update_is_validated_runs_operations_and_returns_its_result_once()
    {
        await StartAsync(CartAsync);

        var rejected = await Assert.ThrowsAsync<WorkflowUpdateException>(() => Run.UpdateAsync(new Add("")));
        Assert.Equal(1, await Run.UpdateAsync(new Add("book"), id: "first"));
        Test.Restart();
        Assert.Equal(1, await Run.UpdateAsync(new Add("book"), id: "first"));
        await AssertRefusedAsync("another update with that ID", () => Run.UpdateAsync(new Add("pen"), id: "first"));
        var failed = await Assert.ThrowsAsync<WorkflowUpdateException>(() => Run.UpdateAsync(new Add("sold out")));
        Assert.Equal(2, await Run.UpdateAsync(new Add("last")));

        Assert.Equal("book last", await Run.GetResultAsync());
        Assert.Equal(["book", "last"], Effects);
        Assert.True(rejected is { IsRejected: true, Error: { } error } && error.Is<ArgumentException>());
        Assert.True(failed is { IsRejected: false, Error: { } cause } && cause.Is<IOException>());
        Assert.Equal(3, (await EntriesAsync(WorkflowEntryType.Scheduled)).Count(entry => entry.Kind == WorkflowOperationKind.Update));
        await AssertRefusedAsync("has the status Completed", () => Run.UpdateAsync(new Add("late")));
        WorkflowReplay.Verify(await Run.GetHistoryAsync(), new Scripted(Code));
    }

    [Theory]
    [InlineData("returns")]
    [InlineData("continues")]
    [InlineData("throws")]
    public async Task An_update_fails_if_the_run_ends_before_its_handler(string how)
    {
        await StartAsync(async (flow, input) =>
        {
            var isUpdated = input.Length > 0;
            flow.OnUpdate(async (Add _) =>
            {
                isUpdated = true;
                await flow.Delay(Day);
                return 0;
            });
            await flow.WaitUntil(() => isUpdated);
            if (how == "continues" && input.Length == 0) await flow.ContinueAsNew(Scripted.Types, "second");
            return how == "throws" ? throw new FormatException() : "";
        });

        var failed = await Assert.ThrowsAsync<WorkflowUpdateException>(() => Run.UpdateAsync(new Add("book")));

        Assert.Contains("has ended before the update's handler", failed.Message, StringComparison.Ordinal);
        Advance(1);
        Assert.Equal(how == "throws" ? WorkflowStatus.Failed : WorkflowStatus.Completed, (await Run.GetInfoAsync()).Status);
    }

    [Fact]
    public async Task An_update_that_a_restart_discards_fails_instead_of_waiting_forever()
    {
        await StartAsync(async (flow, input) =>
        {
            flow.OnUpdate(async (Add _) =>
            {
                await flow.WaitUntil(() => false);
                return 0;
            });
            await flow.Delay(TimeSpan.FromSeconds(10));
            await SleepAsync(1);
            return input;
        });
        var paused = await Assert.ThrowsAsync<WorkflowUpdateException>(() => Run.UpdateAsync(new Add("book"), id: "first"));

        await Run.RestartAsync(operation: 1);

        var failed = await Assert.ThrowsAsync<WorkflowUpdateException>(() => Run.UpdateAsync(new Add("book"), id: "first"));
        Assert.Equal((false, true), (paused.Error is not null, failed.Error is not null));
    }

    [Fact]
    public async Task An_update_that_a_restart_discards_no_longer_reports_its_success()
    {
        await StartAsync(async (flow, input) =>
        {
            var added = 0;
            flow.OnUpdate((Add _) => Task.FromResult(++added));
            await Note(flow, "open");
            await flow.WaitUntil(() => added > 0);
            return input;
        });
        Advance(1);
        Assert.Equal(1, await Run.UpdateAsync(new Add("book"), id: "first"));
        await Run.GetResultAsync();

        await Run.RestartAsync("open");

        var failed = await Assert.ThrowsAsync<WorkflowUpdateException>(() => Run.UpdateAsync(new Add("book"), id: "first"));
        Assert.Contains("A restart has discarded", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_update_whose_handler_a_retry_continues_reports_its_result()
    {
        await StartAsync(async (flow, input) =>
        {
            var added = 0;
            flow.OnUpdate(async (Add _) =>
            {
                await flow.Delay(TimeSpan.FromSeconds(20));
                return ++added;
            });
            await flow.Delay(TimeSpan.FromSeconds(10));
            await flow.Step("ship", _ => Effects.Count > 0 ? Task.CompletedTask : throw new TimeoutException(), NoRetries);
            await flow.WaitUntil(() => added > 0);
            return $"{added}";
        });
        await Assert.ThrowsAsync<WorkflowUpdateException>(() => Run.UpdateAsync(new Add("book"), id: "first"));
        Effects.Add("repaired");

        await Run.RetryAsync();

        Assert.Equal("1", await Run.GetResultAsync());
        Assert.Equal(1, await Run.UpdateAsync(new Add("book"), id: "first"));
    }

    [Fact]
    public async Task A_validator_sees_the_time_of_its_update_and_leaves_no_change()
    {
        Options.ReplaysAfterEveryOperation = false;
        await StartAsync(async (flow, input) =>
        {
            var (added, deadline) = (0, flow.Now.AddMinutes(1));
            flow.OnUpdate((Add _) => Task.FromResult(++added), validate: add =>
            {
                added += 100;
                ArgumentException.ThrowIfNullOrEmpty(add.Sku);
                ArgumentOutOfRangeException.ThrowIfGreaterThan(flow.Now, deadline);
            });
            await flow.Step("wait", _ => SleepAsync(3_600));
            return input;
        });

        await Assert.ThrowsAsync<WorkflowUpdateException>(() => Run.UpdateAsync(new Add("")));
        Assert.Equal(1, await Run.UpdateAsync(new Add("book")));
        Advance(120);
        await Assert.ThrowsAsync<WorkflowUpdateException>(() => Run.UpdateAsync(new Add("pen")));
    }

    [Fact]
    public async Task An_asynchronous_validator_is_rejected_because_it_could_not_stop_an_update()
    {
        await StartAsync(async (flow, input) =>
        {
#pragma warning disable ACTOR070, MA0147 // The test needs the mistake that these report.
            flow.OnUpdate((Add _) => Task.FromResult(0), validate: async _ => await Task.Yield());
#pragma warning restore ACTOR070, MA0147
            await flow.Delay(Day);
            return input;
        });

        await AssertStopsAsync(WorkflowStatus.Failed, "The validator is asynchronous");
    }

    [Fact]
    public async Task A_condition_times_out_and_a_status_has_a_limit()
    {
        await StartAsync(async (flow, _) =>
        {
            flow.SetStatus(await flow.WaitUntil(() => false, Day) ? "" : new string('x', 5_000));
            return "";
        });

        await AssertStopsAsync(WorkflowStatus.Failed, "The status has 5002 bytes; the limit is 4096");
    }

    [Fact]
    public async Task Parallel_branches_get_the_signals_with_their_own_keys()
    {
        await StartAsync(async (flow, _) =>
        {
            var approvals = await Task.WhenAll(flow.WaitForKeyedSignal<Approved>("a"), flow.WaitForKeyedSignal<Approved>("b"));
            return string.Join(' ', approvals.Select(approval => approval?.By));
        });

        await Run.SignalAsync(new Approved("without a key"));
        await Run.SignalKeyAsync("a", new Approved("ann"));
        await Run.SignalKeyAsync("B", new Approved("another key"));
        await Run.SignalKeyAsync("b", new Approved("bob"));

        Assert.Equal("ann bob", await Run.GetResultAsync());
        Assert.Equal([null, "B"], (await Run.InspectAsync()).Signals.Select(signal => signal.Key));
    }

    async Task<string> CartAsync(WorkflowContext flow, string input)
    {
        var lines = new List<string>();
        flow.OnUpdate(
            async (Add add) =>
            {
                lines.Add(await flow.Step("reserve", _ => add.Sku == "sold out" ? throw new IOException() : NoteAsync(add.Sku), NoRetries));
                return lines.Count;
            },
            validate: add => ArgumentException.ThrowIfNullOrEmpty(add.Sku));
        await flow.WaitUntil(() => lines.Contains("last"));
        return string.Join(' ', lines);
    }

    public sealed record Lines : IWorkflowQuery<string[]>;

    public sealed record Total : IWorkflowQuery<int>;

    public sealed record Add(string Sku) : IWorkflowUpdate<int>;
}
