using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>Guarantee G12: a caller's retry with the same idempotency key, or that of its filter, is the same call.</summary>
public sealed class CallerRetryTests : FailoverTest
{
    int _runs;

    IProbe Keyed => Client.Once("order-17").Probe("a");

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(false, 2)]
    [InlineData(true, 2)]
    public void A_call_that_has_paid_and_timed_out_pays_once(bool isReentrant, int applicationNodes)
    {
        Options = Options with { ApplicationNodes = applicationNodes };
        Run(async () =>
        {
            var pay = Script(async me =>
            {
                await me.Probe("bank").Add(5);
                if (++_runs == 1) await me.Delay(60_000, Turn.Current!.Deadline);
                me.State.Cents++;
            });
            Task PayAsync() => isReentrant ? Keyed.Interleaved(pay) : Keyed.Plain(pay);
            await AssertUnknownAsync("", PayAsync());
            await Delay(2_000);
            await PayAsync();
            Assert.Equal((5, 1), (await Probe("bank").Balance(), await Probe("a").Balance()));
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_retry_has_the_time_and_the_IDs_of_the_first_call(bool losesLeader) => Run(async () =>
    {
        HashSet<(DateTimeOffset, Guid)> stamps = [];
        var pay = Script(async me =>
        {
            var turn = Turn.Current!;
            stamps.Add((turn.RequestedAt, turn.NewGuid()));
            await me.Probe("bank").Add(1 + turn.RequestedAt.Second);
            if (++_runs == 1) throw new TimeoutException();
        });
        await AssertUnknownAsync(nameof(TimeoutException), Keyed.Plain(pay));
        var paid = await Probe("bank").Balance();
        if (losesLeader) await CrashOnce();
        await Delay(7_000);
        await Cluster.Client(1).Once("order-17").Probe("a").Plain(pay);
        Assert.Equal((paid, 2, 1), (await Probe("bank").Balance(), _runs, stamps.Count));
    });

    [Fact]
    public void A_handler_that_calls_with_a_key_pays_once_although_its_own_call_is_new() => Run(async () =>
    {
        var pay = Script(PayAndFailOnceAsync);
        var order = Script(me => me.Grains.Once("order-17").Probe("a").Plain(pay));
        await AssertUnknownAsync(nameof(TimeoutException), Probe("outer").Plain(order));
        await Probe("outer").Plain(order);
        Assert.Equal((5, 1), (await Probe("bank").Balance(), await Probe("a").Balance()));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_call_that_has_refunded_does_not_complete_unpaid(bool losesLeader) => Run(async () =>
    {
        var pay = Script(async me =>
        {
            await me.Probe("bank").Add(5);
            if (++_runs == 1)
            {
                await me.Probe("refunds").Add(5);
                throw new TimeoutException();
            }

            me.State.Cents++;
        });
        await AssertUnknownAsync(nameof(TimeoutException), Keyed.Plain(pay));
        if (losesLeader) await CrashOnce();
        for (var i = 0; i < 2; i++) await AssertUnknownAsync("may have undone", Keyed.Plain(pay));
        Assert.Equal((0, 5, 5), (await Probe("a").Balance(), await Probe("bank").Balance(), await Probe("refunds").Balance()));
    });

    /// <summary>The failure of a stuck handler does not wait for the record of its run, so a quick retry begins before that has committed.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_retry_that_overtakes_the_record_of_the_failed_run_completes(ulong seed)
    {
        Seed = seed;
        Run(async () =>
        {
            var pay = Script(async me =>
            {
                await me.Probe("bank").Add(5);
                await me.Probe("fees").Add(1);
                if (++_runs == 1) await me.Delay(60_000);
                me.State.Cents++;
            });
            var first = AssertUnknownAsync("", Keyed.Plain(pay));
            await Delay(8_000);

            // This call joins the first one, and so learns of its failure without delay.
            await AssertUnknownAsync("stuck", Keyed.Plain(pay));
            await Keyed.Plain(pay);
            await first;
            Assert.Equal((5, 1, 1), (await Probe("bank").Balance(), await Probe("fees").Balance(), await Probe("a").Balance()));
        });
    }

    [Fact]
    public void A_retry_with_other_arguments_is_a_conflict() => Run(async () =>
    {
        await AssertUnknownAsync(nameof(TimeoutException), Keyed.Plain(Script(PayAndFailOnceAsync)));
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Keyed.Plain(Script(me => me.Probe("other bank").Add(5))));
        Assert.Equal((ErrorCode.Conflict, 0), (failure.Error, await Probe("other bank").Balance()));
    });

    [Theory]
    [InlineData(9, 1, 5)]
    [InlineData(12, 2, 10)]
    public void A_key_that_has_expired_names_a_new_call(int minutes, int orders, int paid)
    {
        Options = Options with { Nodes = 1, Partitions = 1, Limit = TimeSpan.FromHours(1) };
        Run(async () =>
        {
            var pay = Script(PayAndFailOnceAsync);
            await AssertUnknownAsync(nameof(TimeoutException), Keyed.Plain(pay));
            await KeepCommittingAsync(9);
            await Keyed.Plain(pay);
            await KeepCommittingAsync(minutes);
            await Keyed.Plain(pay);
            Assert.Equal((orders, paid), (await Probe("a").Balance(), await Probe("bank").Balance()));
        });
    }

    [Fact]
    public void A_filter_that_retries_after_a_timeout_fails_instead_of_paying_again() => Run(WithFilter(RetryAsync), async () =>
    {
        await AssertUnknownAsync("Once", ThroughFilter(Script(PayAndFailOnceAsync)));
        Assert.Equal((5, 1), (await Probe("bank").Balance(), _runs));
    });

    [Fact]
    public void It_retries_a_call_with_a_key() => Run(WithFilter(RetryAsync), async () =>
    {
        await ThroughFilter(Script(PayAndFailOnceAsync), key: "order-17");
        Assert.Equal((5, 1), (await Probe("bank").Balance(), await Probe("a").Balance()));
    });

    [Fact]
    public void It_retries_a_call_that_was_not_executed() => Run(WithFilter(RetryAsync), async () =>
    {
        await ThroughFilter(Script(me => me.State.Cents = ++_runs > 1 ? 1 : throw new TimeoutException()));
        Assert.Equal(1, await Probe("a").Balance());
    });

    [Fact]
    public void A_filter_with_a_timeout_of_its_own_joins_the_call_in_flight() => Run(
        WithFilter(async next =>
        {
            if (await Record.ExceptionAsync(() => next().WaitAsync(TimeSpan.FromSeconds(1), Cluster.Time)) is TimeoutException) await next();
        }),
        async () =>
        {
            await ThroughFilter(Script(async me =>
            {
                await me.Delay(1_500);
                me.State.Cents += 5;
            }));
            Assert.Equal(5, await SettledAsync("a"));
        });

    static async Task RetryAsync(Func<Task> next)
    {
        if (await Record.ExceptionAsync(next) is not null) await next();
    }

    static Func<GrainKinds, GrainKinds> WithFilter(Func<Func<Task>, Task> body) => kinds => kinds.AddFilter(new Filter(body));

    /// <summary>Calls the grain "a" from a node, whose outgoing filters apply.</summary>
    Task ThroughFilter(int script, string? key = null) =>
        Probe("outer").Plain(Script(me => (key is null ? me.Grains : me.Grains.Once(key)).Probe("a").Plain(script)));

    async Task PayAndFailOnceAsync(ProbeGrain me)
    {
        await me.Probe("bank").Add(5);
        me.State.Cents += ++_runs > 1 ? 1 : throw new TimeoutException();
    }

    sealed class Filter(Func<Func<Task>, Task> body) : IOutgoingGrainFilter
    {
        public Task InvokeAsync(OutgoingGrainCall call, Func<Task> next) => body(next);
    }
}
