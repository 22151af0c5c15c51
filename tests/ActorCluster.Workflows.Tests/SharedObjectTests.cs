namespace ActorCluster.Workflows.Tests;

public sealed class SharedObjectTests : WorkflowTest
{
    /// <summary>A test has one thread, so the workflow's code runs this part of a step at the moment at which another thread could.</summary>
    Action? _threadOfStep;

    [Fact]
    public async Task A_step_must_not_change_an_object_even_if_its_result_replaces_it()
    {
        await StartAsync(async (flow, _) =>
        {
            var order = new Order();
            order = await flow.Step("save", _ => SaveAsync(order));
            return $"{order.Number}";
        });

        await AssertStopsAsync(WorkflowStatus.Paused, "has changed 'order'");
    }

    [Fact]
    public async Task A_call_that_changes_an_object_pauses_without_an_effect()
    {
        await StartAsync(async (flow, _) =>
        {
            var order = new Order();
            await flow.Call("book", async grains => order.Number = await grains.Ledger("a").Add("line"));
            return $"{order.Number}";
        });

        await AssertStopsAsync(WorkflowStatus.Paused, "The call 'book' has changed 'order'");
        Assert.Empty(await Test.Ledger("a").Lines());
    }

    [Fact]
    public async Task A_retry_does_not_see_the_changes_of_a_failed_attempt()
    {
        Options.ReplaysAfterEveryOperation = false;
        var result = await ResultOfAsync(async (flow, _) =>
        {
            var order = new Order();
            await flow.Step("save", async step =>
            {
                Effects.Add($"{order.Number}");
                if (step.Attempt > 1) return;
                await SaveAsync(order);
                throw new TimeoutException();
            }, new() { RetryDelay = TimeSpan.Zero });
            return $"{order.Number}";
        });

        Assert.Equal(["0", "0", "0"], [.. Effects, result]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_step_can_declare_that_its_changes_are_not_needed(bool replays)
    {
        Options.ReplaysAfterEveryOperation = replays;

        var result = await ResultOfAsync(async (flow, _) =>
        {
            var order = new Order();
            var number = await flow.Step("save", async _ => (await SaveAsync(order)).Number, new() { DiscardsChanges = true });
            var seen = await flow.Step("ship", _ => NoteAsync($"{order.Number}"));
            await flow.Delay(Day);
            return $"{number} {seen}";
        });

        Assert.Equal("4711 0", result);
    }

    [Fact]
    public async Task A_change_that_workflow_code_makes_while_a_step_runs_is_not_the_step_s()
    {
        Options.ReplaysAfterEveryOperation = false;
        var result = await ResultOfAsync(async (flow, _) =>
        {
            var order = new Order();
            var slow = flow.Step("read", _ => SleepAsync(60 + order.Number));
            await flow.Delay(TimeSpan.FromSeconds(10));
            order.IsPaid = true;
            await slow;
            await flow.Delay(Day);
            return $"{order.IsPaid}";
        });

        Assert.Equal("True", result);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_change_that_a_step_makes_while_workflow_code_runs_pauses(bool codeChangesIt)
    {
        Options.ReplaysAfterEveryOperation = false;
        await StartAsync(async (flow, _) =>
        {
            var order = new Order();
            var saved = flow.Step("save", _ =>
            {
                _threadOfStep = () => order.Number = 4711;
                return SleepAsync(60);
            });
            await flow.Delay(TimeSpan.FromSeconds(10));
            order.IsPaid = codeChangesIt;
            Interlocked.Exchange(ref _threadOfStep, null)?.Invoke();
            await saved;
            await flow.Delay(Day);
            return $"{order.Number}";
        });

        await AssertStopsAsync(WorkflowStatus.Paused, "has changed 'order'");
    }

    [Fact]
    public async Task The_code_does_not_see_what_a_step_changes_after_its_timeout()
    {
        Options.ReplaysAfterEveryOperation = false;

        var result = await ResultOfAsync(async (flow, _) =>
        {
            var order = new Order();
            var options = new StepOptions { MaxAttempts = 1, Timeout = TimeSpan.FromSeconds(5) };
            await Task.WhenAny(flow.Step("save", _ => SaveLateAsync(order), options));
            await flow.Step("wait", _ => SleepAsync(60));
            return $"{order.Number}";
        });

        Assert.Equal("0", result);
    }

    [Fact]
    public async Task Calls_that_run_again_after_a_conflict_are_not_blamed_for_the_changes_of_the_code()
    {
        Options.ReplaysAfterEveryOperation = false;

        var result = await ResultOfAsync(async (flow, _) =>
        {
            var order = new Order();
            await Task.WhenAll(Enumerable.Range(0, 40).Select(async number =>
            {
                await flow.Call("book", async grains =>
                {
                    Effects.Add("run");
                    await grains.Ledger($"{number % 3}").Add($"{order.IsPaid}");
                    await grains.Ledger($"{(number + 1) % 3}").Add("second");
                });
                order.Number++;
            }));
            await flow.Delay(Day);
            return $"{order.Number}";
        });

        Assert.Equal("40", result);
        Assert.InRange(Effects.Count, 41, int.MaxValue);
    }

    async Task SaveLateAsync(Order order)
    {
        await SleepAsync(30);
        await SaveAsync(order);
    }

    static Task<Order> SaveAsync(Order order)
    {
        order.Number = 4711;
        return Task.FromResult(order);
    }

    public sealed class Order
    {
        public int Number { get; set; }

        public bool IsPaid { get; set; }
    }
}
