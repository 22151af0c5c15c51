namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A callback joins a waiting call only if that call waits for it, and callbacks run one at a time.</summary>
public sealed class CallbackTests : RuleTest
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Callbacks_from_parallel_calls_do_not_interleave(int nodes)
    {
        Options = Options with { Nodes = nodes };
        Run(async () =>
        {
            await Probe("a").Plain(Script(FanOut));
            Assert.Equal(10, await Probe("a").Balance());
        });
    }

    [Fact]
    public void Callbacks_inside_a_callback_do_not_interleave() => Run(async () =>
    {
        var relay = Script(me => me.Probe("a").Plain(Script(FanOut)));
        await Probe("a").Plain(Script(me => me.Probe("relay").Plain(relay)));
        Assert.Equal(10, await Probe("a").Balance());
    });

    [Fact]
    public void Callbacks_inside_a_transaction_do_not_interleave() => Run(async () =>
    {
        await Probe("a").Transactional(Script(FanOut));
        Assert.Equal(10, await Probe("a").Balance());
    });

    [Fact]
    public void Parallel_calls_of_a_grain_to_itself_do_not_interleave() => Run(async () =>
    {
        await Probe("a").Plain(Script(me => InParallel(10, _ => me.Probe("a").Plain(Script(Increment)))));
        Assert.Equal(10, await Probe("a").Balance());
    });

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void A_discarded_callback_runs_after_the_waiting_call(int lookupMs) => Run(async () =>
    {
        var price = Script(async me =>
        {
            await me.Delay(lookupMs);
            me.State.Cents++; // The commit delays the reply, so the callback arrives first.
            _ = me.Probe("buyer").Add(5);
        });
        // The first call from a node opens a session, which would delay the callback.
        await Probe("pricing").Plain(Script(me => me.Probe("buyer").Add(100)));
        await Probe("buyer").Plain(Script(async me =>
        {
            var cents = me.State.Cents;
            await me.Probe("pricing").Plain(price);
            me.State.Cents = cents - 30;
        }));
        await Delay(1_000);
        Assert.Equal(75, await Probe("buyer").Balance());
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_loop_of_discarded_calls_runs_every_step(int grains) => Run(async () =>
    {
        await Probe("0").Plain(Step(1));
        await Delay(10_000);
        Assert.Equal(100, await Probe("0").Balance() + await Probe("1").Balance());

        int Step(int number) => Script(me =>
        {
            me.State.Cents++;
            if (number < 100) _ = me.Probe($"{number % grains}").Plain(Step(number + 1));
        });
    });

    Task FanOut(ProbeGrain me)
    {
        var callBack = Script(worker => worker.Probe("a").Plain(Script(Increment)));
        return InParallel(10, worker => me.Probe($"worker{worker}").Plain(callBack));
    }

    static async Task Increment(ProbeGrain me)
    {
        var cents = me.State.Cents;
        await me.Delay(50);
        me.State.Cents = cents + 1;
    }

    [Fact]
    public void A_handler_that_has_lost_its_activation_cannot_call_grains() => Run(async () =>
    {
        var stuck = Script(async me =>
        {
            await me.Delay(30_000);
            await me.Probe("b").Add(1);
        });
        await Assert.ThrowsAnyAsync<Exception>(() => Probe("a").Plain(stuck));
        await Delay(40_000);
        Assert.Equal(0, await Probe("b").Balance());
    });

    [Fact]
    public void The_call_of_an_iterator_sees_the_change_before_it() => Run(async () =>
    {
        await Probe("a").Streaming(Script(async me =>
        {
            for (var i = 0; i < 20; i++) Assert.Equal(++me.State.Cents, await me.Probe("a").Balance());
        })).ToListAsync();
        Assert.Equal(20, await Probe("a").Balance());
    });
}
