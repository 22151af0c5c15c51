using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Execution;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

/// <summary>Application code that blocks its thread cannot wedge its grain, or any other.</summary>
public sealed class StuckTurnTests : IDisposable
{
    sealed class BlockingGrain : ReplicatedGrain<CounterState>
    {
        public BlockingGrain(StuckTurnTests test)
        {
            On<CounterAdd>(add => new CounterValue { Value = State.Value += add.Amount });
            On<BoolValue>(_ => Deadlock());
            On<Int32Value>(async _ =>
            {
                await Task.Yield();
                Deadlock();
            });
            On<Int64Value>(_ =>
            {
                State.Value += 100;
                test._meeting.Open("blocked");
                test._unblock.Wait(TestCluster.Patience);
            });
            On<Empty>(async _ =>
            {
                var background = DeadlockLaterAsync();
                await Task.FromResult(background);
            });

            void Deadlock()
            {
                test._meeting.Open("blocked");
                _ = HelperAsync().Result;
                test._meeting.Open("thread released");
            }

            async Task DeadlockLaterAsync()
            {
                await test._meeting.Reached("turn is over");
                Deadlock();
            }
        }

        static async Task<int> HelperAsync()
        {
            await Task.Yield();
            return 1;
        }
    }

    sealed class HangingWorker : ReplicatedGrain<Empty>
    {
        public HangingWorker() => On<BoolValue>(hang => hang.Value ? new TaskCompletionSource().Task : Task.CompletedTask);
    }

    static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(20);
    static readonly GrainOptions Impatient = new() { HandlerGrace = TimeSpan.FromMilliseconds(100) };

    readonly JumpingTime _time = new();
    readonly Rendezvous _meeting = new();
    readonly ManualResetEventSlim _unblock = new();
    readonly LogEntries _log = new();

    public void Dispose()
    {
        _unblock.Set();
        _log.Dispose();
    }

    Task<TestCluster> StartAsync(string kind) =>
        TestCluster.StartAsync(1, 1, 1, () => new GrainKinds().Add(kind, () => new BlockingGrain(this)), grains: Impatient, time: _time);

    /// <summary>Calls a handler that blocks, and stops waiting once it has. The call expires only in <see cref="PassDeadline"/>.</summary>
    async Task<GrainReply> BlockAsync(TestCluster cluster, string kind, IMessage message)
    {
        using var caller = new CancellationTokenSource();
        var call = cluster.Nodes[0].CallUntilAsync(CallTimeout, kind, "x", message, caller.Token);
        await _meeting.Reached("blocked");
        await caller.CancelAsync();
        return await call;
    }

    void PassDeadline() => _time.Jump(CallTimeout);

    static Task<GrainReply> CallBrieflyAsync(TestCluster cluster, string kind, IMessage message) =>
        cluster.Nodes[0].CallWithinAsync(TimeSpan.FromMilliseconds(500), kind, "x", message);

    static async Task<long> AddAsync(TestCluster cluster, string kind) =>
        (await cluster.Nodes[0].Runtime.Grains.CallAsync<CounterValue>(kind, "x", new CounterAdd { Amount = 1 }, TestCluster.Soon())).Value;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_that_deadlocks_on_its_own_helper_is_logged_and_its_activation_is_replaced(bool afterAwait)
    {
        var kind = afterAwait ? "deadlocks-later" : "deadlocks";
        IMessage message = afterAwait ? new Int32Value() : new BoolValue();
        await using var cluster = await StartAsync(kind);
        Assert.Equal(1, await AddAsync(cluster, kind));

        Assert.Equal(OutcomeKind.Unknown, (await BlockAsync(cluster, kind, message)).Failure.Outcome);
        var next = AddAsync(cluster, kind);
        PassDeadline();
        Assert.Equal(2, await next);
        await _log.FirstWithAsync($"{kind}/x", message.Descriptor.FullName, "stuck");
        await _meeting.Reached("thread released");
    }

    [Fact]
    public async Task A_stuck_handler_shows_as_a_held_thread_and_commits_nothing_when_it_returns()
    {
        await using var cluster = await StartAsync("blocks");
        Assert.Equal(1, await AddAsync(cluster, "blocks"));
        await BlockAsync(cluster, "blocks", new Int64Value());
        PassDeadline();
        await _log.FirstWithAsync("blocks/x", "stuck");
        var deadline = TestCluster.Soon();
        while (HeldThreads.Condition(TimeSpan.FromMilliseconds(200)).Look(false) is null) await Task.Delay(20, deadline);
        Assert.Null(HeldThreads.Condition(TimeSpan.FromDays(1)).Look(false));
        _unblock.Set();
        Assert.Equal(2, await AddAsync(cluster, "blocks"));
    }

    [Fact]
    public async Task A_task_that_deadlocks_after_its_turn_does_not_wedge_the_grain()
    {
        await using var cluster = await StartAsync("background");
        await cluster.Nodes[0].Runtime.Grains.CallAsync<Empty>("background", "x", new Empty(), TestCluster.Soon());
        _meeting.Open("turn is over");
        await _meeting.Reached("blocked");

        Assert.NotNull((await CallBrieflyAsync(cluster, "background", new CounterAdd { Amount = 100 })).Failure);
        Assert.Equal(1, await AddAsync(cluster, "background"));
        await _log.FirstWithAsync("background/x", "stuck");
    }

    [Fact]
    public async Task A_constructor_that_blocks_does_not_keep_other_grains_from_activating()
    {
        var isRegistered = false;
        await using var cluster = await TestCluster.StartAsync(1, 1, 1, () => new GrainKinds().Add("slow", Make));
        isRegistered = true;
        var slow = AddAsync(cluster, "slow");
        await _meeting.Reached("constructing");
        Assert.Equal(1, await AddAsync(cluster, "counter"));
        Assert.False(slow.IsCompleted);
        _unblock.Set();
        Assert.Equal(1, await slow);

        ReplicatedGrain Make()
        {
            if (!isRegistered) return new BlockingGrain(this);
            _meeting.Open("constructing");
            _unblock.Wait(TestCluster.Patience * 2);
            return new BlockingGrain(this);
        }
    }

    [Fact]
    public async Task A_stateless_worker_that_hangs_is_logged_and_replaced()
    {
        await using var cluster = await TestCluster.StartAsync(
            1, 1, 1, () => new GrainKinds().Add<HangingWorker>("hangs", new GrainKindOptions { Workers = 1 }), grains: Impatient);
        var grains = cluster.Nodes[0].Runtime.Grains;
        await grains.CallAsync<Empty>("hangs", "x", new BoolValue(), TestCluster.Soon());
        Assert.NotNull((await CallBrieflyAsync(cluster, "hangs", new BoolValue { Value = true })).Failure);
        await grains.CallAsync<Empty>("hangs", "x", new BoolValue(), TestCluster.Soon());
        await _log.FirstWithAsync("hangs/x", "stuck");
    }
}
