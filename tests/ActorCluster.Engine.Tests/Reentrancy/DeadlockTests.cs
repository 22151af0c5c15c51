using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Reentrancy;

/// <summary>Tests grains that wait for one another.</summary>
public sealed class DeadlockTests : ScriptTest
{
    [Theory]
    [InlineData("ab", false, "scripted/b -> scripted/a -> scripted/b")]
    [InlineData("abc", false, "scripted/c -> scripted/a -> scripted/b -> scripted/c")]
    [InlineData("cba", true, "scripted/c -> scripted/b -> scripted/a -> scripted/c")]
    public void One_call_of_a_cycle_across_nodes_fails_and_names_the_grains(string ring, bool isPlaced, string cycle) => GrainSimulation.Check(
        time => new GrainKinds().Add(
            ScriptGrain.KindName, () => new ScriptGrain(Scripts, time), new GrainKindOptions { Placement = isPlaced ? GrainPlacement.Local : null }),
        async cluster =>
        {
            for (var i = 0; i < ring.Length; i++) await cluster.Client(i).Scripted($"{ring[i]}").Append("active");
            var errors = await Task.WhenAll(ring.Select((name, i) => Record.ExceptionAsync(
                () => cluster.Client(i).Scripted($"{name}").Exclusive(Scripts.Add(Calls($"{ring[(i + 1) % ring.Length]}"))))));
            var failed = Assert.Single(errors.OfType<RequestFailedException>());
            Assert.Equal(ErrorCode.Deadlock, failed.Cause);
            Assert.Contains(cycle, failed.Message, StringComparison.Ordinal);
        },
        seeds: 2,
        new GrainSimulationOptions { Nodes = 3, Faults = [], IsNetworkReliable = true });

    [Fact]
    public void Reentrant_methods_call_each_other()
    {
        var (a, b) = (Interleaved(Calls("b")), Interleaved(Calls("a"), "b"));
        _ = (a.Result, b.Result);
        Assert.Equal((2, 2), (Append("last").Result, Append("last", "b").Result));
    }

    [Fact]
    public void Transaction_blocks_that_hold_the_grains_of_each_other_give_way()
    {
        var (a, b) = (Interleaved(Holds("b", 10)), Interleaved(Holds("a", 20), "b"));
        _ = (a.Result, b.Result);
        Assert.Equal((2, 2), (Append("last").Result, Append("last", "b").Result));

        Func<ScriptGrain, Task> Holds(string other, int ms) => async grain =>
        {
            await grain.Delay(10);
            await grain.Caller.RunTransactionAsync(async () =>
            {
                await Task.Delay(TimeSpan.FromMilliseconds(ms), Test.Time)
                    .ContinueWith(_ => grain.Other(other).Append("held"), TaskContinuationOptions.ExecuteSynchronously).Unwrap();
                await grain.Delay(50);
            });
        };
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_chain_that_returns_to_its_first_grain_is_not_a_deadlock(bool isReentrant)
    {
        var back = Scripts.Add(grain => grain.Other("a").Interleaved(Scripts.Add(TwoLines("back", 2_000))));
        Func<ScriptGrain, Task> script = grain => grain.Other("b").Exclusive(back);
        Assert.Equal(2, (isReentrant ? Interleaved(script) : Exclusive(script)).Result);
    }

    [Fact]
    public void A_cycle_through_a_reentrant_grain_is_found()
    {
        var a = Exclusive(grain => grain.Other("z").Interleaved(Scripts.Add(Calls("b"))));
        var b = Exclusive(Calls("a"), "b");
        Fails(a, ErrorCode.GrainFailed, OutcomeKind.NotExecuted, "scripted/b -> scripted/a -> scripted/z -> scripted/b");
        Assert.Equal(0, b.Result);
    }

    [Fact]
    public void A_cycle_that_keeps_a_suspended_call_from_resuming_is_found()
    {
        var a = Exclusive(grain => grain.Other("b").Interleaved(Scripts.Add(TwoLines("suspended"))));
        var b = Exclusive(Calls("a"), "b");
        Assert.Equal(ErrorCode.Deadlock, Fails(a, ErrorCode.GrainFailed, OutcomeKind.Unknown).Cause);
        Assert.Equal(1, b.Result);
    }

    [Fact]
    public void A_long_wait_without_a_cycle_succeeds()
    {
        GrainTestCall<int>[] calls = [Exclusive(TwoLines("slow", 3_000), "c"), Exclusive(Calls("c"), "b"), Exclusive(Calls("b"))];
        Assert.Equal([2, 0, 0], calls.Select(call => call.Result));
    }

    [Fact]
    public void A_call_whose_turn_has_returned_is_not_part_of_a_cycle()
    {
        var b = Exclusive(Calls("a"), "b");
        var a = Exclusive(async grain =>
        {
            await grain.Other("c").Exclusive(Scripts.Add(c => Task.FromResult(c.Other("b").Append("not awaited"))));
            await grain.Delay(3_000);
        });
        Assert.Equal((0, 0, 2), (a.Result, b.Result, Append("last", "b").Result));
    }

    [Fact]
    public void Calls_that_slow_turns_do_not_await_succeed_although_they_form_a_cycle()
    {
        var (a, b) = (Exclusive(Starts("b")), Exclusive(Starts("a"), "b"));
        _ = (a.Result, b.Result);
        Assert.Equal((2, 2), (Append("last").Result, Append("last", "b").Result));

        static Func<ScriptGrain, Task> Starts(string other) => async grain =>
        {
            await grain.Delay(300);
            _ = grain.Other(other).Append("not awaited");
            await grain.Delay(2_500);
        };
    }

    /// <summary>Returns a script that calls another grain once all grains of the test are in their turns.</summary>
    static Func<ScriptGrain, Task> Calls(string identity) => async grain =>
    {
        await grain.Delay(300);
        await grain.Other(identity).Append("called");
    };
}
