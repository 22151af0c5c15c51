using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Time.Testing;

namespace ActorCluster.Grains.Tests;

/// <summary>A planned transfer of leadership does not make an asynchronous handler run twice.</summary>
public sealed class PlannedTransferTests
{
    readonly Rendezvous _meeting = new();

    [Theory]
    [InlineData(0)]
    [InlineData(HandoverGate.AllPartitions)]
    public async Task A_transfer_waits_for_a_handler_that_has_called_another_grain(long partitions)
    {
        await using var cluster = await StartAsync();
        var node = cluster.Nodes[0];
        var call = CallAsync(node, "relay", new Empty());
        await Task.WhenAny(call, _meeting.Reached("called"));

        var committed = -1L;
        var transfer = node.Runtime.State.Handovers.RunAsync(
            partitions, new StoppedClock(), async () => committed = await CallAsync(node, "relay", new CounterGet()));
        Assert.Equal(1, await CallAsync(node, "counter", new CounterGet()));
        Assert.Equal(0, await CallAsync(node, "relay", new CounterGet()));
        _meeting.Open("return");
        await transfer.WaitAsync(TestCluster.Soon());

        Assert.Equal((1, 1), (committed, await call));
    }

    [Fact]
    public async Task Only_new_asynchronous_writers_are_deferred_and_only_until_the_transfer_has_ended()
    {
        await using var cluster = await StartAsync();
        var node = cluster.Nodes[0];
        _meeting.Open("return");
        await CallAsync(node, "relay", new Empty());
        var transfer = node.Runtime.State.Handovers.RunAsync(0, new StoppedClock(), () => _meeting.Reached("declined"));

        var deferred = CallAsync(node, "relay", new Empty());
        for (var round = 0; round < 10; round++) Assert.Equal(2 + round, await CallAsync(node, "counter", new CounterAdd { Amount = 1 }));
        Assert.False(deferred.IsCompleted);

        _meeting.Open("declined");
        await transfer;
        Assert.Equal(2, await deferred);
    }

    [Fact]
    public async Task Many_transfers_start_in_waves_and_the_waiting_partitions_keep_serving()
    {
        const int Wave = HandoverGate.WaveSize;
        var (gate, time) = (new HandoverGate(), new FakeTimeProvider());
        var partitions = Enumerable.Range(0, (2 * Wave) + 1).Select(id => new PartitionView((uint)id, 0, default, 1, [], [], 0, [], 0)).ToList();
        var transfers = partitions.ConvertAll(_ => new TaskCompletionSource());
        int Deferring() => partitions.Count(partition => gate.Defers(partition.Id, [], time));

        var all = gate.RunInWavesAsync(partitions, time, partition => transfers[(int)partition.Id].Task);
        Assert.Equal(Wave, Deferring());

        // A wave that does not end delays the next one only briefly.
        time.Advance(HandoverGate.LongestWave);
        await UntilAsync(() => Deferring() == 2 * Wave);

        foreach (var transfer in transfers.Skip(Wave).Take(Wave)) transfer.SetResult();
        await UntilAsync(() => gate.Defers(2 * Wave, [], time));
        Assert.Equal((Wave + 1, false), (Deferring(), all.IsCompleted));
        foreach (var transfer in transfers) transfer.TrySetResult();
        await all;
    }

    Task<TestCluster> StartAsync() => TestCluster.StartAsync(
        nodes: 1, partitions: 1, kinds: () => new GrainKinds().Add<CounterGrain>("counter").Add("relay", () => new RelayGrain(_meeting)));

    static async Task<long> CallAsync(TestNode node, string kind, IMessage message) =>
        (await node.Runtime.Grains.CallAsync<CounterValue>(kind, "x", message, TestCluster.Soon())).Value;

    /// <summary>Stands an hour ahead, so that the gate's limits are never reached.</summary>
    sealed class StoppedClock : TimeProvider
    {
        readonly long _now = System.GetTimestamp() + (3600 * System.TimestampFrequency);

        public override long GetTimestamp() => _now;
    }

    sealed class RelayGrain : ReplicatedGrain<CounterState>
    {
        public RelayGrain(Rendezvous meeting)
        {
            On<Empty>(async _ =>
            {
                await Grains.CallAsync<CounterValue>("counter", Identity, new CounterAdd { Amount = 1 });
                meeting.Open("called");
                await meeting.Reached("return");
                return new CounterValue { Value = ++State.Value };
            });
            OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
        }
    }
}
