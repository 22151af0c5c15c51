using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Interfaces;

public interface IBell : IGrain
{
    [OneWay]
    Task Ring(string text, int delayMs);

    [OneWay]
    void Tap(string text);

    Task TapAndFail(IBell other);
}

public sealed class BellGrain(TimeProvider time) : Grain<List<string>>, IBell
{
    public async Task Ring(string text, int delayMs)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(delayMs), time);
        Tap(text);
    }

    public void Tap(string text) => State.Add(text.Trim() + Turn.Current!.Caller?.Identity);

    public async Task TapAndFail(IBell other)
    {
        other.Tap("from ");
        await Ring("undone", 100);
        throw new InvalidOperationException("cracked");
    }
}

public sealed class OneWayTests : IDisposable
{
    readonly GrainTest _test = new(test => new BellGrain(test.Time), "bell");

    List<string> Heard => _test.State<List<string>>();

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task The_caller_waits_neither_for_the_method_nor_for_its_failure()
    {
        await _test.Bell("test").Ring("fails", -5);
        await _test.Bell("test").Ring("late", 500);
        Assert.Empty(Heard);
        _test.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(["late"], Heard);
    }

    [Fact]
    public async Task A_call_from_a_grain_names_that_grain_but_is_not_part_of_its_turn()
    {
        var error = await Assert.ThrowsAsync<GrainCallException>(() => _test.Bell("test").TapAndFail(_test.Bell("test")));
        _test.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(["fromtest"], Heard);
        Assert.Equal(Protocol.OutcomeKind.Unknown, error.Outcome);
    }

    [Theory]
    [InlineData(1100, 1, 1024, 1100)]
    [InlineData(4200, 1, 1024, 4096)]
    [InlineData(20, 1_000_000, 16, 20)]
    public void Callers_wait_at_the_limits_and_calls_are_dropped_at_four_times_the_limits(int calls, int length, int immediate, int sent)
    {
        var completed = _test.Start(grains => Task.FromResult(
            Enumerable.Range(0, calls).Select(_ => grains.Bell("a", kind: "absent").Ring(new string(' ', length), 0).IsCompleted).ToList()));
        Assert.Equal(Enumerable.Range(0, calls).Select(i => i < immediate || i >= sent), completed.Result);
        _test.Advance(TimeSpan.FromSeconds(10));
        Assert.True(_test.Start(grains => Task.FromResult(grains.Bell("test").Ring("again", 0).IsCompleted)).Result);
        Assert.Equal(["again"], Heard);
    }

    [Fact]
    public async Task An_invalid_call_throws_at_once()
    {
        Assert.Throws<GrainCallException>(() => _test.Bell("").Tap("x"));
        var error = await Assert.ThrowsAsync<GrainCallException>(() => _test.RunTransactionAsync(() => _test.Bell("").Ring("x", 0)));
        Assert.Contains("identity", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_call_takes_effect_at_most_once_under_faults() => GrainSimulation.Check(
        time => new GrainKinds().Add("bell", () => new BellGrain(time)),
        async cluster =>
        {
            for (var i = 0; i < 50; i++)
            {
                cluster.Client().Bell("a").Tap($"{i}");
                await Task.Delay(TimeSpan.FromMilliseconds(40), cluster.Time);
            }

            await cluster.HealAsync();
            Assert.NotEmpty(cluster.State<List<string>>("bell", "a"));
            Assert.Distinct(cluster.State<List<string>>("bell", "a"));
        },
        seeds: 3,
        new GrainSimulationOptions { RecordsCrashes = true });
}
