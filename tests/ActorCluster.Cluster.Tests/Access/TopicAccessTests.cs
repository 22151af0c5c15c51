using System.Net;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>A token that is limited to kinds reaches no other kind through a topic.</summary>
[Collection(TokensCollection.Name)]
public sealed class TopicAccessTests(GuardedApis cluster)
{
    static readonly GrainRef Other = new() { Kind = "counter", Identity = "outside" };

    static readonly Dictionary<string, IMessage> Requests = new(StringComparer.Ordinal)
    {
        ["subscribe"] = new TopicSubscribe { Grain = Other },
        ["unsubscribe"] = new TopicUnsubscribe { Grain = Other },
        ["method"] = new TopicPublish { MessageType = "/Shop.ICart/Clear" },
        ["batch"] = new TopicPublish { MessageType = "events:orders" },
        ["relayed-subscribe"] = new TopicPublish { MessageType = TopicSubscribe.Descriptor.FullName },
        ["relayed-publish"] = new TopicPublish { MessageType = TopicPublish.Descriptor.FullName },
        ["notice"] = new TopicPublish { MessageType = Undelivered.Descriptor.FullName },
    };

    public static TheoryData<string> Names => [.. Requests.Keys];

    [Theory, MemberData(nameof(Names))]
    public async Task A_request_beyond_the_limits_is_rejected_by_every_API(string name)
    {
        var (token, request) = (await CreateTokenAsync($"topic-{name}"), Requests[name]);
        await using var client = await cluster.ConnectAsync(token, node: 0);
        await AssertRefusedAsync(() => request is TopicPublish
            ? client.Grains.CallAsync<TopicPublished>("topic", name, request)
            : client.Grains.CallAsync<TopicSubscribers>("topic", name, request));

        using var http = cluster.Http(0, token);
        foreach (var method in (string[])[request.Descriptor.FullName, request.Descriptor.Name.ToUpperInvariant()])
        {
            using var response = await http.PostAsync($"/v1/grains/topic/{name}/{method}", new StringContent($"{request}"));
            Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        }

        using var channel = GrpcChannel.ForAddress($"http://{cluster.Nodes[0].System.Address}");
        var call = new Protocol.V1.CallGrainRequest { Kind = "topic", Identity = name, Method = request.Descriptor.Name };
        call.Protobuf = request.ToByteString();
        var grains = new Protocol.V1.Grains.GrainsClient(channel);
        var error = await Assert.ThrowsAsync<RpcException>(() => grains.CallAsync(call, cluster.GrpcAs(token)).ResponseAsync);
        Assert.Equal(StatusCode.PermissionDenied, error.StatusCode);
    }

    [Fact]
    public async Task A_transaction_has_the_same_limits()
    {
        await using var client = await cluster.ConnectAsync(await CreateTokenAsync("topic-transaction"), node: 0);
        await AssertRefusedAsync(() => client.RunTransactionAsync(() => client.SubscribeAsync("joined", Other.Kind, Other.Identity)));
    }

    [Fact]
    public async Task The_token_subscribes_its_own_kinds_and_publishes_events()
    {
        var token = await CreateTokenAsync("topic-own");
        using var http = cluster.Http(0, token);
        using var body = new StringContent("""{"grain":{"kind":"board","identity":"subscriber"}}""");
        (await http.PostAsync("/v1/grains/topic/own/TopicSubscribe", body)).EnsureSuccessStatusCode();
        await using var client = await cluster.ConnectAsync(token, node: 0);
        await client.PublishAsync("own", new CounterAdd { Amount = 3 });
        await UntilAsync(async () => (await client.Grains.CallAsync<CounterValue>("board", "subscriber", new CounterGet())).Value == 3);
        Assert.Equal(0u, (await client.UnsubscribeAsync("own", "board", "subscriber")).Count);
    }

    [Fact]
    public async Task A_writer_publishes_to_a_keyed_topic_and_only_an_operator_manages_it()
    {
        await using var me = await cluster.ConnectAsync("operator", node: 0);
        await cluster.CreateTokenAsync("topic-keyed", AccessRole.Writer);
        await using var writer = await cluster.ConnectAsync("topic-keyed", node: 0);
        var topic = new KeyedTopic("keyed") { Shards = 1 };
        await writer.PublishAsync(topic, "a", new CounterAdd { Amount = 3 });
        Assert.Equal(3, (await writer.ReadTopicAsync<CounterAdd>(topic, "a", from: 1, Soon).FirstAsync()).Value.Amount);
        Assert.Equal(1ul, (await new TopicOperations(me).GetStatusAsync("keyed")).Events);

        await AssertRefusedAsync(() => new TopicOperations(writer).GetStatusAsync("keyed"));
        using var http = cluster.Http(0, "topic-keyed");
        foreach (var request in (IMessage[])[new TopicRetry(), new TopicRewind(), new TopicRemove(), new TopicSourceSeek(), new OutboxReceipt()])
        {
            await AssertRefusedAsync(() => writer.Grains.CallAsync<Google.Protobuf.WellKnownTypes.Empty>("topic-shard", "keyed/0", request));
            using var response = await http.PostAsync($"/v1/grains/topic-shard/keyed%2F0/{request.Descriptor.Name}", new StringContent("{}"));
            Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        }
    }

    static async Task AssertRefusedAsync(Func<Task> call) =>
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAsync<NotExecutedException>(call)).Code);

    async Task<string> CreateTokenAsync(string name)
    {
        await cluster.CreateTokenAsync(name, AccessRole.Writer, new AccessLimits { Kinds = { "topic", "board" } });
        return name;
    }
}
