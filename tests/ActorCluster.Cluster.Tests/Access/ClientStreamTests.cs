using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.V1;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Tests the versioned API's stream through a client generated from its .proto file.</summary>
[Collection(TokensCollection.Name)]
public sealed class ClientStreamTests(GuardedApis cluster) : IDisposable
{
    readonly GrpcChannel _channel = GrpcChannel.ForAddress("http://" + cluster.Nodes[0].System.Address);

    public void Dispose() => _channel.Dispose();

    [Fact]
    public void Its_frames_have_the_bytes_of_the_nodes_frames()
    {
        // Only our own callers confirm their reads, so a client of the versioned API gets no stamp and no condition.
        Assert.Equal(FieldsOf(LinkFrame.Descriptor, "ping", "stamp"), FieldsOf(StreamFrame.Descriptor));

        // The versioned API is for clients, so it does not offer the fields of members and application nodes.
        Assert.Equal(FieldsOf(LinkGreeting.Descriptor, "application_secret", "is_reversed", "channel"), FieldsOf(StreamGreeting.Descriptor));
        Assert.Subset(FieldsOf(LinkMessage.Descriptor), FieldsOf(StreamMessage.Descriptor));

        // Nor does it offer the IDs of a handler's writes, which only nodes may claim.
        string[] notOffered = ["nested", "nested_report", "caller_confirms", "condition", "unverified", "is_confirmation", "channel"];
        Assert.All(
            LinkMessage.Descriptor.Fields.InFieldNumberOrder().Where(f => f.ContainingOneof is null && !notOffered.Contains(f.Name)),
            f => Assert.NotNull(StreamMessage.Descriptor.FindFieldByName(f.Name)));

        static HashSet<string> FieldsOf(MessageDescriptor message, params string[] omitted) =>
            [
                .. message.Fields.InFieldNumberOrder().Where(f => !omitted.Contains(f.Name)).Select(
                    f => f.ToProto().ToString().Replace(".links.Link", ".v1.Stream", StringComparison.Ordinal)),
            ];
    }

    /// <summary>Without a token nothing is executed, and only the requests that clients may send reach the access guard.</summary>
    [Fact]
    public async Task It_describes_all_client_requests_and_each_requires_a_token()
    {
        await using var links = new NodeLinks(new LinkOptions { ConnectTimeout = WaitTimeout }, TimeProvider.System);
        var guarded = new List<string>();
        foreach (var content in LinkMessage.Descriptor.Oneofs[0].Fields)
        {
            var question = new LinkMessage();
            content.Accessor.SetValue(question, content.MessageType.Parser.ParseFrom(ByteString.Empty));
            var answer = await links.AskAsync(cluster.Nodes[0].System.Address, question, TimeSpan.FromSeconds(60), Soon);
            if (answer.Message!.Failure.Code == ErrorCode.UnknownCaller) guarded.Add(content.Name);
        }

        // The file lists the failure first, then each request with its response.
        var described = StreamMessage.Descriptor.Oneofs[0].Fields.Skip(1).Chunk(2).Select(pair => pair[0].Name);
        Assert.Equal(described.Order(StringComparer.Ordinal), guarded.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(null, null, ErrorCode.UnknownCaller)]
    [InlineData("actk_other", null, ErrorCode.UnknownCaller)]
    [InlineData("reader", null, ErrorCode.Refused)]
    [InlineData(null, "reader", ErrorCode.Refused)]
    [InlineData("reader", "writer", ErrorCode.Refused)]
    [InlineData("writer", null, ErrorCode.None)]
    [InlineData(null, "writer", ErrorCode.None)]
    public async Task A_write_takes_a_writers_token_in_the_greeting_or_the_metadata(string? inGreeting, string? inMetadata, ErrorCode expected)
    {
        using var stream = new Streams.StreamsClient(_channel).Open(cluster.GrpcAs(inMetadata));
        await GreetAsync(stream, new StreamGreeting { Token = cluster.TokenOf(inGreeting) ?? "" });
        var answer = await AskAsync(stream, new StreamMessage { KvRequest = new KvRequest { Put = new KvPut { Key = "stream" } } });
        Assert.Equal(expected, answer.Failure?.Code ?? ErrorCode.None); // an authorized caller may still be redirected to the leader inside the reply
    }

    [Fact]
    public async Task No_caller_is_treated_as_a_node()
    {
        using var stream = new Streams.StreamsClient(_channel).Open(cluster.GrpcAs("operator"));
        var refused = await Assert.ThrowsAsync<RpcException>(
            () => GreetAsync(stream, new StreamGreeting { Address = cluster.Nodes[1].System.Address }));
        Assert.Equal(StatusCode.InvalidArgument, refused.StatusCode);
    }

    [Fact]
    public async Task A_client_that_dials_the_nodes_service_is_served_by_the_same_rules()
    {
        using var stream = new Protocol.Links.Nodes.NodesClient(_channel).Open(cluster.GrpcAs(null));
        await stream.RequestStream.WriteAsync(new LinkFrame { Greeting = new LinkGreeting { Token = cluster.TokenOf("reader") } }, Soon);
        Assert.True(await stream.ResponseStream.MoveNext(Soon));
        Assert.Equal(2, (await AskThereAsync(new LinkMessage { Question = 1, GetRoutes = new GetRoutes() })).Routes.Nodes.Count);
        Assert.Equal(
            ErrorCode.Refused,
            (await AskThereAsync(new LinkMessage { Question = 2, KvRequest = new KvRequest { Put = new KvPut { Key = "stream" } } })).Failure.Code);

        async Task<LinkMessage> AskThereAsync(LinkMessage question)
        {
            await stream.RequestStream.WriteAsync(new LinkFrame { Messages = { question } }, Soon);
            Assert.True(await stream.ResponseStream.MoveNext(Soon));
            return Assert.Single(stream.ResponseStream.Current.Messages);
        }
    }

    [Fact]
    public async Task Under_TLS_it_takes_a_certificate_of_the_clusters_authority()
    {
        using NodeCertificates ours = new(), others = new();
        await using var secured = await new ClusterBuilder().InMemory().Options(o => _ = ours.Give(o)).StartAsync();
        Assert.NotEmpty((await RoutesAsync(ours)).Partitions);
        foreach (var stranger in new[] { others, null })
        {
            // A write in flight when the node closes the connection fails with a transport error.
            var refusal = await Record.ExceptionAsync(() => RoutesAsync(stranger));
            Assert.True(refusal is RpcException or IOException or HttpRequestException, refusal?.ToString() ?? "the call succeeded");
        }

        async Task<Routes> RoutesAsync(NodeCertificates? signer)
        {
            using var certificate = signer?.Authority.SignForClientsOnly("app");
            var tls = certificate is null
                ? null
                : new TlsOptions { Certificate = () => certificate, TrustedAuthorities = () => [ours.Authority.Certificate] };
            var (address, options) = (
                secured.Nodes[0].System.Address,
                new LinkOptions { Tls = tls?.ForCalls(TimeProvider.System), ConnectTimeout = TimeSpan.FromSeconds(60) });
            using var channel = GrpcChannel.ForAddress(
                Dialer.UriOf(address, options),
                new GrpcChannelOptions { HttpHandler = Dialer.HandlerFor(address, options), DisposeHttpClient = true });
            using var stream = new Streams.StreamsClient(channel).Open(cancellationToken: Soon);
            await GreetAsync(stream, new StreamGreeting());
            return (await AskAsync(stream, new StreamMessage { GetRoutes = new GetRoutes() })).Routes;
        }
    }

    static async Task GreetAsync(AsyncDuplexStreamingCall<StreamFrame, StreamFrame> stream, StreamGreeting greeting)
    {
        await stream.RequestStream.WriteAsync(new StreamFrame { Greeting = greeting }, Soon);
        Assert.True(await stream.ResponseStream.MoveNext(Soon));
        Assert.Empty(stream.ResponseStream.Current.Greeting.Token);
    }

    static async Task<StreamMessage> AskAsync(AsyncDuplexStreamingCall<StreamFrame, StreamFrame> stream, StreamMessage question)
    {
        (question.Question, question.TimeLeftMs) = (1, 60_000);
        await stream.RequestStream.WriteAsync(new StreamFrame { Messages = { question } }, Soon);
        Assert.True(await stream.ResponseStream.MoveNext(Soon));
        return Assert.Single(stream.ResponseStream.Current.Messages);
    }
}
