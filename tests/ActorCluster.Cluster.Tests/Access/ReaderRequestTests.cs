using ActorCluster.Protocol;
using ActorCluster.Protocol.V1;
using ActorCluster.Testing.Http;
using Grpc.Core;
using Grpc.Net.Client;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Every request on a reader's behalf is read-only, whatever the code of a read-only method does.</summary>
public abstract class ReaderRequestTests(Tills tills)
{
    const string Reason = "only read access";

    [Theory]
    [InlineData("call")]
    [InlineData("deep call")]
    [InlineData("task")]
    [InlineData("keyed call")]
    [InlineData("message")]
    [InlineData("worker")]
    [InlineData("transactional call")]
    [InlineData("block")]
    [InlineData("transaction")]
    [InlineData("client")]
    [InlineData("client's key")]
    [InlineData("key")]
    [InlineData("lock")]
    [InlineData("item")]
    [InlineData("items")]
    [InlineData("item in a block")]
    [InlineData("item in a transaction")]
    [InlineData("stream")]
    [InlineData("actor")]
    [InlineData("timer")]
    public async Task A_read_only_method_writes_for_a_writer_but_not_for_a_reader(string manner)
    {
        var target = $"{manner}.";
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => tills.Reader.Till("first").Try(manner, target));
        Assert.Contains(Reason, failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, await tills.Writer.Till(target).Total());

        await tills.Writer.Till("first").Try(manner, target);
        await UntilAsync(() => tills.Writer.Till(target).Total(), total => total == 1);
    }

    [Fact]
    public async Task A_reader_publishes_no_event()
    {
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => tills.Reader.Till("first").Try("event", "news"));
        Assert.Contains(Reason, failure.Message, StringComparison.Ordinal);
        await tills.Writer.Till("first").Try("event", "news");
    }

    [Fact]
    public async Task The_one_way_calls_of_a_reader_have_no_effect()
    {
        await tills.Reader.Till("first").Try("one-way call", "later");
        await tills.Reader.Till("first").TryAtomically("one-way call", "later");
        await Task.WhenAll(tills.Hosts.Select(node => node.Grains.DrainAsync()));
        Assert.Equal(0, await tills.Reader.Till("later").Count());

        await tills.Writer.Till("first").Try("one-way call", "later");
        await tills.Writer.Till("first").TryAtomically("one-way call", "later");
        await UntilAsync(() => tills.Reader.Till("later").Count(), count => count == 2);
    }

    [Fact]
    public async Task The_cleanup_of_a_readers_stream_is_read_only_too()
    {
        await tills.Reader.Till("first").Watch("closed", writesAtEnd: true).FirstAsync();
        await UntilAsync(() => tills.Cleanups.ContainsKey("closed"));
        Assert.Contains(Reason, tills.Cleanups["closed"]?.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Try")]
    [InlineData("TryAtomically")]
    public async Task The_same_holds_over_HTTP_and_gRPC(string method)
    {
        var body = $$"""{"manner":"call","target":"{{method}}"}""";
        using var http = tills.Http(0, "reader");
        using var channel = GrpcChannel.ForAddress($"http://{tills.Nodes[1].System.Address}");
        var grains = new Protocol.V1.Grains.GrainsClient(channel);
        var call = new CallGrainRequest { Kind = "till", Identity = "first", Method = method, Json = body };

        Assert.Contains(Reason, (await http.CallAsync($"POST /v1/grains/till/first/{method}", body)).Body, StringComparison.Ordinal);
        var failure = await Assert.ThrowsAsync<RpcException>(async () => await grains.CallAsync(call, tills.GrpcAs("reader")));
        Assert.Contains(Reason, failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, await tills.Reader.Till(method).Count());

        await grains.CallAsync(call, tills.GrpcAs("writer"));
        Assert.Equal(1, await tills.Reader.Till(method).Count());
    }

    [Fact]
    public async Task A_reader_still_reads_everything_and_an_activation_still_writes()
    {
        foreach (var manner in (string[])["call", "key", "item"]) await tills.Writer.Till("first").Try(manner, "filled");
        Assert.Equal(3 + 2 + 1, await tills.Reader.Till("first").ReadEverything("filled"));

        Assert.Equal(1, await tills.Reader.Till("announced").Activations());
        Assert.Equal(1, await tills.Reader.Till("announcements").Count());
    }

    public sealed class OnMembers(Tills.OnMembers tills) : ReaderRequestTests(tills), IClassFixture<Tills.OnMembers>;

    public sealed class OnApplicationNode(Tills.OnApplicationNode tills) : ReaderRequestTests(tills), IClassFixture<Tills.OnApplicationNode>;
}
