using ActorCluster.Simulation.Tests.Rules;
using ActorCluster.Protocol;

namespace ActorCluster.Simulation.Tests.Load;

/// <summary>A caller whose deadline passes can distinguish an overloaded grain from a slow handler.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class OverloadTests : RuleTest
{
    [Theory]
    [InlineData(200, 100, ErrorCode.Overloaded)]
    [InlineData(1, 8_000, ErrorCode.None)]
    public void A_call_that_times_out_in_a_long_queue_reports_the_overload(int calls, int handlerMs, ErrorCode cause) => Run(async () =>
    {
        var work = Script(me => me.Delay(handlerMs));
        var results = await Task.WhenAll(Enumerable.Range(0, calls).Select(_ => Record.ExceptionAsync(() => Probe("hot").Plain(work))));
        var failures = results.OfType<RequestFailedException>().Select(failure => (failure.Error, failure.Cause));
        Assert.Equal([(ErrorCode.DeadlineExceeded, cause)], failures.Distinct());
    });

    [Fact]
    public void The_overload_of_a_grain_reaches_the_callers_of_the_grains_that_wait_for_it() => Run(async () =>
    {
        var work = Script(me => me.Delay(200));
        var relay = Script(me => me.Probe("hot").Plain(work));
        var results = await Task.WhenAll(Enumerable.Range(0, 100).Select(i => Record.ExceptionAsync(() => Probe($"g{i}").Plain(relay))));
        Assert.Equal([ErrorCode.Overloaded], results.OfType<RequestFailedException>().Select(failure => failure.Cause).Distinct());
    });

    [Theory]
    [InlineData(10, 0, false)]
    [InlineData(3, 1, false)]
    [InlineData(3, 0, true)]
    [Trait(Suite.Name, Suite.Long)]
    public void An_overloaded_grain_recovers_from_other_spikes(int load, int applicationNodes, bool isRelayed) =>
        An_overloaded_grain_keeps_its_throughput_and_recovers(load, applicationNodes, isRelayed);

    [Theory]
    [InlineData(3, 0, false)]
    public void An_overloaded_grain_keeps_its_throughput_and_recovers(int load, int applicationNodes, bool isRelayed)
    {
        const int HandlerMs = 150;
        const int SpikeMs = 15_000;
        Options = Options with { ApplicationNodes = applicationNodes };
        Run(async () =>
        {
            var work = Script(async me =>
            {
                await me.Delay(HandlerMs);
                me.State.Cents++;
            });
            var relay = Script(me => me.Probe("hot").Plain(work));
            await Probe("hot").Balance();
            var (started, succeeded) = (0, 0);

            var spike = await OfferAsync(CallAsync, everyMs: HandlerMs / load, SpikeMs);
            Assert.InRange(succeeded, 0.9 * SpikeMs / HandlerMs, started);

            var recovery = await OfferAsync(CallAsync, everyMs: 2 * HandlerMs, 5_000);
            var normal = await OfferAsync(CallAsync, everyMs: 2 * HandlerMs, 5_000);
            Assert.All(await Task.WhenAll(normal), Assert.Null);

            // A late call still starts if no other one waits, so a few commit after their callers have stopped waiting.
            await Task.WhenAll(spike.Concat(recovery));
            Assert.InRange(await Probe("hot").Balance(), succeeded, 1.02 * succeeded);

            async Task CallAsync()
            {
                started++;
                await (isRelayed ? Probe($"g{started}").Plain(relay) : Probe("hot").Plain(work));
                succeeded++;
            }
        });
    }

    [Fact]
    public void Calls_with_a_timeout_of_their_own_keep_the_throughput_too() => Run(async () =>
    {
        const int HandlerMs = 150;
        const int Calls = 300;
        var work = Script(me => me.Delay(HandlerMs));
        List<Task<Exception?>> calls = [];
        while (calls.Count < Calls)
        {
            calls.Add(Record.ExceptionAsync(() => Probe("hot").Hurried(work)));
            await Delay(HandlerMs / 3);
        }

        Assert.InRange((await Task.WhenAll(calls)).Count(failure => failure is null), 0.9 * Calls / 3, Calls);
    });

    [Theory]
    [InlineData(2_000, 1)]
    [InlineData(4_000, 0)]
    public void A_call_that_gets_its_thread_too_late_does_not_start(int waitMs, int expectedCents)
    {
        Options = Options with { ApplicationNodes = 1 };
        Run(async () =>
        {
            await Probe("a").Balance();
            var host = Cluster.Run.Applications[0]!;
            host.LagMicros = waitMs * 1000L;

            // The threads stay behind, but a started handler would have the time to finish.
            var call = Record.ExceptionAsync(() => Probe("a").Add(1));
            await Delay(100);
            host.LagMicros = 1_100_000;
            var failure = await call;
            host.LagMicros = 0;
            await Delay(2_000);

            Assert.Equal((expectedCents, expectedCents == 0), (await Probe("a").Balance(), failure is RequestFailedException));
        });
    }

    [Fact]
    public void Quick_calls_behind_slow_ones_are_not_rejected() => Run(async () =>
    {
        await Probe("a").Balance();
        var work = Script(me => me.Delay(1_100));
        var slow = InParallel(4, _ => Probe("a").Plain(work));
        await Delay(50);
        await Task.WhenAll(slow, InParallel(20, _ => Probe("a").Add(1)));
        Assert.Equal(20, await Probe("a").Balance());
    });

    [Fact]
    public void A_long_queue_that_meets_its_deadlines_rejects_nothing() => Run(async () =>
    {
        var runs = 0;
        var work = Script(async me =>
        {
            await me.Delay(100);
            runs++;
        });
        var relay = Script(me => me.Probe("hot").Plain(work));
        await InParallel(32, async caller =>
        {
            for (var i = 0; i < 3; i++) await Probe($"g{caller}").Plain(relay);
        });
        Assert.Equal(96, runs);
    });
}
