using ActorCluster.Grains.BuiltIn;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Proto.Cluster;

namespace ActorCluster.Grains.Tests;

public class TopicTests
{
    static readonly Epoch First = new(1, 1, 2);

    /// <summary>Runs the topic's turns and routes their messages: immediately to the topic itself, and into a list for other grains.</summary>
    sealed class Topic
    {
        readonly GrainTurns _turns = new(new TopicGrain(), "topic", "news", First, StoredGrain.New);
        ulong _version;

        public Dictionary<string, List<string>> Got { get; } = [];

        public int Turns { get; private set; }

        public T Ask<T>(IMessage message) where T : IMessage<T>, new()
        {
            var result = Run(message);
            Assert.Null(result.Failure);
            var reply = new T();
            reply.MergeFrom(result.ReplyBytes);
            return reply;
        }

        public TurnResult Run(IMessage message)
        {
            Turns++;
            var (request, refused) = _turns.Read(new GrainCall { MessageType = message.Descriptor.FullName, Message = message.ToByteString() });
            Assert.Null(refused);
            var result = _turns.Run(request!, DateTimeOffset.UnixEpoch);
            if (!result.ChangesSomething) return result;
            _turns.Committed(result, ++_version);
            foreach (var sent in result.Effects?.Messages ?? [])
            {
                if (sent.Kind == "topic") Run(new TopicDeliver());
                else (Got.TryGetValue(sent.Identity, out var list) ? list : Got[sent.Identity] = []).Add(sent.Message.ToStringUtf8());
            }

            return result;
        }

        public TopicPublished Publish(string text, int bytes = 0) =>
            Ask<TopicPublished>(new TopicPublish { MessageType = "text", Message = ByteString.CopyFromUtf8(text.PadRight(bytes, '.')) });

        public void Subscribe(string identity) =>
            Ask<TopicSubscribers>(new TopicSubscribe { Grain = new GrainRef { Kind = "k", Identity = identity } });

        public void Unsubscribe(string identity) =>
            Ask<TopicSubscribers>(new TopicUnsubscribe { Grain = new GrainRef { Kind = "k", Identity = identity } });
    }

    [Fact]
    public void E71_An_unsubscribed_grain_gets_no_more_events_and_the_subscriber_count_is_returned()
    {
        var topic = new Topic();
        Assert.Equal(0u, topic.Publish("nobody").Subscribers);
        topic.Subscribe("a");
        topic.Subscribe("b");
        topic.Subscribe("a");
        Assert.Equal(2u, topic.Publish("both").Subscribers);
        topic.Unsubscribe("a");
        Assert.Equal((3ul, 1u), (topic.Publish("one").Position, topic.Publish("one").Subscribers));
        Assert.Equal(["both"], topic.Got["a"]);
        Assert.Equal(["both", "one", "one"], topic.Got["b"]);
    }

    [Fact]
    public void E71_An_invalid_event_is_rejected_with_the_reason()
    {
        var topic = new Topic();
        Assert.Contains("message_type", topic.Run(new TopicPublish()).Failure!.Message, StringComparison.Ordinal);
        var large = new TopicPublish { MessageType = "text", Message = ByteString.CopyFrom(new byte[GrainTopics.MaxEventBytes + 1]) };
        Assert.Contains("65537 bytes", topic.Run(large).Failure!.Message, StringComparison.Ordinal);
        Assert.Contains("grain is missing", topic.Run(new TopicSubscribe()).Failure!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void More_subscribers_than_one_turn_can_serve_get_all_events_in_order()
    {
        var topic = new Topic();
        for (var i = 0; i < TopicGrain.MaxSubscribers; i++) topic.Subscribe($"{i}");
        Assert.Contains(
            "has reached its limit",
            topic.Run(new TopicSubscribe { Grain = new GrainRef { Kind = "k", Identity = "one more" } }).Failure!.Message,
            StringComparison.Ordinal);
        var before = topic.Turns;
        topic.Publish("1", 1_000);
        topic.Publish("2", 1_000);
        Assert.True(topic.Turns > before + 4);
        Assert.Equal(TopicGrain.MaxSubscribers, topic.Got.Count);
        Assert.All(topic.Got.Values, got => Assert.Equal(["1", "2"], got.Select(g => g.TrimEnd('.'))));
    }

    [Fact]
    public void The_newest_events_are_kept_for_readers()
    {
        var topic = new Topic();
        for (var i = 0; i < 20; i++) topic.Publish($"{i}", 10_000);
        var all = topic.Ask<TopicEvents>(new TopicRead { From = 1 });
        Assert.Equal((0, 8ul, 21ul), (all.Events.Count, all.FirstPosition, all.NextPosition));
        Assert.Equal([19ul, 20], topic.Ask<TopicEvents>(new TopicRead { From = 19 }).Events.Select(e => e.Position));
    }

    [Fact]
    public async Task E72_Grains_subscribe_and_publish_and_a_reader_follows_from_a_position()
    {
        await using var cluster = await TestCluster.StartAsync(kinds: () => new GrainKinds().Add<JournalGrain>("journal").Add<NewsGrain>("news"));
        var node = cluster.Nodes[0].Runtime.Grains;
        await node.SubscribeAsync("news", "journal", "a", TestCluster.Soon());
        await node.CallAsync<Empty>("news", "b", new BoolValue { Value = true }, TestCluster.Soon()); // the grain subscribes itself
        using var again = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while ((await node.GetSubscribersAsync("news", TestCluster.Soon())).Grains.Count < 2) await again.WaitForNextTickAsync(TestCluster.Soon());

        for (var i = 1; i <= 3; i++)
            Assert.Equal((ulong)i, (await node.PublishAsync("news", new StringValue { Value = $"{i}" }, TestCluster.Soon())).Position);
        await node.CallAsync<Empty>("news", "b", new Int32Value { Value = 4 }, TestCluster.Soon()); // publishes
        var read = new List<string>();
        await foreach (var one in cluster.Nodes[1].Runtime.Grains.ReadTopicAsync("news", 2, TestCluster.Soon()))
        {
            read.Add(StringValue.Parser.ParseFrom(one.Message).Value);
            if (read.Count == 3) break;
        }

        Assert.Equal(["2", "3", "4"], read);
        foreach (var subscriber in new[] { ("journal", "a"), ("news", "b") })
        {
            FieldMask got;
            while ((got = await node.CallAsync<FieldMask>(subscriber.Item1, subscriber.Item2, new Empty(), TestCluster.Soon())).Paths.Count < 4)
                await again.WaitForNextTickAsync(TestCluster.Soon());
            Assert.Equal(["1", "2", "3", "4"], got.Paths);
        }

        for (var i = 0; i < 5; i++)
            await node.PublishAsync("large", new BytesValue { Value = ByteString.CopyFrom(new byte[60_000]) }, TestCluster.Soon());
        Assert.Equal([1ul, 2, 3, 4, 5], await node.ReadTopicAsync("large", 1, TestCluster.Soon()).Take(5).Select(e => e.Position).ToListAsync());
    }

    [Fact]
    public async Task A_waiting_reader_is_released_by_the_commit_of_the_next_event()
    {
        await using var cluster = await TestCluster.StartAsync(partitions: 1);
        var leader = cluster.LeaderOf("news");
        await leader.Runtime.Grains.PublishAsync("news", new StringValue { Value = "old" }, TestCluster.Soon());
        var topic = await leader.Cluster.GetAsync("news", "topic", TestCluster.Soon());
        var forAnHour = new GrainCall
        {
            MessageType = TopicWait.Descriptor.FullName,
            Message = new TopicWait { From = 2 }.ToByteString(),
            TimeLeftMs = 3_600_000,
        };

        // It is in the topic's mailbox before the event is published.
        var waiting = leader.System.Root.RequestAsync<GrainReply>(topic!, forAnHour, TestCluster.Soon());
        await leader.Runtime.Grains.PublishAsync("news", new StringValue { Value = "new" }, TestCluster.Soon());

        var told = Assert.Single(TopicEvents.Parser.ParseFrom((await waiting).Message).Events);
        Assert.Equal((2ul, "new"), (told.Position, StringValue.Parser.ParseFrom(told.Message).Value));
    }

    [Fact]
    public async Task A_reader_waits_through_the_loss_of_the_topics_node_until_it_is_cancelled()
    {
        await using var cluster = await TestCluster.StartAsync(partitions: 1);
        var leader = cluster.LeaderOf("news");
        var grains = cluster.Nodes.First(node => node != leader).Runtime.Grains;
        using var enough = new CancellationTokenSource(TestCluster.Patience);
        await using var reader = grains.ReadTopicAsync("news", 1, enough.Token).GetAsyncEnumerator();

        var first = reader.MoveNextAsync();
        await cluster.KillAsync(leader);
        await grains.PublishAsync("news", new StringValue { Value = "after" }, TestCluster.Soon());
        Assert.True(await first);
        Assert.Equal(1ul, reader.Current.Position);

        var second = reader.MoveNextAsync().AsTask();
        await enough.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
    }

    sealed class NewsGrain : ReplicatedGrain<FieldMask>
    {
        public NewsGrain()
        {
            On<BoolValue>(_ => Subscribe("news"));
            On<Int32Value>(number => Publish("news", new StringValue { Value = $"{number.Value}" }));
            On<StringValue>(text => State.Paths.Add(text.Value));
            On<Empty>(_ => State);
        }
    }
}
