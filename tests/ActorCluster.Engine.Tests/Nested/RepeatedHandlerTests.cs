using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Nested;

public interface ITally : IGrain
{
    Task<int> Next();
}

/// <summary>Guarantee G12: a handler that runs again after a failover gets the first replies to its calls.</summary>
public sealed class RepeatedHandlerTests : FailoverTest
{
    public enum Caller
    {
        Client,
        Keyed,
        Batched,
        Reentrant,
        OneWay,
        Message,
        Reminder,
        Grain,
        Worker,
    }

    readonly List<(DateTimeOffset RequestedAt, DateTimeOffset Now)> _times = [];

    public static TheoryData<Caller> Callers => [.. System.Enum.GetValues<Caller>()];

    [Theory]
    [MemberData(nameof(Callers))]
    public void G12_A_nested_call_takes_effect_once(Caller caller) => AssertChargesOnce(caller);

    [Theory]
    [MemberData(nameof(Callers))]
    public void Every_run_gets_the_time_of_the_request(Caller caller)
    {
        AssertChargesOnce(caller);
        var (first, second) = (_times[0], _times[^1]);
        Assert.NotEqual(first.Now, second.Now);
        Assert.Equal(first.RequestedAt, second.RequestedAt);
        Assert.InRange(first.RequestedAt, first.Now.AddSeconds(-1), first.Now);
    }

    [Fact]
    public void Every_form_of_call_passes_that_time_on() => Run(async () =>
    {
        List<DateTimeOffset> times = [];
        var note = Script(_ => times.Add(Turn.Current!.RequestedAt));
        await Probe("a").Interleaved(Script(async me =>
        {
            times.Add(Turn.Current!.RequestedAt);
            await me.Delay(100);
            await me.Probe("b").Plain(note);
            await me.Probe("b").Transactional(note);
            await me.Probe("b").OneWay(note);
        }));
        await Delay(1_000);
        Assert.Equal(Enumerable.Repeat(times[0], 4), times);
    });

    [Fact]
    public void Each_of_several_equal_calls_gets_its_own_first_reply() => Run(async () =>
    {
        List<long[]> replies = [];
        await Probe("a").Plain(Script(async me =>
        {
            replies.Add([await Count(me), await Count(me), .. await Task.WhenAll(Count(me, 10), Count(me, 10), Count(me, 100))]);
            await CrashOnce();
            me.State.Cents = (int)await Count(me);
        }));
        Assert.Equal(replies[0], Assert.Single(replies.Skip(1)));
        Assert.Equal(123, await Probe("a").Balance());
        Assert.Equal("", Faults);
    });

    [Fact]
    public void The_order_of_parallel_calls_does_not_matter() => Run(async () =>
    {
        await Probe("a").Plain(Script(async me =>
        {
            await Task.WhenAll((Runs == 0 ? [1, 10, 100] : new[] { 100, 1, 10 }).Select(me.Probe("b").Add));
            await CrashOnce();
        }));
        Assert.Equal((2, 111), (Runs, await SettledAsync("b")));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_callee_that_had_not_returned_repeats_none_of_its_own_calls(bool hasState) => Run(async () =>
    {
        var other = await ElsewhereAsync();
        var ids = new HashSet<string>();
        var inner = Script(async me =>
        {
            ids.Add(Turn.Current!.Id);
            await me.Probe("c").Add(1);
            if (hasState) me.State.Cents++;
            await CrashOnce();
            await me.Delay(1_500);
        });
        await Probe("a").Plain(Script(me => me.Probe(other).Plain(inner)));
        Assert.Equal((1, hasState ? 1 : 0), (await SettledAsync("c"), await Probe(other).Balance()));
        Assert.Single(ids);
        if (hasState) Assert.Equal(1, Runs);
    });

    [Theory]
    [InlineData(nameof(IProbe.Transactional))]
    [InlineData(nameof(IProbe.Interleaved))]
    [InlineData(nameof(IProbe.OneWay))]
    public void Every_form_of_callee_takes_effect_once(string method) => Run(async () =>
    {
        var inner = Script(async me =>
        {
            me.State.Cents++;
            await me.Probe("c").Add(1);
            me.State.Cents++;
        });
        await Probe("a").Plain(Script(async me =>
        {
            await (method switch
            {
                nameof(IProbe.OneWay) => me.Probe("b").OneWay(inner),
                nameof(IProbe.Interleaved) => me.Probe("b").Interleaved(inner),
                _ => me.Probe("b").Transactional(inner),
            });
            await me.Delay(500);
            await CrashOnce();
        }));
        Assert.Equal((2, 2, 1), (Runs, await SettledAsync("b"), await Probe("c").Balance()));
    });

    [Fact]
    public void A_reentrant_callee_that_is_in_progress_is_awaited() => Run(async () =>
    {
        var other = await ElsewhereAsync();
        var inner = Script(async me =>
        {
            me.State.Cents++;
            await me.Delay(100);
            await CrashOnce();
            await me.Delay(2_000);
            me.State.Cents++;
        });
        await Probe("a").Plain(Script(me => me.Probe(other).Interleaved(inner)));
        Assert.Equal((1, 2), (Runs, await SettledAsync(other)));
    });

    [Fact]
    public void An_in_memory_callee_recognizes_the_call_within_its_activation() => Run(kinds => kinds.Add<TallyGrain>("tally"), async () =>
    {
        var other = await ElsewhereAsync();
        List<int> replies = [];
        await Probe("a").Plain(Script(async me =>
        {
            replies.Add(await me.Grains.Tally(other).Next());
            await CrashOnce();
        }));
        Assert.Equal([1, 1], replies);
    });

    [Fact]
    public void An_in_memory_callee_that_has_lost_the_effect_runs_again() => Run(kinds => kinds.Add<TallyGrain>("tally"), async () =>
    {
        await Probe("a").Plain(Script(async me =>
        {
            await me.Grains.Tally("a").Next();
            await CrashOnce();
        }));
        Assert.Equal(2, await Client.Tally("a").Next());
    });

    [Fact]
    public void A_call_that_was_rejected_before_it_succeeded_takes_effect_once() => Run(async () =>
    {
        var attempts = 0;
        var flaky = Script(me => me.State.Cents += ++attempts == 1 ? throw new TimeoutException() : 1);
        await Probe("a").Plain(Script(async me =>
        {
            while (await Record.ExceptionAsync(() => me.Probe("b").Plain(flaky)) is not null) await me.Delay(10);
            await CrashOnce();
        }));
        Assert.Equal((2, 2, 1), (Runs, attempts, await SettledAsync("b")));
    });

    [Fact]
    public void A_turn_gets_the_same_GUIDs_in_every_run_and_no_other_turn_gets_them() => Run(async () =>
    {
        List<Guid> guids = [];
        var script = Script(async _ =>
        {
            guids.AddRange([Turn.Current!.NewGuid(), Turn.Current.NewGuid()]);
            await CrashOnce();
        });
        await Probe("a").Plain(script);
        await Probe("a").Plain(script);
        await Probe("b").Plain(script);
        Assert.Equal(guids[..2], guids[2..4]);
        Assert.Distinct(guids[2..]);
        Assert.All(guids, guid => Assert.Equal(8, guid.Version));
    });

    [Fact]
    public void A_callback_that_only_reads_does_not_make_its_caller_run_again() => Run(async () =>
    {
        var read = Script(me => _ = me.State.Cents);
        var inner = Script(async me =>
        {
            await me.Probe("a").Plain(read);
            me.State.Cents++;
        });
        await Probe("a").Plain(Script(async me =>
        {
            await me.Probe("b").Plain(inner);
            await CrashOnce();
        }));
        Assert.Equal((2, 1), (Runs, await SettledAsync("b")));
    });

    [Fact]
    public void A_repeated_callback_changes_the_waiting_turn_once() => Run(async () =>
    {
        var other = await ElsewhereAsync();
        var inner = Script(async me =>
        {
            await me.Probe("a").Add(1);
            await CrashOnce(other);
        });
        await Probe("a").Plain(Script(me => me.Probe(other).Plain(inner)));
        Assert.Equal((2, 1), (Runs, await SettledAsync("a")));
    });

    void AssertChargesOnce(Caller caller) => Run(
        kinds => kinds.Add("worker", () => new Forwarder(), new GrainKindOptions { Workers = 1 }),
        async () =>
        {
            var pay = Script(async me =>
            {
                _times.Add((Turn.Current!.RequestedAt, me.Now));
                await me.Probe("b").Add(1);
                await CrashOnce();
                me.State.Cents++;
            });
            var forward = Script(me => me.Probe("a").Plain(pay));
            await Probe("b").Add(0);
            await (caller switch
            {
                Caller.Keyed => Client.Once("order").Probe("a").Plain(pay),
                Caller.Batched => Probe("a").Batched(pay),
                Caller.Reentrant => Probe("a").Interleaved(pay),
                Caller.OneWay => Probe("a").OneWay(pay),
                Caller.Message => Schedule(Trigger.Send, a => a.Plain(pay)),
                Caller.Reminder => Schedule(Trigger.Reminder, a => a.Plain(pay)),
                Caller.Grain => Probe("outer").Plain(Script(me => me.Probe("middle").Plain(forward))),
                Caller.Worker => Cluster.Client().CallAsync<Empty>("worker", "a", new Int32Value { Value = pay }),
                _ => Probe("a").Plain(pay),
            });
            Assert.Equal((1, 1, 2), (await SettledAsync("b"), await Probe("a").Balance(), Runs));
        });

    sealed class Forwarder : ReplicatedGrain<Empty>
    {
        public Forwarder() => On<Int32Value>(script => Grains.Probe("a").Plain(script.Value));
    }

    sealed class TallyGrain : InMemoryGrain, ITally
    {
        int _count;

        public Task<int> Next() => Task.FromResult(++_count);
    }
}
