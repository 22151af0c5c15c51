using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public interface IMember : IGrain
{
    Task Join();

    Task Leave(int afterMs);
}

/// <summary>A kind can end the subscriptions of a grain together with its state.</summary>
public sealed class SubscriptionLifetimeTests : RuleTest
{
    const string Topic = "bonuses";

    IMember Ann => Client.Member("ann");

    int Stored => Cluster.State<Money>("member", "ann").Cents;

    [Theory]
    [InlineData(true, true, 0)]
    [InlineData(true, false, 0)]
    [InlineData(false, true, 10)]
    public void The_option_keeps_an_event_from_storing_a_deleted_grain_again(bool unsubscribes, bool joinsItself, int expected) => Run(
        AddMember(unsubscribes),
        async () =>
        {
            if (joinsItself) await Ann.Join();
            else await Cluster.Client().SubscribeAsync(Topic, "member", "ann");
            await Publish(1);
            Assert.Equal(1, Stored);
            await Ann.Leave(0);
            await Publish(10);
            Assert.Equal(expected, Stored);
            Assert.Empty(Cluster.DeadLetters);
        });

    [Fact]
    public void An_event_that_is_in_flight_does_not_store_a_deleted_grain_again() => Run(AddMember(unsubscribes: true), async () =>
    {
        await Ann.Join();
        await Publish(1);
        var leaving = Ann.Leave(afterMs: 1_000);
        await Delay(100);
        await Task.WhenAll(leaving, Publish(10));
        Assert.Equal(0, Stored);
    });

    [Fact]
    public void A_deleted_grain_can_subscribe_again() => Run(AddMember(unsubscribes: true), async () =>
    {
        await Ann.Join();
        await Publish(1);
        await Ann.Leave(0);
        await Ann.Join();
        await Publish(10);
        Assert.Equal(10, Stored);
    });

    Func<GrainKinds, GrainKinds> AddMember(bool unsubscribes) =>
        kinds => kinds.Add("member", () => new MemberGrain(Delay), new GrainKindOptions { UnsubscribeOnDelete = unsubscribes });

    /// <summary>Publishes after earlier messages have arrived, and waits for the delivery.</summary>
    async Task Publish(int cents)
    {
        await Cluster.HealAsync();
        await Cluster.Client().PublishAsync(Topic, new Bonus(cents));
        await Cluster.HealAsync();
    }

    public sealed record Bonus(int Cents);

    sealed class MemberGrain : Grain<Money>, IMember
    {
        readonly Func<int, Task> _delay;

        public MemberGrain(Func<int, Task> delay)
        {
            _delay = delay;
            OnEvent<Bonus>(bonus => State.Cents += bonus.Cents);
        }

        public async Task Join() => Subscribe(Topic);

        public async Task Leave(int afterMs)
        {
            await _delay(afterMs);
            DeleteState();
        }
    }
}
