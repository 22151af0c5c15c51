using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>Guarantee G12: the retry of a message or a reminder whose handler has thrown continues the same call.</summary>
public sealed class ThrowingHandlerTests : FailoverTest
{
    int _mails;

    [Theory]
    [InlineData(Trigger.Send, false)]
    [InlineData(Trigger.Send, true)]
    [InlineData(Trigger.Reminder, false)]
    public void Three_failures_after_a_payment_pay_once(Trigger trigger, bool isForwarded) => Run(async () =>
    {
        var pay = Script(PayAndMailAsync);
        var handle = isForwarded ? Script(me => me.Probe("middle").Plain(pay)) : pay;
        await Schedule(trigger, a => a.Plain(handle));
        Assert.Equal((5, 4, 0), (await SettledAsync("bank"), _mails, Cluster.DeadLetters.Count));
    });

    [Theory]
    [InlineData(Trigger.Send)]
    [InlineData(Trigger.Reminder)]
    public void An_outage_pays_once_and_leaves_a_dead_letter(Trigger trigger) => Run(async () =>
    {
        var pay = Script(async me =>
        {
            await me.Probe("bank").Add(5);
            if (++_mails == 3) await CrashOnce();
            throw new TimeoutException();
        });
        await Schedule(trigger, a => a.Plain(pay));
        await Delay(70_000);
        Assert.Equal((5, 1), (await SettledAsync("bank"), Cluster.DeadLetters.Count));
    });

    [Theory]
    [InlineData(Trigger.Send, false)]
    [InlineData(Trigger.Reminder, false)]
    [InlineData(Trigger.Send, true)]
    public void A_handler_that_has_refunded_does_not_complete_unpaid(Trigger trigger, bool refundsInCallee) => Run(async () =>
    {
        var mail = Script(MailOrRefundAsync);
        var pay = Script(async me =>
        {
            await me.Probe("bank").Add(5);
            await (refundsInCallee ? me.Probe("mailer").Plain(mail) : MailOrRefundAsync(me));
            me.State.Cents++;
        });
        await Schedule(trigger, a => a.Plain(pay));
        Assert.Equal((0, 5, 5), (await SettledAsync("a"), await Probe("bank").Balance(), await Probe("refunds").Balance()));
        Assert.Contains("may have undone", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(Trigger.Send)]
    [InlineData(Trigger.Reminder)]
    public void A_refund_is_not_forgotten_when_leaders_are_handed_over(Trigger trigger)
    {
        // Both transfers must fall between the failure and its retry, so the sender's transfer starts at several moments.
        Assert.All((int[])[0, 2, 5, 10, 20, 40], leadMs => Run(async () =>
        {
            _mails = 0;
            var sender = await ElsewhereAsync();
            var pay = Script(async me =>
            {
                await me.Probe("bank").Add(5);
                if (++_mails == 1)
                {
                    await me.Probe("refunds").Add(5);
                    HandOver("a");
                    await Delay(100);
                    HandOver(sender);
                    await Delay(leadMs);
                    throw new TimeoutException();
                }

                me.State.Cents++;
            });
            await (trigger == Trigger.Send
                ? Probe(sender).Plain(Script(me => me.Send(to => to.Probe("a").Plain(pay))))
                : Schedule(trigger, a => a.Plain(pay)));
            Assert.Equal((0, 5, 5), (await SettledAsync("a"), await Probe("bank").Balance(), await Probe("refunds").Balance()));
            Assert.Contains("may have undone", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
        }));

        void HandOver(string grain) => Cluster.Run.PlanTransfer(grain, Cluster.Run.Nodes.First(node => node != Cluster.Run.LeaderOf(grain)));
    }

    [Fact]
    public void A_refund_is_not_forgotten_when_the_sender_loses_its_leader_during_a_handover() => Run(async () =>
    {
        var sender = await ElsewhereAsync();
        var pay = Script(async me =>
        {
            await me.Probe("bank").Add(5);
            if (++_mails == 1)
            {
                await me.Probe("refunds").Add(5);
                var lost = Cluster.Run.LeaderOf(sender);
                Cluster.Run.PlanTransfer("a", Cluster.Run.Nodes.Single(node => node != lost && node != Cluster.Run.LeaderOf("a")));
                await Task.WhenAny(Cluster.FailLeaderAsync(sender), Delay(50));
                throw new TimeoutException();
            }

            me.State.Cents++;
        });
        await Probe(sender).Plain(Script(me => me.Send(to => to.Probe("a").Plain(pay))));
        Assert.Equal((0, 5, 5), (await SettledAsync("a"), await Probe("bank").Balance(), await Probe("refunds").Balance()));
        Assert.Contains("may have undone", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(Trigger.Send, true, false)]
    [InlineData(Trigger.Send, false, false)]
    [InlineData(Trigger.Reminder, true, false)]
    [InlineData(Trigger.Send, true, true)]
    public void A_retry_has_no_effect_under_a_lock_or_a_payment_that_was_given_back(Trigger trigger, bool alwaysReleases, bool isForwarded) =>
        Run(async () =>
        {
            var release = Script(gate => gate.State.Cents--);
            var work = Script(async me =>
            {
                await me.Probe("gate").Add(1);
                try
                {
                    if (++_mails == 1) throw new TimeoutException();
                    await me.Probe("parcels").Add(1);
                }
                finally
                {
                    if (alwaysReleases || _mails == 1) await me.Probe("gate").Plain(release);
                }
            });
            var handle = isForwarded ? Script(me => me.Probe("middle").Plain(work)) : work;
            await Schedule(trigger, a => a.Plain(handle));
            Assert.Equal((0, 0), (await SettledAsync("parcels"), await Probe("gate").Balance()));
            Assert.Contains("may have undone", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_retry_continues_after_a_lock_whose_work_was_complete() => Run(async () =>
    {
        var release = Script(gate => gate.State.Cents--);
        var work = Script(async me =>
        {
            await me.Probe("gate").Add(1);
            await me.Probe("parcels").Add(1);
            await me.Probe("gate").Plain(release);
            if (++_mails == 1) throw new TimeoutException();
            await me.Probe("parcels").Add(10);
        });
        await Schedule(Trigger.Send, a => a.Plain(work));
        Assert.Equal((11, 0, 0), (await SettledAsync("parcels"), await Probe("gate").Balance(), Cluster.DeadLetters.Count));
    });

    [Fact]
    public void A_retry_completes_the_branch_that_has_failed() => Run(async () =>
    {
        var confirm = Script(shop => shop.State.Cents += 10);
        var order = Script(me => Task.WhenAll(Enumerable.Range(0, 3).Select(async shop =>
        {
            if (shop == 1 && ++_mails == 1) throw new TimeoutException();
            await me.Probe($"shop{shop}").Add(1);
            await me.Probe($"shop{shop}").Plain(confirm);
        })));
        await Schedule(Trigger.Send, a => a.Plain(order));
        Assert.Equal((11, 11, 0), (await SettledAsync("shop1"), await Probe("shop2").Balance(), Cluster.DeadLetters.Count));
    });

    [Fact]
    public void A_handler_whose_only_effect_was_to_report_its_failure_completes() => Run(async () =>
    {
        var report = Script(log => log.State.Cents++);
        var handle = Script(async me =>
        {
            if (++_mails <= 3)
            {
                await me.Probe("log").Plain(report);
                throw new TimeoutException();
            }

            await me.Probe("bank").Add(5);
        });
        await Schedule(Trigger.Send, a => a.Plain(handle));
        Assert.Equal((5, 0), (await SettledAsync("bank"), Cluster.DeadLetters.Count));
    });

    [Theory]
    [InlineData(Trigger.Send)]
    [InlineData(Trigger.Reminder)]
    public void A_handler_that_polls_makes_progress(Trigger trigger) => Run(async () =>
    {
        var poll = Script(async me =>
        {
            await me.Probe("job").Add(1);
            me.State.Cents = await me.Probe("job").Balance() is > 1 and var result ? result : throw new TimeoutException();
        });
        await Schedule(trigger, a => a.Plain(poll));
        await Delay(3_000);
        await Probe("job").Add(10);
        Assert.Equal(11, await SettledAsync("a"));
    });

    [Fact]
    public void Each_tick_is_a_call_of_its_own() => Run(async () =>
    {
        var pay = Script(async me =>
        {
            await me.Probe("bank").Add(5);
            if (++_mails % 2 == 1) throw new TimeoutException();
            me.State.Cents++;
        });
        await Probe("a").Plain(Script(me => me.RemindEvery(10_000, a => a.Plain(pay))));
        await Delay(35_000);
        Assert.Equal((3, 15), (await Probe("a").Balance(), await Probe("bank").Balance()));
    });

    [Theory]
    [InlineData(Trigger.Send, 15, 0)]
    [InlineData(Trigger.Reminder, 15, 0)]
    [InlineData(Trigger.Send, 150, 1)]
    [InlineData(Trigger.Reminder, 150, 1)]
    public void A_retry_that_waits_for_a_deployment_pays_once(Trigger trigger, int minutes, int deadLetters)
    {
        Options = Options with { Nodes = 1, Partitions = 1, Limit = TimeSpan.FromHours(4) };
        Run(async () =>
        {
            var resumesAt = Cluster.Time.GetUtcNow().AddMinutes(minutes);
            var pay = Script(async me =>
            {
                // The runs between the first and the last do not reach the payment, so they do not renew its reply.
                var isDeployed = ++_mails == 1 || Cluster.Time.GetUtcNow() > resumesAt;
                await me.Grains.Probe("rates", isDeployed ? ProbeGrain.KindName : "next-release").Balance();
                await me.Probe("bank").Add(5);
                me.State.Cents = _mails > 1 ? 1 : throw new TimeoutException();
            });
            await Schedule(trigger, a => a.Plain(pay));
            await KeepCommittingAsync(minutes);
            Assert.Equal((5, 1 - deadLetters, deadLetters), (await SettledAsync("bank"), await Probe("a").Balance(), Cluster.DeadLetters.Count));
        });
    }

    [Fact]
    public void A_retry_that_keeps_reaching_its_payment_completes_after_hours()
    {
        Options = Options with { Nodes = 1, Partitions = 1, Limit = TimeSpan.FromHours(4) };
        Run(async () =>
        {
            var resumesAt = Cluster.Time.GetUtcNow().AddMinutes(130);
            var pay = Script(async me =>
            {
                await me.Probe("bank").Add(5);
                await me.Grains.Probe("stock", Cluster.Time.GetUtcNow() > resumesAt ? ProbeGrain.KindName : "next-release").Add(1);
            });
            await Schedule(Trigger.Send, a => a.Plain(pay));
            await KeepCommittingAsync(130);
            Assert.Equal((1, 5, 0), (await SettledAsync("stock"), await Probe("bank").Balance(), Cluster.DeadLetters.Count));
        });
    }

    [Fact]
    public void An_incoming_filter_cannot_retry_a_handler_that_has_paid() => Run(kinds => kinds.AddFilter(new RetryFilter()), async () =>
    {
        await AssertUnknownAsync("would repeat", Probe("a").Plain(Script(PayAndMailAsync)));
        Assert.Equal((5, 1), (await Probe("bank").Balance(), _mails));
    });

    [Fact]
    public void It_can_retry_one_that_has_only_read() => Run(kinds => kinds.AddFilter(new RetryFilter()), async () =>
    {
        await Probe("a").Plain(Script(async me => me.State.Cents = await me.Probe("bank").Balance() + (++_mails > 1 ? 1 : throw new IOException())));
        Assert.Equal(1, await Probe("a").Balance());
    });

    async Task PayAndMailAsync(ProbeGrain me)
    {
        await me.Probe("bank").Add(5);
        if (++_mails <= 3) throw new TimeoutException();
    }

    async Task MailOrRefundAsync(ProbeGrain me)
    {
        if (++_mails > 3) return;
        await me.Probe("refunds").Add(5);
        throw new TimeoutException();
    }

    sealed class RetryFilter : IIncomingGrainFilter
    {
        public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            if (await Record.ExceptionAsync(next) is not (null or RequestFailedException)) await next();
        }
    }
}
