using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

/// <summary>Canceling drops a call that has not started, and signals one that has.</summary>
public sealed class CancellationTests
{
    sealed class PatientGrain : ReplicatedGrain<CounterState>
    {
        public PatientGrain(Rendezvous meeting)
        {
            On<CounterAdd>(add => new CounterValue { Value = State.Value += add.Amount });
            OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
            On<StringValue>(async (name, ct) =>
            {
                meeting.Open($"{name.Value} started");
                await using var signal = ct.Register(() => meeting.Open($"{name.Value} signaled"));
                await meeting.Reached($"{name.Value} may end");
            });
            On<BoolValue>(async (_, ct) => await Grains.CallAsync<Empty>(Kind, "inner", new StringValue { Value = "inner" }, ct));
            On<Empty>(async (_, ct) =>
            {
                meeting.Open("started");
                await Task.Delay(Timeout.Infinite, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw new IOException("The download was interrupted.");
            });
            On<Int32Value>(async (_, ct) =>
            {
                meeting.Open("started");
                await Task.Delay(Timeout.Infinite, ct)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                await Grains.CallAsync<CounterValue>("counter", "compensated", new CounterAdd { Amount = 1 }, CancellationToken.None);
                meeting.Open("compensated");
            });
        }
    }

    readonly Rendezvous _meeting = new();

    // Attempts and requests may take 30 s here, so only the cancellation itself can end a call.
    Task<TestCluster> StartAsync(int workers = 0) => TestCluster.StartAsync(
        1, 1, 1, () => new GrainKinds().Add("patient", () => new PatientGrain(_meeting), new GrainKindOptions { Workers = workers }),
        grains: new GrainOptions { RequestTimeout = TestCluster.Patience * 2 });

    static async Task CancelAsync(CancellationTokenSource source, Task call)
    {
        await source.CancelAsync();
        var error = await Assert.ThrowsAsync<GrainCallException>(() => call);
        Assert.Equal((OutcomeKind.Unknown, ErrorCode.DeadlineExceeded), (error.Outcome, error.Error));
    }

    [Fact]
    public async Task A_call_that_waits_for_its_turn_is_dropped()
    {
        await using var cluster = await StartAsync();
        var grains = cluster.Nodes[0].Runtime.Grains;
        var first = grains.CallAsync<Empty>("patient", "x", new StringValue { Value = "first" }, TestCluster.Soon());
        await _meeting.Reached("first started");

        using var source = new CancellationTokenSource();
        var waiting = grains.CallAsync<CounterValue>("patient", "x", new CounterAdd { Amount = 100 }, source.Token);
        await CancelAsync(source, waiting);
        await grains.CallAsync<CounterValue>("patient", "x", new CounterGet(), TestCluster.Soon()); // It follows the cancellation into the mailbox.
        _meeting.Open("first may end");
        await first;
        Assert.Equal(1, (await grains.CallAsync<CounterValue>("patient", "x", new CounterAdd { Amount = 1 }, TestCluster.Soon())).Value);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_running_handler_is_signaled_and_so_is_a_call_to_which_it_passed_its_token(int workers)
    {
        await using var cluster = await StartAsync(workers);
        using var source = new CancellationTokenSource();
        var call = cluster.Nodes[0].Runtime.Grains.CallAsync<Empty>("patient", "outer", new BoolValue(), source.Token);
        await _meeting.Reached("inner started");
        await CancelAsync(source, call);
        await _meeting.Reached("inner signaled");
        _meeting.Open("inner may end");
    }

    [Fact]
    public async Task A_worker_that_fails_before_its_caller_notices_the_cancellation_does_not_change_the_error()
    {
        await using var cluster = await StartAsync(workers: 1);
        var grains = cluster.Nodes[0].Runtime.Grains;
        var first = grains.CallAsync<Empty>("patient", "x", new StringValue { Value = "first" }, TestCluster.Soon());
        await _meeting.Reached("first started");
        using var source = new CancellationTokenSource();
        var call = grains.CallAsync<Empty>("patient", "x", new Empty(), source.Token);

        // Callbacks run in reverse order, so this one follows the handler's and delays the caller's.
        await using var delay = source.Token.Register(() => SpinWait.SpinUntil(() => call.IsCompleted, TestCluster.Patience));
        _meeting.Open("first may end");
        await first;
        await _meeting.Reached("started");
        await CancelAsync(source, call);
    }

    [Fact]
    public async Task A_canceled_handler_can_still_call_other_grains()
    {
        await using var cluster = await StartAsync();
        using var source = new CancellationTokenSource();
        var call = cluster.Nodes[0].Runtime.Grains.CallAsync<Empty>("patient", "x", new Int32Value(), source.Token);
        await _meeting.Reached("started");
        await CancelAsync(source, call);
        await _meeting.Reached("compensated");
    }
}
