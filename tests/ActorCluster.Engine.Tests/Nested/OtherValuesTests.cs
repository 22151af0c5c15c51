using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Nested;

public interface ICashier : IGrain
{
    /// <summary>Adds to the probe "b", and stores nothing itself.</summary>
    Task Collect(Dictionary<string, int> prices);

    [Repeatable]
    Task Note(int cents);
}

public interface IJar : IGrain
{
    Task<int> Put(int cents);
}

/// <summary>Guarantee G12: a call whose position an earlier run has committed with other values is rejected before it has an effect.</summary>
public sealed class OtherValuesTests : FailoverTest
{
    int _executions;

    [Theory]
    [InlineData(nameof(IProbe.Plain))]
    [InlineData(nameof(IProbe.Batched))]
    [InlineData(nameof(IProbe.Interleaved))]
    [InlineData(nameof(IProbe.Transactional))]
    [InlineData("idempotency key")]
    public void G12_The_callee_executes_nothing_and_the_caller_gets_Unknown(string form) => Run(async () =>
    {
        await AssertUnknownAsync("of subject/b was not repeated", Probe("a").Plain(Script(async me =>
        {
            await (form switch
            {
                nameof(IProbe.Plain) => me.Probe("b").Plain(NewCharge()),
                nameof(IProbe.Batched) => me.Probe("b").Batched(NewCharge()),
                nameof(IProbe.Interleaved) => me.Probe("b").Interleaved(NewCharge()),
                nameof(IProbe.Transactional) => me.Probe("b").Transactional(NewCharge()),
                _ => me.Grains.Once($"key {Runs}").Probe("b").Plain(NewCharge()),
            });
            await CrashOnce();
        })));
        Assert.Equal((1, 1), (await SettledAsync("b"), _executions));
        Assert.Contains("[Repeatable]", Faults, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(Trigger.Send)]
    [InlineData(Trigger.Reminder)]
    public void A_delivery_becomes_a_dead_letter_that_names_the_method(Trigger trigger) => Run(async () =>
    {
        var pay = Script(async me =>
        {
            await me.Probe("b").Add(1 + Runs);
            await CrashOnce();
        });
        await Schedule(trigger, a => a.Plain(pay));
        Assert.Equal(1, await SettledAsync("b"));
        Assert.Matches(@"Add of subject/b was not repeated.*\[Repeatable]", Assert.Single(Cluster.DeadLetters).Failure.Message);
    });

    [Theory]
    [InlineData(Trigger.Send)]
    [InlineData(Trigger.Reminder)]
    public void KeepChanges_does_not_make_such_a_delivery_count_as_delivered(Trigger trigger) => Run(async () =>
    {
        var pay = Script(async me =>
        {
            me.State.Cents++;
            me.KeepChanges();
            await me.Probe("b").Add(1 + Runs);
            await CrashOnce();
        });
        await Schedule(trigger, a => a.Plain(pay));
        Assert.Equal((0, 1), (await SettledAsync("a"), await Probe("b").Balance()));
        Assert.Contains("Add of subject/b was not repeated", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_handler_that_catches_the_rejection_can_neither_call_again_nor_succeed() => Run(async () =>
    {
        await AssertUnknownAsync("other values", Probe("a").Plain(Script(async me =>
        {
            if (await Record.ExceptionAsync(() => me.Probe("b").Add(1 + Runs)) is not null) await Record.ExceptionAsync(() => me.Probe("c").Add(1));
            await CrashOnce();
            me.State.Cents++;
        })));
        Assert.Equal((0, 1, 0), (await SettledAsync("a"), await Probe("b").Balance(), await Probe("c").Balance()));
    });

    [Fact]
    public void Grains_that_only_forward_the_call_do_not_hide_the_difference() => Run(async () =>
    {
        var charge = Script(me => me.Probe("b").Add(1));
        await AssertUnknownAsync("Add of subject/b", Probe("a").Plain(Script(async me =>
        {
            await me.Probe("first").Plain(Script(first => first.Probe("second").Plain(charge)));
            await CrashOnce();
        })));
        Assert.Equal(1, await SettledAsync("b"));
    });

    [Fact]
    public void A_call_that_is_still_in_progress_keeps_its_position() => Run(async () =>
    {
        var other = await ElsewhereAsync();
        await AssertUnknownAsync("other values", Probe("a").Plain(Script(me => me.Probe(other).Interleaved(Script(async callee =>
        {
            await CrashOnce();
            await callee.Delay(1_000);
            callee.State.Cents++;
        })))));
        Assert.Equal((1, 1), (await SettledAsync(other), Runs));
    });

    [Fact]
    public void A_callback_with_other_values_does_not_change_the_waiting_turn_again() => Run(async () =>
    {
        var other = await ElsewhereAsync();
        var inner = Script(async me =>
        {
            await me.Probe("a").Plain(NewCharge());
            await CrashOnce(other);
        });
        await AssertUnknownAsync("other values", Probe("a").Plain(Script(me => me.Probe(other).Plain(inner))));
        Assert.Equal((0, 1), (await SettledAsync("a"), _executions));
    });

    [Fact]
    public void An_in_memory_callee_rejects_it_too() => Run(kinds => kinds.Add<JarGrain>("jar"), async () =>
    {
        var other = await ElsewhereAsync();
        await AssertUnknownAsync("other values", Probe("a").Plain(Script(async me =>
        {
            await me.Grains.Jar(other).Put(1 + Runs);
            await CrashOnce();
        })));
        Assert.Equal(1, await Client.Jar(other).Put(0));
    });

    [Fact]
    public void A_one_way_call_is_dropped() => Run(async () =>
    {
        await Probe("a").Plain(Script(async me =>
        {
            await me.Probe("b").OneWay(NewCharge());
            await me.Delay(500);
            await CrashOnce();
        }));
        Assert.Equal((1, 2), (await SettledAsync("b"), Runs));
    });

    [Fact]
    public void A_run_that_needs_fewer_attempts_has_the_same_position() => Run(async () =>
    {
        var decline = Script(_ => Task.FromException(new TimeoutException()));
        await AssertUnknownAsync("other values", Probe("a").Plain(Script(async me =>
        {
            if (Runs == 0) await Record.ExceptionAsync(() => me.Probe("b").Plain(decline));
            await me.Probe("b").Plain(NewCharge());
            await CrashOnce();
        })));
        Assert.Equal(1, await SettledAsync("b"));
    });

    [Fact]
    public void A_call_that_fails_in_every_run_is_no_difference() => Run(async () =>
    {
        var decline = Script(_ => Task.FromException(new TimeoutException()));
        var charge = NewCharge();
        await Probe("a").Plain(Script(async me =>
        {
            await Record.ExceptionAsync(() => me.Probe("b").Plain(decline));
            await me.Probe("b").Plain(charge);
            await CrashOnce();
        }));
        Assert.Equal((1, 2), (await SettledAsync("b"), Runs));
    });

    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 200)]
    [InlineData(true, 0)]
    [InlineData(true, 200)]
    public void Parallel_calls_of_which_some_have_committed_may_come_in_another_order(bool isForwarded, int apartMs) => Run(AddCashier, async () =>
    {
        await Probe("a").Plain(Script(async me =>
        {
            int[] amounts = Runs == 0 ? [1, 10] : [100, 1, 1_000, 10];
            await InParallel(amounts.Length, async i =>
            {
                await me.Delay(i * apartMs);
                await (isForwarded ? me.Grains.Cashier("c").Collect(new() { ["book"] = amounts[i] }) : me.Probe("b").Add(amounts[i]));
            });
            await CrashOnce();
        }));
        Assert.Equal((1_111, 2, ""), (await SettledAsync("b"), Runs, Faults.Trim()));
    });

    [Fact]
    public void Equal_values_in_another_order_and_trace_get_the_first_reply() => Run(AddCashier, async () =>
    {
        await Probe("a").Plain(Script(async me =>
        {
            await me.Grains.Cashier("c").Collect(Runs == 0 ? new() { ["book"] = 1, ["pen"] = 10 } : new() { ["pen"] = 10, ["book"] = 1 });
            RequestContext.Set("traceparent", $"span {Runs}");
            await me.Probe("b").Add(100);
            await CrashOnce();

            // This is a new call, although it has the very bytes that the first call had in the first run.
            RequestContext.Clear();
            if (Runs == 2) await me.Grains.Cashier("c").Collect(new() { ["book"] = 1, ["pen"] = 10 });
        }));
        Assert.Equal((122, 2, ""), (await SettledAsync("b"), Runs, Faults.Trim()));
    });

    [Fact]
    public void Exchanged_values_are_other_values() => Run(AddCashier, () => AssertUnknownAsync("other values", Probe("a").Plain(Script(async me =>
    {
        await me.Grains.Cashier("c").Collect(new() { ["book"] = 1 + Runs, ["pen"] = 2 - Runs });
        await CrashOnce();
    }))));

    [Theory]
    [InlineData(1, 1)]
    [InlineData(10, 11)]
    public void A_repeatable_method_runs_again_only_with_other_values(int second, int total) => Run(AddCashier, async () =>
    {
        await Probe("a").Plain(Script(async me =>
        {
            await me.Grains.Cashier("c").Note(Runs == 0 ? 1 : second);
            await CrashOnce();
        }));
        Assert.Equal((total, 2, ""), (await SettledAsync("b"), Runs, Faults.Trim()));
    });

    static GrainKinds AddCashier(GrainKinds kinds) => kinds.Add<CashierGrain>("cashier");

    /// <summary>Each script has a new number, so it is an argument that differs in every run.</summary>
    int NewCharge() => Script(me =>
    {
        _executions++;
        me.State.Cents++;
    });

    sealed class CashierGrain : Grain<Money>, ICashier
    {
        public Task Collect(Dictionary<string, int> prices) => Grains.Probe("b").Add(prices.Values.Sum());

        public Task Note(int cents)
        {
            State.Cents += cents;
            return Grains.Probe("b").Add(cents);
        }
    }

    sealed class JarGrain : InMemoryGrain, IJar
    {
        int _cents;

        public Task<int> Put(int cents) => Task.FromResult(_cents += cents);
    }
}
