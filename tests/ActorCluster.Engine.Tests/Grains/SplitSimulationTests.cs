using System.Globalization;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Histories;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Splits, merges and moves partitions while nodes are killed, paused and isolated, and clients and grains continue their work.</summary>
public sealed class SplitSimulationTests
{
    static readonly int Seeds = Sweep.Seeds(usual: 4, large: 500, quick: 1);

    static readonly GrainSimulationOptions Options = new() { Partitions = 2, Splits = 4, Merges = 3, Moves = 6, RecordsCrashes = true };

    /// <summary>Sends consecutive numbers, starting at 1, to a listener.</summary>
    sealed class TellerGrain : ReplicatedGrain<Int64Value>
    {
        public TellerGrain() => On<Int64Value>(many =>
        {
            for (var i = 0; i < many.Value; i++) Send("listener", Identity, new Int64Value { Value = ++State.Value });
        });
    }

    /// <summary>Stores the last number and the count of numbers that arrived out of sequence.</summary>
    sealed class ListenerGrain : ReplicatedGrain<Duration>
    {
        public ListenerGrain() => On<Int64Value>(number =>
        {
            if (number.Value != State.Seconds + 1) State.Nanos++;
            State.Seconds = number.Value;
        });
    }

    [Fact]
    public void Calls_stay_linearizable_and_take_effect_once()
    {
        var coverage = GrainSimulation.Check(new GrainKinds(), async cluster =>
        {
            await Task.WhenAll(Enumerable.Range(0, 4).Select(async client =>
            {
                for (var i = 0; i < 25; i++)
                {
                    await Add(cluster, client, $"counter {cluster.Random.Next(4)}");
                    await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(200)), cluster.Time);
                }
            }));
        }, Seeds, Options);
        Assert.True(coverage.Counts["partition split"] >= 2 * Seeds);
        Assert.True(coverage.Counts["split divided its replies"] >= Seeds);
        Assert.True(coverage.Counts["split cleaned up"] >= Seeds);
        Assert.True(coverage.Counts["partitions merged"] >= Seeds);
        Assert.True(coverage.Counts["replica moved"] >= 3 * Seeds);
        Assert.True(coverage.Counts["replica forgotten"] >= Seeds);
    }

    [Fact]
    public void Messages_of_one_grain_to_another_arrive_once_and_in_their_order() =>
        GrainSimulation.Check(new GrainKinds().Add<TellerGrain>("teller").Add<ListenerGrain>("listener"), async cluster =>
        {
            var told = new long[6];
            await Task.WhenAll(Enumerable.Range(0, told.Length).Select(async teller =>
            {
                for (var i = 0; i < 8; i++)
                {
                    try
                    {
                        await cluster.Client(teller).CallAsync<Empty>("teller", $"{teller}", new Int64Value { Value = 3 });
                    }
                    catch (GrainCallException)
                    {
                        // The state shows whether the call took effect.
                    }

                    await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(300)), cluster.Time);
                }
            }));
            await cluster.HealAsync();
            for (var teller = 0; teller < told.Length; teller++)
            {
                var heard = cluster.State<Duration>("listener", $"{teller}");
                Assert.Equal((cluster.State<Int64Value>("teller", $"{teller}").Value, 0), (heard.Seconds, heard.Nanos));
            }
        }, Seeds, Options);

    static async Task Add(GrainCluster cluster, int client, string identity)
    {
        var call = cluster.History.Invoke(client, identity, OperationKind.Add, "1");
        try
        {
            var sum = await cluster.Client(client).CallAsync<CounterValue>("counter", identity, new CounterAdd { Amount = 1 });
            call.Ok(sum.Value.ToString(CultureInfo.InvariantCulture));
        }
        catch (GrainCallException e) when (e.Failure.Outcome == OutcomeKind.NotExecuted)
        {
            call.NotExecuted();
        }
        catch (GrainCallException)
        {
            call.Unknown();
        }
    }
}
