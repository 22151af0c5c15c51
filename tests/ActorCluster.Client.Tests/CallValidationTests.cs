using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Tables.Typed;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Client.Tests;

/// <summary>Clients and nodes reject input that they cannot honor, each with its own exception types.</summary>
public sealed class CallValidationTests(CallValidationTests.OneNode cluster) : IClassFixture<CallValidationTests.OneNode>
{
    static readonly StringValue UnpairedSurrogate = new() { Value = "\ud83d" };

    public sealed record Order(string Id, int Total);

    sealed class EchoWorker : ReplicatedGrain<Empty>
    {
        public EchoWorker() => On<StringValue>(text => text);
    }

    public sealed class OneNode() : SharedCluster(new ClusterBuilder().Partitions(1).RequestTimeout(TimeSpan.FromMinutes(1)).DefaultShutdown()
        .Kinds(kinds => kinds.Add<EchoWorker>("echo", new() { Workers = 1 })).Connected(new() { RequestTimeout = TimeSpan.FromMinutes(1) }))
    {
        protected override Task PrepareAsync() => Client.Tables.CreateAsync<Order>("orders", order => order.Id);
    }

    Table<Order> Orders => cluster.Client.Tables.Of<Order>("orders");

    [Fact]
    public async Task A_message_that_would_not_be_read_back_is_rejected()
    {
        await Assert.ThrowsAsync<NotSupportedException>(() => cluster.Node.Grains.CallAsync<CounterValue>("counter", "c", UnpairedSurrogate));
        await Assert.ThrowsAsync<NotSupportedException>(() => cluster.Client.Grains.CallAsync<CounterValue>("counter", "c", UnpairedSurrogate));
    }

    [Fact]
    public Task An_event_that_would_not_be_read_back_is_rejected() =>
        Assert.ThrowsAsync<NotSupportedException>(() => cluster.Client.PublishAsync("news", UnpairedSurrogate));

    [Fact]
    public async Task A_reply_of_another_type_throws_the_released_exception()
    {
        await Assert.ThrowsAsync<InvalidCastException>(() => cluster.Client.Grains.CallAsync<Empty>("counter", "c", new CounterGet()));
        await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.Node.Grains.CallAsync<Empty>("counter", "c", new CounterGet()));
    }

    [Theory]
    [InlineData(0, 0, ErrorCode.InvalidArgument)]
    [InlineData(Limits.MaxKeyBytes + 1, 0, ErrorCode.KeyTooLong)]
    [InlineData(1, Limits.MaxValueBytes, ErrorCode.ValueTooLarge)]
    public async Task Input_beyond_a_limit_throws_the_released_exception(int identityBytes, int valueBytes, ErrorCode expected)
    {
        var (identity, message) = (new string('x', identityBytes), new BytesValue { Value = ByteString.CopyFrom(new byte[valueBytes]) });
        var onClient = await Assert.ThrowsAsync<NotExecutedException>(() => cluster.Client.Grains.CallAsync<Empty>("counter", identity, message));
        var onNode = await Assert.ThrowsAsync<GrainCallException>(() => cluster.Node.Grains.CallAsync<Empty>("counter", identity, message));
        Assert.Equal((expected, expected), (onClient.Error, onNode.Error));
    }

    [Fact]
    public async Task A_stateless_worker_does_not_ignore_an_idempotency_key()
    {
        var (client, node, text) = (cluster.Client.Grains, cluster.Node.Grains, new StringValue { Value = "hello" });
        Assert.Equal(text, await client.CallAsync<StringValue>("echo", "e", text));
        Assert.Equal(text, await node.CallAsync<StringValue>("echo", "e", text));

        var onNode = await Assert.ThrowsAsync<GrainCallException>(() => node.Once("key").CallAsync<StringValue>("echo", "e", text));
        var onClient = await Assert.ThrowsAsync<NotExecutedException>(() => client.Once("key").CallAsync<StringValue>("echo", "e", text));
        Assert.Equal((ErrorCode.InvalidArgument, ErrorCode.InvalidArgument), (onClient.Error, onNode.Error));
    }

    [Fact]
    public async Task A_batch_does_not_ignore_the_idempotency_key_of_its_table()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(() => Orders.Once("batch").PutAllAsync([new Order("batch", 1)]));
        Assert.Null(await Orders["batch"].GetAsync());
    }

    [Fact]
    public async Task A_transaction_does_not_ignore_the_idempotency_key_of_its_table()
    {
        var transaction = new TableTransaction().Put(Orders.Once("view"), new Order("transaction", 1));
        await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync());
        Assert.Null(await Orders["transaction"].GetAsync());

        await transaction.CommitAsync("own key");
        Assert.NotNull(await Orders["transaction"].GetAsync());
    }

    [Fact]
    public async Task An_empty_idempotency_key_does_not_deduplicate_table_writes()
    {
        await Orders.PutAsync(new Order("empty", 0));
        for (var total = 1; total <= 2; total++)
            Assert.Equal(total, (await Orders.Once("")["empty"].UpdateAsync("SET total = total + :more", new { more = 1 })).Total);
    }
}
