using ActorCluster.Grains.Actors;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

/// <summary>Code that a handler started and did not await.</summary>
public sealed class OutlivingTaskTests : IDisposable
{
    sealed class CarelessGrain : ReplicatedGrain<CounterState>
    {
        public CarelessGrain(OutlivingTaskTests test)
        {
            On<CounterAdd>(add => new CounterValue { Value = State.Value += add.Amount });
            On<StringValue>(what =>
            {
                State.Value++;
                test._task = what.Value switch
                {
                    "continuation" => ChangeLaterAsync(),
                    "task" => Task.Run(() => ChangeAfter(test._meeting.Reached("continue"))),
                    "continue with" => test._meeting.Reached("continue").ContinueWith(ChangeAfter, TaskScheduler.Default),
                    "send on thread pool" => Task.Run(SendLaterAsync),
                    "thread pool" => Task.Run(ChangeLaterAsync),
                    "no context" => WithoutContext(ChangeLaterAsync),
                    "timer callback" => ChangeInTimerAsync(),
                    "send later" => SendLaterAsync(),
                    "call later" => CallLaterAsync(),
                    _ => Grains.CallAsync<Empty>(Kind, "other", new BoolValue()),
                };
            });
            On<Int32Value>(after =>
            {
                State.Value++;
                DeleteState();
                State.Value += after.Value;
            });
            On<BoolValue>(async _ =>
            {
                await test._meeting.Reached("continue");
                await Grains.CallAsync<CounterValue>(Kind, "x", new CounterAdd { Amount = 10 });
            });

            async Task ChangeLaterAsync()
            {
                await test._meeting.Reached("continue");
                State.Value++;
            }

            void ChangeAfter(Task signal)
            {
                signal.Wait();
                State.Value++;
            }

            async Task ChangeInTimerAsync()
            {
                await test._meeting.Reached("continue");

                // DisposeAsync would wait forever for a callback that has thrown.
                using var timer = new Timer(_ => Tick(), null, 0, Timeout.Infinite);
                await test._meeting.Reached("ticked");

                void Tick()
                {
                    try
                    {
                        State.Value++;
                    }
                    finally
                    {
                        test._meeting.Open("ticked");
                    }
                }
            }

            async Task SendLaterAsync()
            {
                await test._meeting.Reached("continue");
                Send(Kind, Identity, new CounterAdd { Amount = 1 });
            }

            async Task CallLaterAsync()
            {
                await test._meeting.Reached("continue");
                var call = Grains.CallAsync<CounterValue>(Kind, Identity, new CounterAdd { Amount = 10 });
                test._meeting.Open("called");
                await call;
            }
        }

        protected override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken ct)
        {
#pragma warning disable ACTOR054 // The test checks that this change is discarded.
            if (Kind == "changes-at-end") State.Value++;
#pragma warning restore ACTOR054
            return Task.CompletedTask;
        }

        static Task WithoutContext(Func<Task> work)
        {
            using (ExecutionContext.SuppressFlow()) return Task.Run(work);
        }
    }

    readonly Rendezvous _meeting = new();
    readonly LogEntries _log = new();
    Task _task = null!;

    public void Dispose() => _log.Dispose();

    Task<TestCluster> StartAsync(string kind, Hold? hold = null) =>
        TestCluster.StartAsync(1, 1, 1, () => new GrainKinds().Add(kind, () => new CarelessGrain(this)), wrap: hold is null ? null : hold.Wrap);

    static Task StartTaskAsync(TestCluster cluster, string kind, string what) =>
        cluster.Nodes[0].Runtime.Grains.CallAsync<Empty>(kind, "x", new StringValue { Value = what }, TestCluster.Soon());

    static async Task<long> ValueAsync(TestCluster cluster, string kind) =>
        (await cluster.Nodes[0].Runtime.Grains.CallAsync<CounterValue>(kind, "x", new CounterAdd(), TestCluster.Soon())).Value;

    [Theory]
    [InlineData("continuation")]
    [InlineData("task")]
    [InlineData("continue with")]
    [InlineData("thread pool")]
    public async Task Using_State_after_the_turn_throws_and_is_logged(string where)
    {
        var kind = where.Replace(' ', '-');
        await using var cluster = await StartAsync(kind);
        await StartTaskAsync(cluster, kind, where);
        _meeting.Open("continue");
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => _task);
        Assert.Contains($"{kind}/x", error.Message, StringComparison.Ordinal);
        await _log.FirstWithAsync($"{kind}/x", "State", where is "continuation" or "thread pool" ? "ChangeLaterAsync" : "ChangeAfter");
        Assert.Equal(1, await ValueAsync(cluster, kind));
    }

    /// <summary>Such code is indistinguishable from a service that raises an event, which an exception could stop.</summary>
    [Fact]
    public async Task Changing_State_without_the_context_of_a_grain_is_logged_and_never_committed()
    {
        var (kind, where) = ("no-context", "no context");
        await using var cluster = await StartAsync(kind);
        await StartTaskAsync(cluster, kind, where);
        _meeting.Open("continue");
        await _task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _log.FirstWithAsync($"{kind}/x", "State", "ChangeLaterAsync");
        Assert.Equal(1, await ValueAsync(cluster, kind));
    }

    [Fact]
    public async Task Using_State_in_a_timer_callback_is_logged_and_does_not_terminate_the_process()
    {
        await using var cluster = await StartAsync("timer-callback");
        await StartTaskAsync(cluster, "timer-callback", "timer callback");
        _meeting.Open("continue");
        await _task;
        await _log.FirstWithAsync("timer-callback/x", "State");
        Assert.Equal(1, await ValueAsync(cluster, "timer-callback"));
    }

    [Theory]
    [InlineData("send later")]
    [InlineData("send on thread pool")]
    public async Task Sending_after_the_turn_throws_and_is_logged(string where)
    {
        var kind = where.Replace(' ', '-');
        await using var cluster = await StartAsync(kind);
        await StartTaskAsync(cluster, kind, where);
        _meeting.Open("continue");
        await Assert.ThrowsAsync<InvalidOperationException>(() => _task);
        await _log.FirstWithAsync($"{kind}/x", "SendLaterAsync");
    }

    [Fact]
    public async Task A_change_after_DeleteState_fails_its_call()
    {
        await using var cluster = await StartAsync("deletes");
        var grains = cluster.Nodes[0].Runtime.Grains;
        await grains.CallAsync<Empty>("deletes", "before", new Int32Value { Value = 0 }, TestCluster.Soon());
        await Assert.ThrowsAsync<GrainCallException>(
            () => grains.CallAsync<Empty>("deletes", "after", new Int32Value { Value = 7 }, TestCluster.Soon()));
        Assert.Contains("deletes/after", Assert.Single(_log.With("deletes/", "DeleteState")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_call_made_while_the_turn_still_commits_is_an_ordinary_call()
    {
        var hold = new Hold();
        await using var cluster = await StartAsync("careless", hold);
        var turn = StartTaskAsync(cluster, "careless", "call later");
        await hold.Taken;
        _meeting.Open("continue");
        await _meeting.Reached("called");
        hold.Release();
        await turn;
        await _task.WaitAsync(TestCluster.Soon());
        Assert.Equal(11, await ValueAsync(cluster, "careless"));
    }

    [Fact]
    public async Task A_call_that_was_not_awaited_can_call_back_after_the_turn()
    {
        await using var cluster = await StartAsync("careless");
        await StartTaskAsync(cluster, "careless", "fire and forget");
        _meeting.Open("continue");
        await _task.WaitAsync(TestCluster.Soon());
        Assert.Equal(11, await ValueAsync(cluster, "careless"));
    }

    [Fact]
    public async Task A_change_in_OnDeactivateAsync_is_logged_as_its_failure()
    {
        await using var cluster = await StartAsync("changes-at-end");
        await ValueAsync(cluster, "changes-at-end");
        await cluster.Nodes[0].Runtime.StopAsync();
        await _log.FirstWithAsync("changes-at-end/x", "OnDeactivateAsync", "cannot store");
    }
}
