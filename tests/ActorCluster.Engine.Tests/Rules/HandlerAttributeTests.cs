using ActorCluster.Engine.Tests.Grains;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>An attribute takes effect on a service override and on a handler delegate, as it does on an interface method.</summary>
public sealed class HandlerAttributeTests : RuleTest
{
    [Fact]
    public void A_service_override_can_start_a_transaction() => Run(kinds => kinds.Add<DecliningCart>("cart"), async () =>
    {
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.Cart("ann").PayAsync(new Card()));
        Assert.Equal(0, await Probe("a").Balance());
    });

    [Fact]
    public void A_service_override_can_require_a_transaction() => Run(kinds => kinds.Add<DecliningCart>("cart"), async () =>
    {
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.Cart("ann").AddAsync(new Item()));
        var total = await Client.RunTransactionAsync(() => Client.Cart("ann").AddAsync(new Item { Price = 5 }));
        Assert.Equal(5, total.Price);
    });

    [Theory]
    [InlineData("method")]
    [InlineData("method with a token")]
    [InlineData("lambda")]
    public void An_event_handler_can_start_a_transaction(string form) => Run(kinds => kinds.Add("payroll", () => new Payroll(form)), async () =>
    {
        await Cluster.Client().SubscribeAsync("wages", "payroll", "ann");
        await Cluster.Client().PublishAsync("wages", new WageEarned(100));
        await Cluster.HealAsync();
        Assert.Equal(100, await Probe("a").Balance());
    });

    [Fact]
    public void A_message_handler_can_start_a_transaction() => Run(AddDesk, async () =>
    {
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => CallDesk(new Charge()));
        Assert.Equal(0, await Probe("a").Balance());
    });

    [Fact]
    public void A_message_handler_can_be_read_only() => Run(AddDesk, () =>
        Assert.ThrowsAnyAsync<RequestFailedException>(() => CallDesk(new Expire())));

    [Fact]
    public void A_message_handler_can_be_reentrant() => Run(AddDesk, async () =>
    {
        await CallDesk(new Ship());
        var start = Cluster.Time.GetTimestamp();
        await InParallel(10, _ => CallDesk(new Ship()));
        Assert.InRange(Cluster.Time.GetElapsedTime(start).TotalMilliseconds, 100, 500);
    });

    GrainKinds AddDesk(GrainKinds kinds) => kinds.Add("desk", () => new Desk(Delay));

    Task CallDesk(Google.Protobuf.IMessage message) => Cluster.Client().CallAsync<Empty>("desk", "ann", message);

    public sealed record WageEarned(int Cents);

    sealed class DecliningCart : CartBase<CartState>
    {
        [Transaction(TransactionOption.Join)]
        protected override Total Add(Item item) => new() { Price = item.Price };

        [Transaction]
        protected override async Task<Total> PayAsync(Card card, CancellationToken ct)
        {
            await Grains.Probe("a").Add(100);
            throw new InvalidOperationException("The card was declined.");
        }
    }

    sealed class Payroll : Grain<Money>
    {
        int _attempts;

        public Payroll(string form)
        {
            if (form == "method") OnEvent<WageEarned>(Handle);
            else if (form == "lambda") OnEvent<WageEarned>([Transaction] (wage) => Credit(wage));
            else OnEvent<WageEarned>(HandleWithToken);
        }

        [Transaction]
        Task Handle(WageEarned wage) => Credit(wage);

        [Transaction]
        Task HandleWithToken(WageEarned wage, CancellationToken ct) => Credit(wage);

        async Task Credit(WageEarned wage)
        {
            await Grains.Probe("a").Add(wage.Cents);
            if (++_attempts < 3) throw new InvalidOperationException("The payroll is not ready.");
        }
    }

    sealed class Desk : Grain<Money>
    {
        public Desk(Func<int, Task> delay)
        {
            On<Charge>(Decline);
            On<Expire>([ReadOnly] (_) => State.Cents++);
            On<Ship>([Reentrant] (_) => delay(100));
        }

        [Transaction]
        async Task Decline(Charge charge)
        {
            await Grains.Probe("a").Add(100);
            throw new InvalidOperationException("The charge was declined.");
        }
    }
}
