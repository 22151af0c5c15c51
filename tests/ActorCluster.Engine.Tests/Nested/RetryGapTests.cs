using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>Guarantee G12: a retry neither pays again nor completes after a refund, however the earlier run has failed.</summary>
public sealed class RetryGapTests : FailoverTest
{
    const int BeyondEveryTimeoutMs = 330_000;

    int _runs;
    bool _hasSlowRun;

    IProbe Keyed => Client.Once("order-17").Probe("a");

    [Theory]
    [InlineData(RetriedBy.Outbox)]
    [InlineData(RetriedBy.Reminder)]
    [InlineData(RetriedBy.Caller)]
    public void A_run_that_refunds_and_then_times_out(RetriedBy retrier) => RunSlow(() => AssertPaidIfCompleteAsync(retrier, async me =>
    {
        await me.Probe("bank").Add(5);
        if (++_runs > 1) return;
        await me.Probe("refunds").Add(5);
        await me.Delay(BeyondEveryTimeoutMs);
    }));

    [Theory]
    [InlineData(RetriedBy.Outbox)]
    [InlineData(RetriedBy.Reminder)]
    [InlineData(RetriedBy.Caller)]
    public void A_run_that_refunds_because_it_has_timed_out(RetriedBy retrier) => RunSlow(() => AssertPaidIfCompleteAsync(retrier, async me =>
    {
        await me.Probe("bank").Add(5);
        try
        {
            if (++_runs == 1) await me.Delay(BeyondEveryTimeoutMs, Turn.Current!.Deadline);
        }
        catch (OperationCanceledException)
        {
            await me.Probe("refunds").Add(5);
            throw;
        }
    }));

    [Theory]
    [InlineData(RetriedBy.Outbox)]
    [InlineData(RetriedBy.Caller)]
    public void A_run_that_pays_after_it_has_timed_out(RetriedBy retrier) => RunSlow(() => AssertPaidIfCompleteAsync(retrier, async me =>
    {
        if (++_runs == 1) await me.Delay(BeyondEveryTimeoutMs);
        await me.Probe("bank").Add(5);
    }));

    [Theory]
    [InlineData(RetriedBy.Outbox)]
    [InlineData(RetriedBy.Caller)]
    public void A_callee_that_refunds_and_returns_its_failure(RetriedBy retrier) => Run(async () =>
    {
        var isRefunded = false;
        var pay = Script(async me =>
        {
            await me.Probe("bank").Add(5);
            isRefunded = ++_runs == 1;
            if (isRefunded) await me.Probe("refunds").Add(5);
        });
        await AssertPaidIfCompleteAsync(retrier, async me =>
        {
            await me.Probe("payment").Plain(pay);
            if (isRefunded) throw new TimeoutException();
        });
    });

    [Theory]
    [InlineData(RetriedBy.Outbox)]
    [InlineData(RetriedBy.Caller)]
    public void A_callee_that_refunds_and_throws_below_one_that_catches(RetriedBy retrier) => Run(async () =>
    {
        Exception? failure = null;
        var pay = Script(PayAndRefundOnceAsync);
        var tryToPay = Script(async me => failure = await Record.ExceptionAsync(() => me.Probe("payment").Plain(pay)));
        await AssertPaidIfCompleteAsync(retrier, async me =>
        {
            await me.Probe("middle").Plain(tryToPay);
            if (failure is not null) throw new TimeoutException();
        });
    });

    [Theory]
    [InlineData(RetriedBy.Outbox)]
    [InlineData(RetriedBy.Caller)]
    public void A_retry_that_refunds_before_it_reaches_the_payment(RetriedBy retrier) => Run(() => AssertPaidIfCompleteAsync(retrier, async me =>
    {
        if (++_runs == 2)
        {
            await me.Probe("refunds").Add(5);
            throw new TimeoutException();
        }

        await me.Probe("bank").Add(5);
        if (_runs == 1) throw new TimeoutException();
    }));

    /// <summary>Until the retry ends, its call could be that of a branch which the first run has not reached.</summary>
    [Fact]
    public void A_retry_that_has_paid_at_another_grain_fails() => Run(async () =>
    {
        var pay = Script(async me =>
        {
            await me.Probe(++_runs == 1 ? "bank" : "other bank").Add(5);
            if (_runs == 1) throw new TimeoutException();
        });
        await Assert.ThrowsAnyAsync<Exception>(() => Keyed.Plain(pay));
        await AssertUnknownAsync("at another grain, so it took effect twice", Keyed.Plain(pay));
    });

    [Fact]
    public void A_retry_whose_keyed_call_has_other_values_names_that_call() => Run(async () =>
    {
        var pay = Script(me => me.Grains.Once("payment").Probe("payer").Plain(Script(async payer =>
        {
            await payer.Probe("bank").Add(5);
            throw new TimeoutException();
        })));
        await Assert.ThrowsAnyAsync<Exception>(() => Keyed.Plain(pay));

        await AssertUnknownAsync("/payer was not repeated", Keyed.Plain(pay));
        Assert.Equal(5, await Probe("bank").Balance());
    });

    [Theory]
    [InlineData(nameof(IProbe.Plain))]
    [InlineData(nameof(IProbe.Interleaved))]
    [InlineData(nameof(IProbe.Batched))]
    public void A_retry_that_overlaps_a_run_that_refunds(string method) => Run(async () =>
    {
        var pay = Script(async me =>
        {
            var isFirst = ++_runs == 1;
            await me.Probe("bank").Add(5);
            await me.Delay(1_000);
            if (isFirst)
            {
                await me.Probe("refunds").Add(5);
                throw new TimeoutException();
            }

            me.State.Cents++;
        });
        Task PayAsync(IProbe a) => Record.ExceptionAsync(() => method switch
        {
            nameof(IProbe.Plain) => a.Plain(pay),
            nameof(IProbe.Interleaved) => a.Interleaved(pay),
            _ => a.Batched(pay),
        });
        var first = PayAsync(Keyed);
        await Delay(500);
        await Task.WhenAll(first, PayAsync(Cluster.Client(1).Once("order-17").Probe("a")));
        await AssertPaidIfCompleteAsync();
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failure_whose_reply_is_lost(bool isSent)
    {
        var (isArmed, isLost) = (false, false);
        Options = Options with { LosesResponse = request => isArmed && !isLost && (isLost = request.GrainRequest?.Identity == "a") };
        Run(async () =>
        {
            var sender = await ElsewhereAsync();
            var pay = Script(async me =>
            {
                await PayAndRefundOnceAsync(me);
                me.State.Cents++;
            });
            isArmed = true;
            var send = Script(me => me.Send(to => to.Probe("a").Plain(pay)));
            await Record.ExceptionAsync(() => isSent ? Probe(sender).Plain(send) : Probe("a").Plain(pay));
            await AssertPaidIfCompleteAsync();
            Assert.True(isLost);
        });
    }

    void RunSlow(Func<Task> scenario)
    {
        _hasSlowRun = true;
        Options = Options with { Nodes = 1, Partitions = 1, Limit = TimeSpan.FromHours(1) };
        Run(scenario);
    }

    async Task PayAndRefundOnceAsync(ProbeGrain me)
    {
        await me.Probe("bank").Add(5);
        if (++_runs > 1) return;
        await me.Probe("refunds").Add(5);
        throw new TimeoutException();
    }

    async Task AssertPaidIfCompleteAsync(RetriedBy retrier, Func<ProbeGrain, Task> pay)
    {
        var order = Script(async me =>
        {
            await pay(me);
            me.State.Cents++;
        });
        if (retrier == RetriedBy.Caller)
        {
            for (var i = 0; i < 4; i++) await Task.WhenAll(Record.ExceptionAsync(() => Keyed.Plain(order)), Delay(2_000));
        }
        else
        {
            await Schedule(retrier == RetriedBy.Outbox ? Trigger.Send : Trigger.Reminder, a => a.Plain(order));
        }

        await AssertPaidIfCompleteAsync();
    }

    async Task AssertPaidIfCompleteAsync()
    {
        await Delay(_hasSlowRun ? BeyondEveryTimeoutMs + 70_000 : 70_000);
        var completed = await SettledAsync("a");
        var (paid, refunded) = (await Probe("bank").Balance(), await Probe("refunds").Balance());
        var isRight = paid - refunded == 5 || (paid == refunded && completed == 0);
        Assert.True(isRight, $"It has completed {completed} times, paid {paid} and refunded {refunded}.");
    }
}
