using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Nested;

public interface ICardGateway : IGrain
{
    /// <summary>Calls an outside API, stores nothing, and returns the number of payments so far.</summary>
    [AtMostOnce]
    Task<int> Pay();

    Task PayLater();

    [AtMostOnce]
    [OneWay]
    void Tip();

    [AtMostOnce]
    [Transaction]
    Task PayInTransaction();

    [AtMostOnce]
    [ReadOnly]
    Task PayInRead();
}

/// <summary>The runtime never runs a handler with <see cref="AtMostOnceAttribute"/> twice for one call.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class AtMostOnceTests : FailoverTest
{
    const string StartedBefore = "has [AtMostOnce] and has started before";

    Func<Task> _afterPayment = () => Task.CompletedTask;
    int _payments;

    [Theory]
    [InlineData("durable")]
    [InlineData("memory")]
    [InlineData("worker")]
    public void A_call_whose_run_is_lost_fails_as_Unknown(string kind) => Run(AddGateways, async () =>
    {
        // A worker runs on the node that the client takes for the leader.
        await Probe("a").Add(0);
        _afterPayment = () => CrashOnce();
        await AssertUnknownAsync(StartedBefore, Client.CardGateway("a", kind).Pay());
        Assert.Equal(2, await Client.CardGateway("a", kind).Pay());
    });

    [Fact]
    public void So_does_one_on_an_application_node()
    {
        Options = Options with { ApplicationNodes = 2 };
        Run(AddGateways, async () =>
        {
            _afterPayment = () => CrashOnce();
            await AssertUnknownAsync(StartedBefore, Gateway(Client).Pay());
            Assert.Equal(1, _payments);
        });
    }

    [Theory]
    [InlineData(Trigger.Send, true)]
    [InlineData(Trigger.Send, false)]
    [InlineData(Trigger.Reminder, true)]
    [InlineData(Trigger.Reminder, false)]
    public void A_delivery_that_is_lost_or_throws_becomes_a_dead_letter(Trigger trigger, bool isLost) => Run(AddGateways, async () =>
    {
        _afterPayment = () => isLost ? CrashOnce() : throw new TimeoutException();
        await (trigger == Trigger.Send ? Probe("b").Plain(Script(me => me.Send(to => Gateway(to).Pay()))) : Gateway(Client).PayLater());
        await SettledAsync("a");
        Assert.Equal(1, _payments);
        Assert.Contains("[AtMostOnce]", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lost_message_does_not_run_again_after_its_kind_was_missing_for_15_minutes(bool hasWaitedBefore)
    {
        Options = Options with { Nodes = 1, Partitions = 1, Limit = TimeSpan.FromHours(1) };
        Run(kinds => hasWaitedBefore ? kinds : AddGateways(kinds), async () =>
        {
            _afterPayment = () => _payments == 1 ? Delay(60_000) : Task.CompletedTask;
            await Probe("b").Plain(Script(me => me.Send(to => Gateway(to).Pay())));
            await Delay(2_000);
            if (hasWaitedBefore) await Cluster.DeployAsync(0, AddGateways(Probes()));
            while (_payments == 0) await Delay(100);
            await Cluster.DeployAsync(0, Probes());
            await KeepCommittingAsync(15);
            await Cluster.DeployAsync(0, AddGateways(Probes()));
            await SettledAsync("a");
            Assert.Equal(1, _payments);
            Assert.Contains("[AtMostOnce]", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void A_message_that_has_only_waited_for_its_kind_runs()
    {
        Options = Options with { Nodes = 1, Partitions = 1, Limit = TimeSpan.FromHours(1) };
        Run(async () =>
        {
            await Probe("b").Plain(Script(me => me.Send(to => Gateway(to).Pay())));
            await Delay(2_000);
            await Cluster.DeployAsync(0, Probes());
            await KeepCommittingAsync(15);
            await Cluster.DeployAsync(0, AddGateways(Probes()));
            await SettledAsync("a");
            Assert.Equal((1, 0), (_payments, Cluster.DeadLetters.Count));
        });
    }

    [Fact]
    public void A_caller_that_runs_again_gets_the_first_reply() => Run(AddGateways, async () =>
    {
        await Probe("a").Plain(Script(async me =>
        {
            me.State.Cents = await Gateway(me.Grains).Pay();
            await CrashOnce();
        }));
        Assert.Equal((2, 1, 1), (Runs, _payments, await SettledAsync("a")));
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_message_whose_handler_throws_after_such_a_call_is_not_retried(bool isForwarded, bool crashes) => Run(AddGateways, async () =>
    {
        var pay = Script(async me => me.State.Cents = await Gateway(me.Grains).Pay());
        var order = Script(async me =>
        {
            await (isForwarded ? me.Probe("middle").Plain(pay) : Gateway(me.Grains).Pay());
            if (crashes) await CrashOnce();
            throw new TimeoutException();
        });
        await Schedule(Trigger.Send, a => a.Plain(order));
        await SettledAsync("a");
        Assert.Equal(1, _payments);
        Assert.Contains("would run an [AtMostOnce] handler again", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Nor_is_one_whose_handler_throws_without_the_reply(bool isOneWay) => Run(AddGateways, async () =>
    {
        _afterPayment = () => Delay(1_500);
        var order = Script(async me =>
        {
            if (isOneWay) Gateway(me.Grains).Tip();
            else await Gateway(me.Grains).Pay().WaitAsync(TimeSpan.FromMilliseconds(500), Cluster.Time);
            throw new TimeoutException();
        });
        await Schedule(Trigger.Send, a => a.Plain(order));
        await SettledAsync("a");
        Assert.Equal(1, _payments);
        Assert.Contains("would run an [AtMostOnce] handler again", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_message_is_retried_if_its_call_was_rejected() => Run(AddGateways, async () =>
    {
        var attempts = 0;
        var order = Script(me => ++attempts == 1 ? Gateway(me.Grains).PayInRead() : Gateway(me.Grains).Pay());
        await Schedule(Trigger.Send, a => a.Plain(order));
        await SettledAsync("a");
        Assert.Equal((2, 1, 0), (attempts, _payments, Cluster.DeadLetters.Count));
    });

    [Fact]
    public void A_filter_cannot_retry_it() => Run(kinds => AddGateways(kinds).AddFilter(new RetryFilter()), async () =>
    {
        _afterPayment = () => throw new TimeoutException();
        await AssertUnknownAsync(StartedBefore, Gateway(Client).Pay());
        Assert.Equal(1, _payments);
    });

    [Fact]
    public void A_caller_can_handle_its_exception() => Run(AddGateways, async () =>
    {
        _afterPayment = () => throw new TimeoutException();
        await Probe("a").Plain(Script(async me => me.State.Cents = await Record.ExceptionAsync(Gateway(me.Grains).Pay) is null ? 0 : 1));
        Assert.Equal(1, await Probe("a").Balance());
    });

    [Fact]
    public void Calls_with_one_idempotency_key_are_one_call() => Run(AddGateways, async () =>
    {
        Assert.Equal((1, 1), (await Gateway(Client.Once("paid")).Pay(), await Gateway(Client.Once("paid")).Pay()));

        _afterPayment = () => throw new TimeoutException();
        await AssertUnknownAsync(nameof(TimeoutException), Gateway(Client.Once("lost")).Pay());
        await AssertUnknownAsync(StartedBefore, Gateway(Client.Once("lost")).Pay());
        Assert.Equal(2, _payments);
    });

    [Fact]
    public void A_transaction_cannot_call_it() =>
        Run(AddGateways, () => AssertRejectedAsync("transaction", Client.RunTransactionAsync(Gateway(Client).Pay)));

    [Fact]
    public void It_cannot_start_a_transaction() => Run(AddGateways, () => AssertRejectedAsync("transaction", Gateway(Client).PayInTransaction()));

    [Fact]
    public void It_cannot_be_read_only() => Run(AddGateways, () => AssertRejectedAsync("read-only", Gateway(Client).PayInRead()));

    static ICardGateway Gateway(IGrainCaller grains) => grains.CardGateway("a", "durable");

    async Task AssertRejectedAsync(string reason, Task call)
    {
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => call);
        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
        Assert.Equal((OutcomeKind.NotExecuted, 0), (failure.Outcome, _payments));
    }

    GrainKinds AddGateways(GrainKinds kinds) => kinds
        .Add("durable", () => new DurableGateway(this))
        .Add("memory", () => new InMemoryGateway(this))
        .Add("worker", () => new InMemoryGateway(this), new GrainKindOptions { Workers = 2 });

    async Task<int> PayAsync()
    {
        var number = ++_payments;
        await _afterPayment();
        return number;
    }

    sealed class RetryFilter : IIncomingGrainFilter
    {
        public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            if (await Record.ExceptionAsync(next) is not null) await next();
        }
    }

    sealed class DurableGateway(AtMostOnceTests test) : Grain<Money>, ICardGateway
    {
        public Task<int> Pay() => test.PayAsync();

        public void Tip() => test._payments++;

        public Task PayInTransaction() => Pay();

        public Task PayInRead() => Pay();

        public Task PayLater()
        {
            Remind("pay", TimeSpan.Zero, me => Gateway(me).Pay());
            return Task.CompletedTask;
        }
    }

    sealed class InMemoryGateway(AtMostOnceTests test) : InMemoryGrain, ICardGateway
    {
        public Task<int> Pay() => test.PayAsync();

        public void Tip() => throw new NotSupportedException();

        public Task PayInTransaction() => throw new NotSupportedException();

        public Task PayInRead() => throw new NotSupportedException();

        public Task PayLater() => throw new NotSupportedException();
    }
}
