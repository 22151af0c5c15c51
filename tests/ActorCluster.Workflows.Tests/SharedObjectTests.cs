namespace ActorCluster.Workflows.Tests;

public sealed class SharedObjectTests : WorkflowTest
{
    /// <summary>A test has one thread, so the workflow's code runs this part of a step at the moment at which another thread could.</summary>
    Action? _threadOfStep;

    [Fact]
    public async Task A_late_approval_ships_the_order_with_the_number_that_a_step_has_set()
    {
        await StartAsync(async (flow, _) =>
        {
            var order = new Order();
            await flow.Step("save", _ => SaveAsync(order));
            await flow.WaitForSignal<Approved>();
            return await flow.Step("ship", _ => NoteAsync($"{order.Number}"));
        });
        Advance(60);

        await Run.SignalAsync(new Approved("ann"));

        Assert.Equal("4711", await Run.GetResultAsync());
    }

    [Theory]
    [InlineData("queue")]
    [InlineData("linked")]
    public async Task A_step_that_only_reorders_a_collection_is_found(string kind)
    {
        await StartAsync(async (flow, _) =>
        {
            var (queue, linked) = (new Queue<int>([1, 2]), new LinkedList<int>([1, 2]));
            await flow.Step("rotate", _ =>
            {
                if (kind == "queue") queue.Enqueue(queue.Dequeue());
                if (kind == "linked") (linked.First!.Value, linked.Last!.Value) = (2, 1);
                return Task.CompletedTask;
            });
            return $"{queue.Peek()} {linked.First?.Value}";
        });

        await AssertStopsAsync(WorkflowStatus.Paused, $"has changed '{kind}'");
    }

    [Fact]
    public async Task A_step_can_change_an_object_that_its_result_replaces()
    {
        var result = await ResultOfAsync(async (flow, _) =>
        {
            var order = new Order();
            order = await flow.Step("save", _ => SaveAsync(order));
            await flow.Delay(Day);
            return await flow.Step("ship", _ => NoteAsync($"{order.Number}"));
        });

        Assert.Equal("4711", result);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_step_can_also_capture_the_owner_of_an_object_that_its_result_replaces(bool replays)
    {
        Options.ReplaysAfterEveryOperation = replays;

        var result = await ResultOfAsync(async (flow, _) =>
        {
            List<Order> orders = [new()];
            var order = orders[0];
            order = await flow.Step("save", _ => orders.Count > 0 ? SaveAsync(order) : throw new ArgumentException("There is no order."));
            return await flow.Step("ship", _ => NoteAsync($"{order.Number} of {orders.Count}"));
        });

        Assert.Equal("4711 of 1", result);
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
    public async Task Without_a_replay_the_code_sees_what_a_step_has_changed()
    {
        Options.ReplaysAfterEveryOperation = false;

        var result = await ResultOfAsync(async (flow, _) =>
        {
            var order = new Order();
            await flow.Step("save", _ => SaveAsync(order));
            return $"{order.Number}";
        });

        Assert.Equal("4711", result);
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
    public async Task A_change_that_a_step_makes_while_workflow_code_runs_is_kept(bool codeChangesIt)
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

        Assert.Equal("4711", await Run.GetResultAsync());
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
