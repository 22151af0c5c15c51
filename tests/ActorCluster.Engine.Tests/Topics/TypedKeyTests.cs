using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Topics;

public interface IKeyedTally : IGrainWithGuidKey, IGrainWithIntegerKey
{
    Task Announce(Guid id, long number);

    Task<int> Count();
}

public sealed class TypedKeyTests : RuleTest
{
    static readonly KeyedTopic Topic = new("tallies");
    static readonly Guid Id = new("0f8fad5b-d9cb-469f-a165-70867728950e");
    static readonly Posting Event = new("test", 1);

    [Fact]
    public void A_typed_key_reaches_the_grain_that_GetGrain_returns() => Run(kinds => kinds.Add<KeyedTallyGrain>("keyedtally"), async () =>
    {
        var position = (await Client.PublishAsync(Topic, Id, Event)).Position;
        await Client.PublishAsync(Topic, -7, Event);
        await Client.PublishAsync(Topic, [new KeyedEvent(Id, Event), new KeyedEvent(-7, Event)]);
        await Client.KeyedTally("announcer").Announce(Id, -7);
        await Delay(5_000);

        Assert.Equal(3, await Client.GetGrain<IKeyedTally>(Id).Count());
        Assert.Equal(3, await Client.GetGrain<IKeyedTally>(-7).Count());
        Assert.Equal(Event, (await Client.ReadTopicAsync<Posting>(Topic, Id, position).FirstAsync()).Value);
    });

    sealed class KeyedTallyGrain : Grain<Money>, IKeyedTally
    {
        public KeyedTallyGrain() => OnEvents<Posting>(Topic, events => State.Cents += events.Count);

        public Task Announce(Guid id, long number)
        {
            Publish(Topic, id, Event);
            Publish(Topic, number, Event);
            return Task.CompletedTask;
        }

        public Task<int> Count() => Task.FromResult(State.Cents);
    }
}
