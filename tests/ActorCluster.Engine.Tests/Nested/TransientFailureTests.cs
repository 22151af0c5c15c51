using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>Guarantee G12: a delivery that charges the grain "card" and then finds the queue of "stock" full never charges again.</summary>
public sealed class TransientFailureTests : FailoverTest
{
    int _attempts;

    public TransientFailureTests()
    {
        ProbeOptions = new GrainKindOptions { MaxWaiting = 1 };
        Options = Options with { Nodes = 1, Partitions = 1 };
    }

    [Theory]
    [InlineData(Trigger.Send, false)]
    [InlineData(Trigger.Send, true)]
    [InlineData(Trigger.Reminder, false)]
    public void G12_The_card_is_charged_once(Trigger trigger, bool isForwarded) => Run(async () =>
    {
        var buy = Script(BuyAsync);
        await DeliverAsync(isForwarded ? me => me.Probe("middle").Plain(buy) : BuyAsync, trigger);
        await AssertBoughtOnceAsync();
    });

    [Fact]
    public void The_handler_may_throw_an_exception_of_its_own_instead() => Run(async () =>
    {
        await DeliverAsync(async me =>
        {
            if (await Record.ExceptionAsync(() => BuyAsync(me)) is not null) throw new InvalidOperationException("The order has failed.");
        });
        await AssertBoughtOnceAsync();
    });

    [Fact]
    public void G12_A_failure_that_the_handler_has_caught_before_does_not_end_the_run() => Run(async () =>
    {
        var advise = Script(async me =>
        {
            await me.Probe("audit").Add(1);
            throw new TimeoutException();
        });
        await DeliverAsync(async me =>
        {
            await Record.ExceptionAsync(() => me.Probe("middle").Plain(advise));
            await BuyAsync(me);
        });
        await AssertBoughtOnceAsync();
        Assert.Equal(1, await Probe("audit").Balance());
    });

    [Fact]
    public void The_callee_that_has_failed_does_not_succeed_later_with_a_payment_that_it_has_refunded() => Run(async () =>
    {
        var pay = Script(async me =>
        {
            await me.Probe("card").Add(1);
            if (_attempts > 1) return;
            await me.Probe("refunds").Add(1);
            throw new TimeoutException();
        });
        await DeliverAsync(
            async me =>
            {
                await Record.ExceptionAsync(() => me.Probe("middle").Plain(pay));
                await me.Probe("stock").Add(1);
            },
            leastAttempts: 2);
        Assert.Equal((0, 1, 1), (await SettledAsync("a"), await Probe("card").Balance(), await Probe("refunds").Balance()));
        Assert.Contains("made after a failure", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_parallel_branch_may_charge_after_the_failure() => Run(async () =>
    {
        var slow = Script(me => me.Delay(50));
        await DeliverAsync(me => Task.WhenAll(me.Probe("stock").Add(1), ChargeAsync(me)));
        await AssertBoughtOnceAsync();

        async Task ChargeAsync(ProbeGrain me)
        {
            await me.Probe("prices").Reading(slow);
            await me.Probe("card").Add(1);
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Parallel_calls_wait_for_the_queue_so_that_no_compensation_runs(bool isForwarded) => Run(async () =>
    {
        var buy = Script(BuyInParallelAsync);
        Func<ProbeGrain, Task> handler = isForwarded ? me => me.Probe("middle").Plain(buy) : BuyInParallelAsync;
        await DeliverAsync(handler, whileFull: () => Delay(500), leastAttempts: 1);
        await AssertBoughtOnceAsync();
        Assert.Equal((1, 0), (_attempts, await Probe("refunds").Balance()));
    });

    [Fact]
    public void G12_A_deadlock_is_not_the_handlers_failure()
    {
        ProbeOptions = new GrainKindOptions { Callbacks = CallbackMode.Rejected };
        Run(async () =>
        {
            var callBack = Script(me => _attempts < 3 ? me.Probe("a").Add(0) : me.Probe("stock").Add(1));
            var buy = Script(async me =>
            {
                _attempts++;
                await me.Probe("card").Add(1);
                await me.Probe("middle").Plain(callBack);
                me.State.Cents++;
            });
            await Schedule(Trigger.Send, a => a.Plain(buy));
            await AssertBoughtOnceAsync();
        });
    }

    [Fact]
    public void G12_Neither_is_a_kind_that_is_not_deployed_yet() => Run(async () =>
    {
        var buy = Script(async me =>
        {
            await me.Probe("card").Add(1);
            await me.Grains.Probe("stock", ++_attempts < 3 ? "next-release" : ProbeGrain.KindName).Add(1);
            me.State.Cents++;
        });
        await Schedule(Trigger.Send, a => a.Plain(buy));
        await AssertBoughtOnceAsync();
    });

    [Fact]
    public void G12_A_reentrant_callee_that_was_interrupted_leaves_a_dead_letter()
    {
        Options = Options with { Nodes = 3, Partitions = 4, Grains = new() { DeadLetterAfter = TimeSpan.FromSeconds(2) } };
        Run(async () =>
        {
            var stock = await ElsewhereAsync();
            var reserve = Script(async me =>
            {
                me.State.Cents++;
                await me.Delay(200);
                await CrashOnce(stock);
                await me.Delay(200);
            });
            var buy = Script(async me =>
            {
                await me.Probe("card").Add(1);
                await me.Probe(stock).Interleaved(reserve);
            });
            await Schedule(Trigger.Send, a => a.Plain(buy));
            Assert.Equal((1, 1), (await SettledAsync("card"), await Probe(stock).Balance()));
            Assert.Contains("stopped at an await", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void The_first_reply_is_kept_for_as_long_as_the_message_is_retried()
    {
        // The grace keeps the message that fills the queue from counting as stuck.
        Options = Options with { Grains = new() { BackgroundTimeout = TimeSpan.FromSeconds(5), HandlerGrace = TimeSpan.FromMinutes(5) } };
        Run(async () =>
        {
            await DeliverAsync(BuyAsync, whileFull: async () =>
            {
                // Only entries advance the time of the records.
                for (var second = 0; second < 120; second++) await Task.WhenAll(Probe("clock").Add(1), Delay(1_000));
            });
            await AssertBoughtOnceAsync();
        });
    }

    [Theory]
    [InlineData(Trigger.Send, false)]
    [InlineData(Trigger.Reminder, false)]
    [InlineData(Trigger.Send, true)]
    public void A_call_waits_for_the_queue_so_that_other_values_cause_no_dead_letter(Trigger trigger, bool isForwarded) => Run(async () =>
    {
        var price = 0;
        var publish = Script(PublishAsync);
        await DeliverAsync(isForwarded ? me => me.Probe("middle").Plain(publish) : PublishAsync, trigger, () => Delay(3_000), leastAttempts: 1);
        Assert.Equal((1, 1, 1), (await SettledAsync("a"), await Probe("board").Balance(), await Probe("stock").Balance()));
        Assert.Empty(Cluster.DeadLetters);

        async Task PublishAsync(ProbeGrain me)
        {
            await me.Probe("board").Add(++price);
            await me.Probe("stock").Add(1);
        }
    });

    [Theory]
    [InlineData(3_000, false, 0)]
    [InlineData(3_000, true, 0)]
    [InlineData(30_000, false, 1)]
    [InlineData(30_000, true, 1)]
    public void G12_A_finally_block_does_not_charge_again(int fullMs, bool isForwarded, int deadLetters) => Run(async () =>
    {
        var buy = Script(BuyAndReportAsync);
        await DeliverAsync(isForwarded ? me => me.Probe("middle").Plain(buy) : BuyAndReportAsync, whileFull: () => Delay(fullMs), leastAttempts: 1);
        Assert.Equal((1, 1, 1), (await SettledAsync("card"), await Probe("stock").Balance(), await Probe("board").Balance()));

        // After the bound, the block has run before the last call. That order may matter, so the handler must not succeed.
        Assert.Equal((deadLetters, 1 - deadLetters), (Cluster.DeadLetters.Count, await Probe("a").Balance()));

        static async Task BuyAndReportAsync(ProbeGrain me)
        {
            try
            {
                await BuyAsync(me);
            }
            finally
            {
                await me.Probe("board").Add(1);
            }
        }
    });

    [Fact]
    public void G12_A_stream_that_meets_the_full_queue_does_not_charge_again() => Run(async () =>
    {
        var nothing = Script(_ => { });
        await DeliverAsync(async me =>
        {
            await me.Probe("card").Add(1);
            await me.Probe("stock").Streaming(nothing).ToListAsync();
        });
        Assert.Equal((1, 1), (await SettledAsync("a"), await Probe("card").Balance()));
    });

    [Fact]
    public void Two_grains_that_fill_each_others_queues_handle_every_message_once() => Run(async () =>
    {
        const int Messages = 3;
        await InParallel(2 * Messages, i =>
        {
            var (own, other) = i % 2 == 0 ? ("a", "b") : ("b", "a");
            var handle = Script(async me =>
            {
                await me.Probe("card").Add(1);
                await me.Delay(100);
                await me.Probe(other).Add(100);
                me.State.Cents++;
            });
            return Probe($"sender {i}").Plain(Script(me => me.Send(to => to.Probe(own).Plain(handle))));
        });
        await Delay(120_000);
        Assert.Equal((2 * Messages, 101 * Messages), (await Probe("card").Balance(), await Probe("a").Balance()));
        Assert.Equal((101 * Messages, 0), (await Probe("b").Balance(), Cluster.DeadLetters.Count));
    });

    [Theory]
    [InlineData(Trigger.Send, false, true)]
    [InlineData(Trigger.Reminder, true, true)]
    [InlineData(Trigger.Send, false, false)]
    [InlineData(Trigger.Send, true, false)]
    public void A_compensation_after_the_bound_causes_no_success(Trigger trigger, bool isForwarded, bool isParallel) => Run(async () =>
    {
        Func<ProbeGrain, Task> handler = isParallel ? BuyInParallelAsync : me => RefundOnFailureAsync(me, BuyAsync(me));
        var buy = Script(handler);
        await DeliverAsync(isForwarded ? me => me.Probe("middle").Plain(buy) : handler, trigger);
        Assert.Equal((0, 1, 1), (await SettledAsync("a"), await Probe("card").Balance(), await Probe("refunds").Balance()));
        Assert.Contains("made after a failure", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
    });

    static Task BuyInParallelAsync(ProbeGrain me) => RefundOnFailureAsync(me, Task.WhenAll(me.Probe("card").Add(1), me.Probe("stock").Add(1)));

    static async Task BuyAsync(ProbeGrain me)
    {
        await me.Probe("card").Add(1);
        await me.Probe("stock").Add(1);
    }

    static async Task RefundOnFailureAsync(ProbeGrain me, Task purchase)
    {
        try
        {
            await purchase;
        }
        catch (RequestFailedException)
        {
            await me.Probe("refunds").Add(1);
            throw;
        }
    }

    /// <summary>Has the grain "a" handle a delivery while the queue of "stock" is full, by default for three times the bound of 10 s.</summary>
    async Task DeliverAsync(Func<ProbeGrain, Task> handler, Trigger trigger = Trigger.Send, Func<Task>? whileFull = null, int leastAttempts = 3)
    {
        var isFull = true;

        // One message runs and the other waits, so the queue never has a gap.
        var block = Script(async me =>
        {
            while (isFull) await me.Delay(200);
        });
        await InParallel(2, i => Probe($"load {i}").Plain(Script(me => me.Send(to => to.Probe("stock").Plain(block)))));
        var handle = Script(async me =>
        {
            _attempts++;
            await handler(me);
            Assert.False(isFull);
            me.State.Cents++;
        });
        await Delay(300);
        await Schedule(trigger, a => a.Plain(handle));
        await (whileFull?.Invoke() ?? Delay(30_000));
        isFull = false;
        Assert.InRange(_attempts, leastAttempts, int.MaxValue);
    }

    async Task AssertBoughtOnceAsync()
    {
        Assert.Equal(1, await SettledAsync("a"));
        Assert.Equal((1, 1), (await Probe("card").Balance() - await Probe("refunds").Balance(), await Probe("stock").Balance()));
    }
}
