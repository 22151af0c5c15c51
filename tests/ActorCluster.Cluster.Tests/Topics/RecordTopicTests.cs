using System.Text;
using ActorCluster.Client;
using ActorCluster.Cluster.Tests.Observers;
using ActorCluster.Grains;
using ActorCluster.Grains.BuiltIn;
using ActorCluster.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests.Topics;

/// <summary>Topics whose events are C# records.</summary>
public sealed class RecordTopicTests(Bulletins cluster) : IClassFixture<Bulletins>
{
    ActorClusterClient Client => cluster.Client;

    [Fact]
    public async Task Records_from_clients_and_grains_reach_subscribers_and_readers_in_order()
    {
        var (ann, bob) = (Client.Postman("ann"), Client.Postman("bob"));
        await Client.SubscribeAsync("parcels", ann);
        await Client.PublishAsync("parcels", new ParcelSent("p", 2.5m));
        await bob.Deliver("parcels", "p");

        ParcelEvent[] expected = [new ParcelSent("p", 2.5m), new ParcelDelivered("p", bob)];
        Assert.Equal(expected, await UntilAsync(ann.Events, events => events.Count == 2));
        var read = await Client.ReadTopicAsync<ParcelEvent>("parcels", from: 1, Soon).Take(2).ToListAsync();
        Assert.Equal([(1UL, expected[0]), (2UL, expected[1])], read.Select(one => (one.Position, one.Value)));
        Assert.Empty(await ((ParcelDelivered)read[1].Value).By.Events());
        Assert.Equal(0U, (await Client.UnsubscribeAsync("parcels", ann)).Count);
    }

    [Fact]
    public async Task An_event_survives_a_move_and_a_rename_of_its_type()
    {
        await Client.SubscribeAsync("renamed", Client.Postman("renamed"));
        // A publisher whose type has moved sends the same name, with the discriminator of a type that has no such name here.
        await Client.PublishAsync("moved", new Old.PackageSent("p", 1));
        var moved = (await Client.ReadTopicAsync("moved", 1, Soon).FirstAsync()).Message;
        await Client.Grains.CallAsync<TopicPublished>("topic", "renamed", new TopicPublish { MessageType = "event:ParcelSent", Message = moved });
        foreach (var old in new object[] { new Old.Pinned("p", 1), new Old.PackageSent("p", 1) })
            await Client.PublishAsync("renamed", old);
        var expected = Enumerable.Repeat(new ParcelSent("p", 1), 3).ToList();
        Assert.Equal<ParcelEvent>(expected, await UntilAsync(Client.Postman("renamed").Events, events => events.Count == 3));
        Assert.Equal(expected, await Client.ReadTopicAsync<ParcelSent>("renamed", 1, Soon).Take(3).Select(one => one.Value).ToListAsync());
    }

    [Fact]
    public async Task A_reader_does_not_skip_another_type_or_default_a_renamed_property()
    {
        await Client.PublishAsync("mixed", "text");
        await Client.PublishAsync("mixed", new Old.InGrams("p", 7));
        Assert.Contains("'event:String'", (await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync<ParcelSent>("mixed", 1))).Message);
        Assert.Contains("Grams", (await Assert.ThrowsAnyAsync<Exception>(() => ReadAsync<ParcelSent>("mixed", 2))).Message);
        Assert.Equal("text", await ReadAsync<string>("mixed", 1));
    }

    [Fact]
    public async Task A_protobuf_event_keeps_its_name_and_bytes()
    {
        var message = new CounterAdd { Amount = 3 };
        await Client.SubscribeAsync("protobuf", Client.Postman("protobuf"));
        await Client.PublishAsync("protobuf", (object)message);
        var stored = await Client.ReadTopicAsync("protobuf", 1, Soon).FirstAsync();
        Assert.Equal((CounterAdd.Descriptor.FullName, message.ToByteString()), (stored.MessageType, stored.Message));
        Assert.Equal(message, await ReadAsync<CounterAdd>("protobuf", 1));
        await UntilAsync(Client.Postman("protobuf").Events, events => events is [ParcelSent { Weight: 3 }]);
    }

    [Fact]
    public async Task An_event_that_would_not_arrive_unchanged_is_rejected()
    {
        Assert.Contains("Then", (await Assert.ThrowsAsync<NotSupportedException>(() => Client.PublishAsync("bad", new Callback(() => { })))).Message);
        await Assert.ThrowsAsync<NotSupportedException>(() => Client.PublishAsync("bad", new { Id = 1 }));
        await Assert.ThrowsAsync<ArgumentException>(() => Client.PublishAsync("bad", new ParcelSent(new string('x', GrainTopics.MaxEventBytes), 1)));
        Assert.Equal(1UL, (await Client.GetSubscribersAsync("bad")).NextPosition);
    }

    [Fact]
    public async Task The_handler_of_an_event_is_described_and_takes_json_like_a_method()
    {
        var api = new NodeOperations(cluster.Node).Grains!;
        Assert.Contains("event:ParcelSent", Encoding.UTF8.GetString(api.Description.Span));
        Assert.Equal(ErrorCode.InvalidArgument, (await SendAsync("null")).Failure?.Code);
        Assert.Null((await SendAsync("""{"Id":"p","Weight":2}""")).Failure);
        Assert.Equal([new ParcelSent("p", 2)], await Client.Postman("json").Events());

        ValueTask<(ByteString Reply, Failure? Failure)> SendAsync(string json) =>
            api.CallAsync("postman", "json", "event:ParcelSent", ByteString.CopyFromUtf8(json), false, "", false, Soon);
    }

    [Theory]
    [InlineData(TopicGrain.MaxEvents + 1, 1)]
    [InlineData(5, TopicGrain.MaxEventBytes / 4)]
    public async Task Past_the_limits_of_the_state_a_subscriber_and_a_late_reader_get_everything(int count, int length)
    {
        var topic = $"long-{count}";
        await Client.SubscribeAsync(topic, Client.Postman(topic));
        foreach (var chunk in Enumerable.Range(0, count).Chunk(100))
            await Task.WhenAll(chunk.Select(i => Client.PublishAsync(topic, new ParcelSent(new string('x', length), i))));
        Assert.Distinct(await Client.ReadTopicAsync<ParcelSent>(topic, 1, Soon).Take(count).Select(e => e.Value).ToListAsync());

        // Each event rewrites the subscriber's growing state, so the timeout applies to its progress and not to the whole delivery.
        for (var received = 100; received < count; received += 100)
            await UntilAsync(Client.Postman(topic).Events, events => events.Count >= received);
        Assert.Distinct(await UntilAsync(Client.Postman(topic).Events, events => events.Count == count));
    }

    async Task<T> ReadAsync<T>(string topic, ulong from) => (await Client.ReadTopicAsync<T>(topic, from, Soon).FirstAsync()).Value;

    sealed record Callback(Action Then);

    /// <summary>The same event in other versions of an application.</summary>
    static class Old
    {
        public sealed record PackageSent(string Id, decimal Weight);

        [WireName("ParcelSent")]
        public sealed record Pinned(string Id, decimal Weight);

        [WireName("ParcelSent")]
        public sealed record InGrams(string Id, decimal Grams);
    }
}

public abstract record ParcelEvent(string Id);

[WireAlias("PackageSent")]
public sealed record ParcelSent(string Id, decimal Weight) : ParcelEvent(Id);

public sealed record ParcelDelivered(string Id, IPostman By) : ParcelEvent(Id);

public interface IPostman : IGrain
{
    Task Deliver(string topic, string id);

    [ReadOnly]
    Task<List<ParcelEvent>> Events();
}

public sealed class PostmanGrain : Grain<List<ParcelEvent>>, IPostman
{
    public PostmanGrain()
    {
        OnEvent<ParcelEvent>(parcel => State.Add(parcel));
        OnEvent<CounterAdd>(async add =>
        {
            await Task.Yield();
            State.Add(new ParcelSent("", add.Amount));
        });
    }

    public Task Deliver(string topic, string id)
    {
        Publish(topic, new ParcelDelivered(id, this));
        return Task.CompletedTask;
    }

    public Task<List<ParcelEvent>> Events() => Task.FromResult(State);
}
