using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public static class OrderEvents
{
    public sealed record Deleted(string Id);
}

public static class UserEvents
{
    public sealed record Deleted(string Id);
}

/// <summary>Event types with the same name are not mistaken for one another.</summary>
public sealed class EventTypeTests : RuleTest
{
    readonly List<object> _handled = [];

    public EventTypeTests() => Options = Options with { Grains = new() { MaxDeploymentWait = TimeSpan.FromSeconds(1) } };

    [Fact]
    public void An_event_does_not_run_the_handler_of_another_type() => Run(AddAuditor(handlesOrders: false), async () =>
    {
        await PublishBoth();
        Assert.Equal([new UserEvents.Deleted("ann")], _handled);
        Assert.Single(Cluster.DeadLetters);
    });

    [Fact]
    public void A_grain_can_handle_both_types() => Run(AddAuditor(handlesOrders: true), async () =>
    {
        await PublishBoth();
        Assert.Equal([new OrderEvents.Deleted("17"), new UserEvents.Deleted("ann")], _handled);
    });

    [Fact]
    public void A_reader_does_not_get_an_event_as_another_type() => Run(async () =>
    {
        await Cluster.Client().PublishAsync("audit", new OrderEvents.Deleted("17"));
        var published = await Cluster.Client().ReadTopicAsync("audit", from: 1).FirstAsync();
        Assert.True(published.TryRead<OrderEvents.Deleted>(out _));
        Assert.False(published.TryRead<UserEvents.Deleted>(out _));
    });

    Func<GrainKinds, GrainKinds> AddAuditor(bool handlesOrders) => kinds => kinds.Add("auditor", () => new Auditor(_handled, handlesOrders));

    async Task PublishBoth()
    {
        await Cluster.Client().SubscribeAsync("audit", "auditor", "a");
        await Cluster.Client().PublishAsync("audit", new OrderEvents.Deleted("17"));
        await Cluster.Client().PublishAsync("audit", new UserEvents.Deleted("ann"));
        await Cluster.HealAsync();
    }

    sealed class Auditor : Grain<Money>
    {
        public Auditor(List<object> handled, bool handlesOrders)
        {
            OnEvent<UserEvents.Deleted>(handled.Add);
            if (handlesOrders) OnEvent<OrderEvents.Deleted>(handled.Add);
        }
    }
}
