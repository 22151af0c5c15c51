using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

/// <summary>Tests reentrant methods on real nodes and threads.</summary>
public class ReentrantClusterTests
{
    readonly Rendezvous _meeting = new();

    [Fact]
    public async Task Concurrent_calls_lose_no_change_and_a_call_on_a_lost_leader_never_runs_again()
    {
        await using var cluster = await StartAsync();
        var errors = await Task.WhenAll(Enumerable.Range(0, 200).Select(i =>
            Record.ExceptionAsync(() => CallAsync(cluster.Nodes[i % 3], new CounterAdd { Amount = 1 }))));
        // An unexpected election interrupts calls between their two changes.
        Assert.All(errors.OfType<Exception>(), error => Assert.Equal(ErrorCode.Interrupted, ((GrainCallException)error).Error));
        var total = await CallAsync(cluster.Nodes[0], new CounterGet());
        Assert.InRange(total, 400 - errors.OfType<Exception>().Count(), 400);

        await cluster.LedAsync();
        var leader = cluster.LeaderOf("x");
        var survivor = cluster.Nodes.First(node => node != leader);
        var suspended = CallAsync(survivor, new Empty());
        await Task.WhenAny(suspended, _meeting.Reached("committed"));
        await cluster.KillAsync(leader);
        var failed = await Assert.ThrowsAsync<GrainCallException>(() => suspended);
        Assert.Equal((ErrorCode.Interrupted, OutcomeKind.Unknown), (failed.Error, failed.Outcome));
        Assert.Equal(total + 1, await CallAsync(survivor, new CounterGet()));
    }

    Task<TestCluster> StartAsync() =>
        TestCluster.StartAsync(partitions: 1, kinds: () => new GrainKinds().Add("twice", () => new TwiceGrain(_meeting)));

    static async Task<long> CallAsync(TestNode node, IMessage message) =>
        (await node.Runtime.Grains.CallAsync<CounterValue>("twice", "x", message, TestCluster.Soon())).Value;

    [Reentrant]
    sealed class TwiceGrain : ReplicatedGrain<CounterState>
    {
        public TwiceGrain(Rendezvous meeting)
        {
            On<CounterAdd>(async add =>
            {
                var held = State;
                held.Value += add.Amount;
                await Task.Delay(1);
                return new CounterValue { Value = held.Value += add.Amount };
            });
            On<Empty>(async (_, ct) =>
            {
                State.Value++;
                await Grains.CallAsync<CounterValue>(Kind, "other", new CounterGet(), ct);
                meeting.Open("committed");
                await Task.Delay(Timeout.Infinite, ct);
            });
            OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
        }
    }
}
