using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Load;

/// <summary>A topic that needs several turns for each event slows its publishers down, and loses none of their events.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class SlowSubscriberTests : RuleTest
{
    const int Subscribers = 6, Events = 16;

    static readonly string Padding = new('x', 60_000);

    public SlowSubscriberTests() => Options = Options with { Partitions = 2, Grains = new() { MaxBacklogBytes = 100_000 } };

    [Fact]
    public void A_publisher_learns_of_the_overload() => RunSubscribed(handlerMs: 3_000, async () =>
    {
        var calls = Enumerable.Range(0, Events).Select(_ => Record.ExceptionAsync(() => Client.PublishAsync("news", new Bulletin(Padding))));
        var failures = (await Task.WhenAll(calls)).OfType<RequestFailedException>().ToList();
        Assert.Equal([(OutcomeKind.NotExecuted, ErrorCode.Overloaded)], failures.Select(failure => (failure.Outcome, failure.Cause)).Distinct());
        await AssertDelivered(Events - failures.Count);
    });

    [Fact]
    public void A_subscriber_can_publish_to_its_own_full_topic() => RunSubscribed(handlerMs: 100, async () =>
    {
        await Client.PublishAsync("news", new Bulletin(Padding, Echoes: 2));
        await AssertDelivered(1 + Subscribers + (Subscribers * Subscribers));
    });

    void RunSubscribed(int handlerMs, Func<Task> scenario) => Run(kinds => kinds.Add("reader", () => new Reader(() => Delay(handlerMs))), async () =>
    {
        await InParallel(Subscribers, i => Client.SubscribeAsync("news", "reader", $"{i}"));
        await scenario();
    });

    async Task AssertDelivered(int events)
    {
        await Delay(120_000);
        Assert.All(Enumerable.Range(0, Subscribers), i => Assert.Equal(events, Cluster.State<Money>("reader", $"{i}").Cents));
    }

    public sealed record Bulletin(string Text, int Echoes = 0);

    sealed class Reader : Grain<Money>
    {
        public Reader(Func<Task> work) => OnEvent<Bulletin>(async (bulletin, _) =>
        {
            await work();
            State.Cents++;
            if (bulletin.Echoes > 0) Publish("news", bulletin with { Echoes = bulletin.Echoes - 1 });
        });
    }
}
