using System.Text.Json;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;
using ActorCluster.TableStore;
using Google.Protobuf;
using Grpc.Net.Client;
using Proto.Cluster;
using V1 = ActorCluster.Protocol.V1;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>On every endpoint, two tokens that use the same idempotency key or session stay apart, and retries take effect once.</summary>
[Collection(TokensCollection.Name)]
public sealed class BoundCallersTests(GuardedApis cluster)
{
    const string Key = "the same key";

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Keys_over_HTTP() => CheckAsync(async (node, token) =>
        (await HttpAsync(node, token, HttpMethod.Patch, "/v1/kv/bound/http?add=1")).GetProperty("value").GetInt64());

    [Fact]
    public async Task Leases_over_HTTP()
    {
        var ids = new List<string?>();
        await CheckAsync(async (node, token) =>
        {
            var id = (await HttpAsync(node, token, HttpMethod.Post, "/v1/leases?ttl=1m&prefix=bound/")).GetProperty("id").GetString();
            if (!ids.Contains(id)) ids.Add(id);
            return ids.IndexOf(id) + 1;
        });
    }

    [Fact]
    public Task Keys_over_gRPC() => CheckAsync(async (node, token) =>
    {
        using var channel = ChannelTo(node);
        var add = new V1.AddToKeyRequest { Key = "bound/grpc", Amount = 1, IdempotencyKey = Key };
        return (await new V1.Keys.KeysClient(channel).AddAsync(add, cluster.GrpcAs(token))).Value;
    });

    [Fact]
    public Task Grains_over_gRPC() => CheckAsync(async (node, token) =>
    {
        using var channel = ChannelTo(node);
        var call = new V1.CallGrainRequest
        {
            Kind = "board",
            Identity = "bound over gRPC",
            Method = CounterAdd.Descriptor.FullName,
            Protobuf = new CounterAdd { Amount = 1 }.ToByteString(),
            IdempotencyKey = Key,
        };
        return CounterValue.Parser.ParseFrom((await new V1.Grains.GrainsClient(channel).CallAsync(call, cluster.GrpcAs(token))).Protobuf).Value;
    });

    [Fact]
    public Task Grains_with_the_client() => CheckAsync(async (node, token) =>
    {
        await using var client = await cluster.ConnectAsync(token, node);
        return (await client.Grains.Once(Key).CallAsync<CounterValue>("board", "bound", new CounterAdd { Amount = 1 })).Value;
    });

    [Fact]
    public Task Keys_sent_directly_to_their_actor() => CheckAsync(async (node, token) =>
    {
        await using var client = await cluster.ConnectAsync(token, node);
        var add = new KvRequest { IdempotencyKey = Key, Add = new() { Key = "bound/actor", Amount = 1 } };
        return (await client.Cluster.RequestAsync<KvReply>("bound/actor", "kv", add, Soon)).Number;
    });

    [Fact]
    public Task Items_over_gRPC() => CheckTableAsync("bound-grpc", async (node, token) =>
    {
        using var channel = ChannelTo(node);
        var update = new V1.UpdateItemRequest
        {
            Table = "bound-grpc",
            Key = """{"id":"a"}""",
            Update = "ADD n :one",
            Values = """{"one":1}""",
            IdempotencyKey = Key,
        };
        await new V1.Tables.TablesClient(channel).UpdateAsync(update, cluster.GrpcAs(token));
    });

    [Fact]
    public Task Items_over_DynamoDB() => CheckTableAsync("bound-dynamo", async (node, token) =>
        Assert.Equal("", await cluster.DynamoDbAsync(node, token, "TransactWriteItems", """
            { "ClientRequestToken": "the same token", "TransactItems": [{ "Update": {
                "TableName": "bound-dynamo", "Key": { "id": { "S": "a" } },
                "UpdateExpression": "ADD n :one", "ExpressionAttributeValues": { ":one": { "N": "1" } } } }] }
            """)));

    [Fact]
    public void A_transaction_from_before_the_upgrade_is_found_by_its_bound_retry()
    {
        var part = new TablePart(new MemoryRowStore());
        var transaction = new TransactionId { Home = 1, UntilMs = 600_000 };
        var decide = new DecideTransaction { Transaction = transaction, Commit = true, Token = Key, RequestHash = 7 };
        part.Apply(new TableCommand { Decide = decide }.ToByteString(), new ApplyContext(Index: 1, Term: 1, TimeMs: 1));

        var retry = new AskTransaction { Token = BoundKey.Of(Key, Principals.Of("writer")) };
        Assert.Equal(7UL, part.Read(new TableRequest { AskTransaction = retry }).Transaction.FirstRequestHash);
    }

    [Fact]
    public async Task A_rotated_token_keeps_its_idempotency_keys()
    {
        await using var admin = await cluster.ConnectAsync("operator", node: 0);
        var before = await admin.Access.CreateAsync("bound-rotated", AccessRole.Writer);
        var first = await HttpAsync(0, before, HttpMethod.Patch, "/v1/kv/bound/rotated?add=1");
        var retry = await HttpAsync(1, await admin.Access.RotateAsync("bound-rotated"), HttpMethod.Patch, "/v1/kv/bound/rotated?add=1");
        Assert.Equal(first.GetRawText(), retry.GetRawText());
    }

    [Fact]
    public async Task A_session_serves_only_the_token_that_opened_it()
    {
        await using var owner = new NodeLinks(
            new LinkOptions { Token = () => cluster.TokenOf("writer"), ConnectTimeout = WaitTimeout }, TimeProvider.System);
        await using var other = new NodeLinks(
            new LinkOptions { Token = () => cluster.TokenOf("operator"), ConnectTimeout = WaitTimeout }, TimeProvider.System);
        owner.IntroduceAs(address: "", "owner");
        other.IntroduceAs(address: "", "other");
        var id = (await AskAsync(owner, new KvRequest { Key = "bound/session", OpenSession = new() })).SessionId;
        Assert.Equal(1, (await AddAsync(owner, sequence: 1)).Number);

        Assert.Equal(ErrorCode.SessionExpired, (await AddAsync(other, sequence: 1)).Failure?.Code);
        Assert.Equal(ErrorCode.SessionExpired, (await AddAsync(other, sequence: 100)).Failure?.Code);
        Assert.Equal(2, (await AddAsync(owner, sequence: 2)).Number);

        Task<KvReply> AddAsync(NodeLinks links, ulong sequence) => AskAsync(links, new KvRequest
        {
            Session = new SessionRef { SessionId = id, Sequence = sequence, LowestPending = sequence },
            Add = new() { Key = "bound/session", Amount = 1 },
        });
    }

    /// <summary>Sends a request to the nodes in turn until one of them leads.</summary>
    async Task<KvReply> AskAsync(NodeLinks links, KvRequest request)
    {
        var deadline = Soon;
        for (var node = 0; ; node = 1 - node)
        {
            deadline.ThrowIfCancellationRequested();
            var address = cluster.Nodes[node].System.Address;
            var reply = (await links.AskAsync(address, new LinkMessage { KvRequest = request }, Timeout, deadline)).Message!.KvReply;
            if (reply.Failure?.Code is not (ErrorCode.NotLeader or ErrorCode.NoQuorum)) return reply;
        }
    }

    /// <summary>Each token adds one, and then retries on the other node.</summary>
    static async Task CheckAsync(Func<int, string, Task<long>> add) =>
        Assert.Equal((1, 2, 1, 2), (await add(0, "writer"), await add(0, "operator"), await add(1, "writer"), await add(1, "operator")));

    async Task CheckTableAsync(string table, Func<int, string, Task> add)
    {
        using var channel = ChannelTo(0);
        var tables = new V1.Tables.TablesClient(channel);
        await tables.CreateAsync(new() { Table = table, PartitionKey = new() { Name = "id" } }, cluster.GrpcAs("writer"));
        foreach (var (node, token) in new[] { (0, "writer"), (0, "operator"), (1, "writer"), (1, "operator") }) await add(node, token);
        using var item = JsonDocument.Parse((await tables.GetAsync(new() { Table = table, Key = """{"id":"a"}""" }, cluster.GrpcAs("writer"))).Item);
        Assert.Equal(2, item.RootElement.GetProperty("n").GetInt32());
    }

    async Task<JsonElement> HttpAsync(int node, string token, HttpMethod method, string path)
    {
        using var http = cluster.Http(node, token);
        using var request = new HttpRequestMessage(method, path) { Headers = { { "Idempotency-Key", Key } } };
        using var response = await http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonSerializer.Deserialize<JsonElement>(text);
    }

    GrpcChannel ChannelTo(int node) => GrpcChannel.ForAddress("http://" + cluster.Nodes[node].System.Address);
}
