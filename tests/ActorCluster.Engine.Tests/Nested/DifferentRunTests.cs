using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>The limits of guarantee G12: a run that differs from an earlier one, or whose first replies are gone, causes no success.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class DifferentRunTests : FailoverTest
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_callee_that_has_changed_the_lost_turn_is_not_repeated(int depth) => Run(async () =>
    {
        var inner = Script(async me =>
        {
            await me.Probe("a").Add(1);
            await me.Probe("c").Add(1);
            me.State.Cents++;
        });
        var middle = Script(async me =>
        {
            await me.Probe("b").Plain(inner);
            me.State.Cents++;
        });
        await AssertUnknownAsync("called back into the lost turn", Probe("a").Plain(Script(async me =>
        {
            await (depth == 1 ? me.Probe("b").Plain(inner) : me.Probe("middle").Plain(middle));
            await CrashOnce();
        })));
        Assert.Equal((0, 1, 1), (await SettledAsync("a"), await Probe("b").Balance(), await Probe("c").Balance()));
        Assert.Contains("called back into the lost turn", Faults, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_call_that_now_undoes_a_later_one_makes_the_handler_fail(bool clearsIndirectly, bool addsIndirectly) => Run(async () =>
    {
        var clear = Script(me => me.State.Cents = 0);
        var clearB = Script(me => me.Probe("b").Plain(clear));
        var addToB = Script(me => me.Probe("b").Add(5));
        await AssertUnknownAsync("has changed something before", Probe("a").Plain(Script(async me =>
        {
            await (clearsIndirectly ? me.Probe("c").Plain(clearB) : me.Probe("b").Plain(clear));
            await (addsIndirectly ? me.Probe("c").Plain(addToB) : me.Probe("b").Add(5));
            await CrashOnce();
            me.State.Cents++;
        })));
        Assert.Equal(0, await SettledAsync("a"));
    });

    [Fact]
    public void A_third_run_does_not_hide_what_the_second_has_undone() => Run(async () =>
    {
        var clear = Script(me => me.State.Cents = 0);
        var addToB = Script(me => me.Probe("b").Add(5));
        var runs = 0;
        await AssertUnknownAsync("has changed something before", Probe("a").Plain(Script(async me =>
        {
            await me.Probe("b").Plain(clear);
            await me.Probe("c").Plain(addToB);
            if (++runs < 3) await Cluster.FailLeaderAsync("a");
        })));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_read_whose_first_reply_is_lost_is_still_a_read(int lostInRun)
    {
        var isLost = false;
        Options = Options with
        {
            Tamper = (request, response) =>
            {
                if (isLost || Runs != lostInRun || request.GrainRequest?.Call.Nested is null || response.GrainReply is not { Failure: null }) return;
                isLost = true;
                response.Failure = Failures.Unknown(ErrorCode.DeadlineExceeded, "the reply is lost");
            },
        };
        Run(async () =>
        {
            var stock = await ElsewhereAsync();
            await Probe("a").Plain(Script(async me =>
            {
                if (await me.Probe(stock).Balance() > 0) return;
                await me.Probe(stock).Add(1);
                await CrashOnce();
            }));
            Assert.Equal((true, 2, 1), (isLost, Runs, await SettledAsync(stock)));
        });
    }

    [Theory]
    [InlineData("writes", true)]
    [InlineData("reads", false)]
    public void An_activation_whose_state_records_the_effect_of_a_call_is_logged(string identity, bool isLogged) =>
        Run(kinds => kinds.Add("cashier", () => new Enrolling()), async () =>
        {
            await Client.Cashier(identity).Note(1);
            Assert.Equal(isLogged, Faults.Contains("the next activation makes again", StringComparison.Ordinal));
        });

    [Fact]
    public void A_handler_does_not_succeed_with_a_payment_that_it_has_refunded() => Run(async () =>
    {
        var refund = Script(me => me.State.Cents--);
        await AssertUnknownAsync("omits a call", Probe("a").Plain(Script(async me =>
        {
            await me.Probe("b").Add(1);
            if (Runs == 0) await me.Probe("b").Plain(refund);
            await CrashOnce();
            me.State.Cents++;
        })));
        Assert.Equal((0, 0), (await SettledAsync("a"), await Probe("b").Balance()));
    });

    [Fact]
    public void A_run_that_omits_a_call_fails() => Run(async () =>
    {
        await AssertUnknownAsync("omitted an earlier grain call", Probe("a").Plain(Script(async me =>
        {
            if (Runs == 0) await me.Probe("b").Add(1);
            await CrashOnce();
            await me.Probe("b").Balance();
        })));
        Assert.Equal((2, 1), (Runs, await SettledAsync("b")));
        Assert.Contains("omitted an earlier grain call", Faults, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_read_does_not_see_the_later_calls_of_the_first_run(int crashAfter) => Run(async () =>
    {
        await Probe("a").Plain(Script(async me =>
        {
            var missing = 3 - await me.Probe("b").Balance();
            for (var i = 1; i <= missing; i++)
            {
                await me.Probe("b").Add(1);
                if (i == crashAfter) await CrashOnce();
            }
        }));
        Assert.Equal((2, 3, ""), (Runs, await SettledAsync("b"), Faults.Trim()));
    });

    [Fact]
    public void Neither_does_a_call_that_had_no_effect() => Run(async () =>
    {
        var clear = Script(me => me.State.Cents = 0);
        await Probe("b").Add(1);
        await Probe("b").Plain(clear);
        await Probe("a").Plain(Script(async me =>
        {
            await me.Probe("b").Plain(clear);
            await me.Probe("b").Add(5);
            await CrashOnce();
        }));
        Assert.Equal((2, 5), (Runs, await SettledAsync("b")));
    });

    [Fact]
    public void A_read_that_is_too_old_to_be_replayed_fails_its_run() => Run(async () =>
    {
        await AssertUnknownAsync("read other values", Probe("a").Plain(Script(async me =>
        {
            for (var i = 0; i < 9; i++) await me.Probe("b").Balance();
            await me.Probe("b").Add(1);
            await CrashOnce();
        })));
        Assert.Contains("read other values", Faults, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_read_of_another_grain_fails_its_run_only_if_it_has_changed(bool isChanged, bool addsIndirectly) => Run(async () =>
    {
        var add = Script(async me =>
        {
            await me.Probe("b").Add(1);
            if (isChanged) await me.Probe("mirror").Add(1);
        });
        var failure = await Record.ExceptionAsync(() => Probe("a").Plain(Script(async me =>
        {
            await me.Probe(addsIndirectly ? "b" : "mirror").Balance();
            await me.Probe("c").Plain(add);
            await CrashOnce();
        })));
        Assert.Equal(1, await SettledAsync("b"));
        Assert.Equal(isChanged || addsIndirectly, failure is not null);
        if (failure is not null) Assert.Contains("read other values", failure.Message, StringComparison.Ordinal);
    });

    /// <summary>This is the row <c>checkout</c> of the benchmarks, which counts every purchase.</summary>
    [Fact]
    public void Concurrent_buyers_that_choose_the_poorest_seller_pay_once() => Run(async () =>
    {
        const int Buyers = 12;
        const int Purchases = 10;
        string[] sellers = ["s1", "s2", "s3", "s4", "s5"];
        var runs = 0;
        var buy = Script(async me =>
        {
            var balances = await Task.WhenAll(sellers.Select(seller => me.Probe(seller).Balance()));
            await me.Probe(sellers[Array.IndexOf(balances, balances.Min())]).Add(1);
            if (++runs % 50 == 0) await Cluster.FailLeaderAsync(me.Identity);
            me.State.Cents++;
        });
        await InParallel(Buyers, async buyer =>
        {
            for (var i = 0; i < Purchases; i++) await Probe($"b{buyer}").Plain(buy);
        });
        Assert.InRange(runs, (Buyers * Purchases) + 2, int.MaxValue);
        Assert.Equal(Buyers * Purchases, (await Task.WhenAll(sellers.Select(seller => Probe(seller).Balance()))).Sum());
    });

    [Fact]
    public void A_call_with_another_request_context_is_rejected() => Run(async () =>
    {
        List<string?> paid = [];
        var pay = Script(me =>
        {
            paid.Add(RequestContext.Get("tenant"));
            me.State.Cents++;
        });
        await AssertUnknownAsync("other values", Probe("a").Plain(Script(async me =>
        {
            RequestContext.Set("tenant", $"t{Runs}");
            await me.Probe("b").Plain(pay);
            await CrashOnce();
        })));
        Assert.Equal(["t0"], paid);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stream_that_writes_is_not_read_again(bool writesFurther) => Run(async () =>
    {
        var add = writesFurther ? Script(me => me.Probe("b").Add(1)) : Script(me => me.State.Cents++);
        await AssertUnknownAsync("belongs to a stream", Probe("a").Plain(Script(async me =>
        {
            await me.Probe(writesFurther ? "middle" : "b").Streaming(add).ToListAsync();
            await CrashOnce();
        })));
        Assert.Equal(1, await SettledAsync("b"));
    });

    [Fact]
    public void A_stream_that_only_reads_is() => Run(async () =>
    {
        var nothing = Script(_ => { });
        await Probe("a").Plain(Script(async me =>
        {
            me.State.Cents = (await me.Probe("b").Streaming(nothing).ToListAsync()).Count;
            await CrashOnce();
        }));
        Assert.Equal((2, 1), (Runs, await SettledAsync("a")));
    });

    [Theory]
    [InlineData(Trigger.Send)]
    [InlineData(Trigger.Reminder)]
    public void The_retry_of_a_repeatable_handler_that_threw_makes_new_calls_also_under_another_leader(Trigger trigger)
    {
        ProbeOptions = new GrainKindOptions { AllowRepeatedCalls = true };
        Run(async () =>
        {
            List<long> replies = [];
            var poll = Script(async me =>
            {
                replies.Add(await Count(me));
                if (replies.Count == 3) await CrashOnce();
                if (replies[^1] < 5) throw new TimeoutException();
            });
            var send = Script(me => me.Send(to => to.Probe("a").Plain(poll)));
            await (trigger == Trigger.Send ? Probe("a").Plain(send) : Schedule(trigger, a => a.Plain(poll)));
            await SettledAsync("a");
            Assert.Equal([1, 2, 3, 3, 4, 5], replies);
        });
    }

    [Fact]
    public void So_does_its_retry_with_the_same_idempotency_key()
    {
        ProbeOptions = new GrainKindOptions { AllowRepeatedCalls = true };
        Run(async () =>
        {
            var poll = Script(async me => me.State.Cents = await Count(me) == 2 ? 1 : throw new TimeoutException());
            await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.Once("key").Probe("a").Plain(poll));
            await Client.Once("key").Probe("a").Plain(poll);
            Assert.Equal(1, await Probe("a").Balance());
        });
    }

    [Fact]
    public void A_reminder_that_is_set_again_for_the_same_time_makes_new_calls() => Run(async () =>
    {
        var add = Script(me => me.Probe("b").Add(1));
        var due = Cluster.Time.GetUtcNow();
        for (var i = 1; i <= 2; i++)
        {
            await Probe("a").Plain(Script(me => me.RemindAt(due, a => a.Plain(add))));
            Assert.Equal(i, await SettledAsync("b"));
        }
    });

    [Fact]
    public void G12_A_call_whose_reply_was_evicted_is_not_repeated()
    {
        Options = Options with { TamperCommand = command => WithCapacity(command, kib: 1) };
        Run(async () =>
        {
            await AssertUnknownAsync("no longer has its reply", Probe("a").Plain(Script(async me =>
            {
                for (var i = 0; i < 4; i++) await me.Probe("b").Add(1);
                await CrashOnce();
            })));
            Assert.Equal(4, await SettledAsync("b"));
        });
    }

    [Fact]
    public void G12_Nor_is_a_call_that_its_partition_has_forgotten_altogether()
    {
        Options = Options with { TamperCommand = command => WithCapacity(command, kib: 0) };
        Run(async () =>
        {
            await AssertUnknownAsync("was evicted", Probe("a").Plain(Script(async me =>
            {
                await me.Probe("b").Add(1);
                await CrashOnce();
            })));
            Assert.Equal(1, await SettledAsync("b"));
        });
    }

    static ByteString WithCapacity(ByteString bytes, uint kib)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        command.Session?.NestedCapacityKib = kib;
        return command.ToByteString();
    }

    sealed class Enrolling : Grain<Money>, ICashier
    {
        public Task Collect(Dictionary<string, int> prices) => throw new NotSupportedException();

        public Task Note(int cents) => Task.CompletedTask;

        protected override async Task OnActivateAsync(CancellationToken ct)
        {
            await (Identity == "writes" ? Grains.Probe("b").Add(1) : Grains.Probe("b").Balance());
            State.Cents++;
        }
    }
}
