using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Load;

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
    [Trait(Suite.Name, Suite.Full)]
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

    [Theory]
    [InlineData(2, false)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    public void Slow_turns_alone_reject_no_call_of_the_same_method(int slowCalls, bool arrivesLater) =>
        Run(() => AssertQuickCallsSucceedAsync([150, .. Enumerable.Repeat(1_300, slowCalls)], quickAtMs: 0, arrivesLater));

    [Fact]
    public void After_a_missed_deadline_no_call_is_rejected_unless_that_helps_another() =>
        Run(() => AssertQuickCallsSucceedAsync([150, 1_900, 1_900, 1_900], quickAtMs: 2_000, arrivesLater: false));

    [Fact]
    public void An_overload_that_has_ended_rejects_nothing_although_the_queue_was_never_empty() => Run(async () =>
    {
        var (work, isBusy) = (Script(me => me.Delay(100)), true);
        var steady = InParallel(4, async _ =>
        {
            while (isBusy) await Record.ExceptionAsync(() => Probe("a").Plain(work));
        });
        Assert.Contains(await Task.WhenAll(await OfferAsync(() => Probe("a").Plain(work), everyMs: 30, 5_000)), failure => failure is not null);
        await Delay(15_000);
        await AssertQuickCallsSucceedAsync([1_300, 1_300], quickAtMs: 0, arrivesLater: true);
        isBusy = false;
        await steady;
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

    /// <summary>Queues 50 calls of 1 ms behind slow ones. They come from a node, which unlike a client does not retry a rejection.</summary>
    async Task AssertQuickCallsSucceedAsync(int[] slowMs, int quickAtMs, bool arrivesLater)
    {
        var probe = Cluster.Run.Running(Cluster.Run.Nodes[0])!.Grains.Probe("a");
        await probe.Add(1);
        List<Task> slow = [];
        foreach (var ms in slowMs)
        {
            slow.Add(CallAsync(ms));
            await Delay(5);
        }

        await Delay(quickAtMs);
        var quick = Enumerable.Repeat(1, 50).Select(CallAsync).ToList();
        if (arrivesLater)
        {
            await Delay(slowMs.Sum() - 100);
            quick.Add(CallAsync(1));
        }

        await Task.WhenAll(slow);
        Assert.Equal(0, (await Task.WhenAll(quick)).Count(failure => failure is not null));

        Task<Exception?> CallAsync(int ms) => Record.ExceptionAsync(() => probe.Plain(Script(me => me.Delay(ms))));
    }
}
