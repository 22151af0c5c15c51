using ActorCluster.Grains.BuiltIn;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests.Collections;

/// <summary>Tests topics whose subscribers have moved from the state to a durable dictionary.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class LargeTopicTests
{
    static readonly int Subscribers = Sweep.Size("TOPIC_SUBSCRIBERS", usual: 2_500, large: 100_000);

    readonly CollectionRig _rig = new(create: () => new TopicGrain());
    readonly Dictionary<string, List<string>> _received = [];
    int _continuations;

    /// <summary>Starts with a full topic, as release 0.2.0 has stored it.</summary>
    public LargeTopicTests()
    {
        var subscribers = Enumerable.Range(0, TopicGrain.MaxSubscribers).Select(i => new TopicSubscriber { Grain = GrainOf(i) });
        var state = new TopicState { Subscribers = { subscribers } }.ToByteString();
        var command = new GrainCommand { Kind = "kind", Identity = "a", Epoch = Epoch.None.ToMessage(), HasState = true, State = state };
        Assert.Null(_rig.Part.Apply(command, CollectionRig.NextEntry()).Failure);
        _rig.Activate();
    }

    [Fact]
    public void Every_subscriber_receives_its_events_once_and_in_order_while_the_topic_grows()
    {
        Publish("1");
        Assert.InRange(_received.Count, 1, TopicGrain.MaxSubscribers - 1); // The subscribers move in the middle of this event.
        for (var i = TopicGrain.MaxSubscribers; i < Subscribers; i++) Assert.Equal(i + 1u, Subscribe(i).Count);
        Assert.InRange(_rig.LastEntryBytes, 1, 2000);
        Assert.Equal((uint)Subscribers, Subscribe(5).Count);
        Assert.Equal((uint)Subscribers, Publish("2").Subscribers);
        Publish("3");
        Deliver();
        Call<TopicSubscribers>(new TopicUnsubscribe { Grain = GrainOf(7) });
        Publish("4");
        Deliver();

        Assert.Equal(Subscribers, _received.Count);
        for (var i = 0; i < Subscribers; i++)
            Assert.Equal(i == 7 ? "123" : i < TopicGrain.MaxSubscribers ? "1234" : "234", string.Concat(_received[$"{i}"]));

        var listed = new List<string>();
        for (var get = new TopicGet(); get is not null;)
        {
            var page = Call<TopicSubscribers>(get);
            listed.AddRange(page.Grains.Select(grain => grain.Identity));
            get = page.ContinueAfter is { } after ? new TopicGet { After = after } : null;
        }

        Assert.Equal(_received.Keys.Where(identity => identity != "7").Order(StringComparer.Ordinal), listed);
        if (Subscribers < TopicGrain.SubscriberLimit) return;
        Subscribe(7);
        CollectionRig.Failed(_rig.Call(new TopicSubscribe { Grain = GrainOf(-1) }), "limit of 100000 subscribers");
    }

    static GrainRef GrainOf(int number) => new() { Kind = "reader", Identity = $"{number}" };

    TopicSubscribers Subscribe(int number) => Call<TopicSubscribers>(new TopicSubscribe { Grain = GrainOf(number) });

    TopicPublished Publish(string text) =>
        Call<TopicPublished>(new TopicPublish { MessageType = "text", Message = ByteString.CopyFromUtf8(text.PadRight(500)) });

    /// <summary>Delivers the topic's messages to itself, each to a new activation.</summary>
    void Deliver()
    {
        for (; _continuations > 0; _continuations--)
        {
            _rig.Activate();
            Call<IMessage>(new TopicDeliver());
        }
    }

    T Call<T>(IMessage message)
    {
        var result = _rig.Call(message);
        CollectionRig.Succeeded(result);
        foreach (var sent in result.Effects?.Messages ?? [])
        {
            if (sent.Kind == TopicGrain.KindName) _continuations++;
            else if (!_received.TryAdd(sent.Identity, [TextOf(sent)])) _received[sent.Identity].Add(TextOf(sent));
        }

        return (T)result.Reply!;

        static string TextOf(OutgoingMessage sent) => sent.Message.ToStringUtf8().TrimEnd();
    }
}
