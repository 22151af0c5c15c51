using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Node.Tests;

public sealed class ReentrantStopTests
{
    [Fact]
    public async Task G7_A_node_that_stops_lets_a_short_reentrant_call_finish()
    {
        var committed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var ended = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cluster = await InProcessCluster.StartAsync(1, kinds => kinds.Add("twice", () => new TwiceGrain(committed, ended)));
        using var patience = new CancellationTokenSource(WaitTimeout);
        Task call = cluster.Nodes[0].Grains.CallAsync<Empty>("twice", "x", new Empty(), patience.Token);
        await committed.Task.WaitAsync(WaitTimeout);

        // The node waits for its ShutdownTimeout, which is a minute in this cluster.
        var stopping = cluster.Nodes[0].StopAsync();
        Assert.True(await ended.Task.WaitAsync(WaitTimeout), "The node did not wait for the call.");
        await stopping;
        await patience.CancelAsync();
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Reentrant]
    sealed class TwiceGrain : ReplicatedGrain<CounterState>
    {
        public TwiceGrain(TaskCompletionSource committed, TaskCompletionSource<bool> ended) => On<Empty>(async (_, ct) =>
        {
            State.Value++;
            await Task.Delay(1, ct);
            committed.TrySetResult();
            var error = await Record.ExceptionAsync(async () =>
            {
                await Task.Delay(2_000, ct);
                State.Value++;
            });
            ended.TrySetResult(error is null);
        });
    }
}
