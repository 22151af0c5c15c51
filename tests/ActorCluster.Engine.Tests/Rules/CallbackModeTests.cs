using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A kind chooses whether callbacks nest, interleave or fail.</summary>
public sealed class CallbackModeTests : RuleTest
{
    [Theory]
    [InlineData(CallbackMode.Nested, 1)]
    [InlineData(CallbackMode.Interleaved, 5)]
    public void The_mode_decides_how_many_callbacks_run_at_a_time(CallbackMode mode, int expected) => Run(With(mode), async () =>
    {
        var (running, mostRunning) = (0, 0);
        var callback = Script(async me =>
        {
            mostRunning = Math.Max(mostRunning, ++running);
            await me.Delay(300);
            me.State.Cents++;
            running--;
        });
        var relay = Script(me => me.Probe("a").Plain(callback));
        await Probe("a").Plain(Script(me => InParallel(5, worker => me.Probe($"{worker}").Plain(relay))));
        Assert.Equal((expected, 5), (mostRunning, await Probe("a").Balance()));
    });

    [Fact]
    public void A_rejected_callback_fails_immediately_with_a_deadlock() => Run(With(CallbackMode.Rejected), async () =>
    {
        var relay = Script(async me =>
        {
            var start = Cluster.Time.GetTimestamp();
            var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => me.Probe("a").Add(1));
            Assert.Equal(ErrorCode.Deadlock, failure.Error);
            Assert.InRange(Cluster.Time.GetElapsedTime(start).TotalMilliseconds, 0, 500);
        });
        await Probe("a").Plain(Script(me => me.Probe("b").Plain(relay)));
        Assert.Equal(0, await Probe("a").Balance());
    });

    [Fact]
    public void A_discarded_call_is_not_rejected_as_a_callback() => Run(With(CallbackMode.Rejected), async () =>
    {
        var relay = Script(me =>
        {
            me.State.Cents++;
            _ = me.Probe("a").Add(1);
        });
        await Probe("a").Plain(Script(me => me.Probe("b").Plain(relay)));
        await Delay(1_000);
        Assert.Equal(1, await Probe("a").Balance());
    });

    static Func<GrainKinds, GrainKinds> With(CallbackMode mode) =>
        kinds => kinds.Configure(ProbeGrain.KindName, new GrainKindOptions { Callbacks = mode });
}
