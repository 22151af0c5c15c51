using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Node.Tests;

public sealed class ReentrantStopTests
{
    /// <summary>The node waits for a quarter of its ShutdownTimeout, which is a minute in this cluster.</summary>
    static readonly TimeSpan RestOfCall = TimeSpan.FromSeconds(5);

    readonly JumpingTime _time = new();
    readonly TaskCompletionSource _committed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource _stopBegan = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource<Exception?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task G7_A_node_that_stops_lets_a_short_reentrant_call_finish()
    {
        await using var cluster = await new ClusterBuilder().Kinds(kinds => kinds.Add("twice", () => new TwiceGrain(this))).Clock(_time).StartAsync();
        var node = cluster.Nodes[0];
        using var patience = new CancellationTokenSource(WaitTimeout);
        Task call = node.Grains.CallAsync<Empty>("twice", "x", new Empty(), patience.Token);
        await _committed.Task.WaitAsync(WaitTimeout);

        var stopping = node.StopAsync();
        await UntilAsync(() => node.IsStopping);
        _stopBegan.SetResult();

        // Small steps let a timer that would interrupt the call fire before the call's own.
        await UntilAsync(() =>
        {
            _time.Jump(TimeSpan.FromMilliseconds(200));
            return _ended.Task.IsCompleted;
        });
        Assert.Null(await _ended.Task);
        await stopping;
        await patience.CancelAsync();
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Reentrant]
    sealed class TwiceGrain : ReplicatedGrain<CounterState>
    {
        public TwiceGrain(ReentrantStopTests test) => On<Empty>(async (_, ct) =>
        {
            State.Value++;
            await Task.Delay(1, ct);
            test._committed.TrySetResult();
            test._ended.TrySetResult(await Record.ExceptionAsync(async () =>
            {
                await test._stopBegan.Task.WaitAsync(ct);
                await Task.Delay(RestOfCall, test._time, ct);
                State.Value++;
            }));
        });
    }
}
