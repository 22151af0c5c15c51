using ActorCluster.Calls;
using ActorCluster.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Keys;
using ActorCluster.TableStore;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Tables.Tests;

/// <summary>Tests on a real node that what is stored for retries neither multiplies nor outlasts the requests.</summary>
public sealed class StoredRepliesTests
{
    const int Keys = 200;
    const int ReplyBytes = 3_000;
    const int SplitBytes = Keys * ReplyBytes / 4;

    readonly JumpingTime _time = new();

    [Fact]
    public async Task Keyed_calls_cause_no_split_and_a_split_does_not_copy_their_replies()
    {
        await using var cluster = await StartAsync();
        var node = cluster.Nodes[0];
        await PutAsync(node, keys: 20);
        var first = await CallAsync(node);
        await PassAsync(node, TimeSpan.FromMinutes(5));
        var bytes = Assert.Single(node.Keyspace.Replicas).IdempotencyBytes;
        Assert.InRange(bytes, Keys * ReplyBytes, 2 * Keys * ReplyBytes);

        await PutAsync(node, keys: SplitBytes / 1_000 * 5 / 4);
        await UntilAsync(() => node.Keyspace.Led.Count() == 2);
        Assert.Equal(first, await CallAsync(node));
        Assert.Equal(bytes, node.Keyspace.Replicas.Sum(replica => replica.IdempotencyBytes));
    }

    [Fact]
    public async Task Replies_and_tokens_expire_without_any_further_request_but_not_early()
    {
        await using var cluster = await StartAsync();
        var (node, home) = (cluster.Nodes[0], new TableCaller.Place(TableKeys.RouteOf(1)));
        var first = await CallAsync(node);
        var (replica, tables) = (node.Keyspace.Replicas.Single(), node.Keyspace.Replicas.Single().Part<TablePart>());
        var transaction = new TransactionId { UntilMs = 11 * 60_000, Home = 1, Number = 1 };
        var decide = new DecideTransaction { Transaction = transaction, Commit = true, Token = "token", RequestHash = 7 };
        TableCaller.ResultOf(await node.Tables.AskAsync(home, Effect.Numbered, new TableRequest { Decide = decide }, Soon));

        await PassAsync(node, TimeSpan.FromMinutes(8));
        Assert.True(replica.IdempotencyBytes > Keys * ReplyBytes);
        Assert.Equal(7UL, await FirstRequestOfTokenAsync());

        await PassAsync(node, TimeSpan.FromMinutes(4));
        Assert.Equal((0, 0UL), (replica.IdempotencyBytes, await FirstRequestOfTokenAsync()));
        Assert.Equal(ulong.MaxValue, tables.DecisionsDueMs);
        Assert.NotEqual(first, await CallAsync(node));

        async Task<ulong> FirstRequestOfTokenAsync() => TableCaller.ResultOf(
            await node.Tables.AskAsync(home, Effect.None, new TableRequest { AskTransaction = new() { Token = "token" } }, Soon))
            .Transaction.FirstRequestHash;
    }

    Task<InProcessCluster> StartAsync() => new ClusterBuilder().InMemory().Partitions(1).Kinds(kinds => kinds.Add<Counter>("counter")).Clock(_time)
        .Options(options => options.Keyspace = options.Keyspace with { Splits = options.Keyspace.Splits with { Bytes = SplitBytes } }).StartAsync();

    /// <summary>Advances the time in steps, after each of which the leader must commit what keeps its clocks running.</summary>
    async Task PassAsync(ClusterNode node, TimeSpan time)
    {
        var step = TimeSpan.FromSeconds(10);
        for (var left = time; left > TimeSpan.Zero; left -= step)
        {
            _time.Jump(step);
            var nowMs = (ulong)_time.GetUtcNow().ToUnixTimeMilliseconds();
            await UntilAsync(() => node.Keyspace.Replicas.All(replica =>
                (replica.IdempotencyBytes == 0 || replica.TimeMs + 50_000 > nowMs) && replica.Part<TablePart>().DecisionsDueMs > nowMs));
        }
    }

    static async Task<string[]> CallAsync(ClusterNode node)
    {
        var replies = new string[Keys];
        for (var i = 0; i < Keys; i++)
            replies[i] = (await node.Grains.Once($"call {i}").CallAsync<StringValue>("counter", "hot", new Empty(), Soon)).Value;
        return replies;
    }

    static async Task PutAsync(ClusterNode node, int keys)
    {
        for (var i = 0; i < keys; i++)
        {
            var put = new KvPut { Key = $"key {i}", Value = ByteString.CopyFrom(new byte[1_000]) };
            Assert.Null((await node.Kv.ExecuteAsync(put.Key, new KvRequest { Put = put }, Soon)).Failure);
        }
    }

    sealed class Counter : ReplicatedGrain<Int32Value>
    {
        public Counter() => On<Empty>(_ => new StringValue { Value = $"{++State.Value}".PadRight(ReplyBytes) });
    }
}
