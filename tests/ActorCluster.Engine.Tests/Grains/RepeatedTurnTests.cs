using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Tests what may happen twice when a response is lost (docs/guides/running-again.md).</summary>
public class RepeatedTurnTests
{
    /// <summary>Increments a counter in another grain and optionally stores the result.</summary>
    sealed class RelayGrain : ReplicatedGrain<Int32Value>
    {
        public RelayGrain() => On<BoolValue>(async keeps =>
        {
            var count = await Grains.CallAsync<Int32Value>("counter", "c", new Empty());
            if (keeps.Value) State.Value = count.Value;
            return count;
        });
    }

    [Theory]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 1)]
    [InlineData(false, false, 1)]
    [InlineData(false, true, 2)]
    public void A_turn_calls_others_again_only_if_it_has_committed_nothing_and_its_reply_has_expired(bool keeps, bool isLate, int calls)
    {
        var count = 0;
        using var test = GrainTest.Of<RelayGrain>(kind: "relay").Fake<Empty>("counter", _ => new Int32Value { Value = ++count });
        test.Call<Int32Value>(new BoolValue { Value = keeps });
        if (isLate) test.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal((calls, calls), (test.Repeat<Int32Value>().Value, count));
    }
}
