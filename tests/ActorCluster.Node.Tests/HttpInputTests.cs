using System.Text.Json;
using ActorCluster.Protocol.V1;
using ActorCluster.Testing.Http;
using Grpc.Core;
using Service = ActorCluster.Protocol.V1;

namespace ActorCluster.Node.Tests;

/// <summary>The HTTP and gRPC APIs understand a request completely or reject it. They never ignore or alter a part of it.</summary>
[Collection(nameof(OpenListeners))]
public sealed class HttpInputTests(OpenListeners node) : IAsyncLifetime
{
    const string Items = "/v1/tables/input/items";

    readonly HttpClient _http = node["http"];

    public async Task InitializeAsync()
    {
        await _http.CallAsync("PUT /v1/tables/input?partitionKey=pk");
        await _http.CallAsync("PUT " + Items, """{"pk":"kept"}""").ReturnsAsync(200);
        await _http.CallAsync("PUT /v1/kv/kept", "1").ReturnsAsync(200);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("PUT /v1/kv/kept?if_value=x", "if_value")]
    [InlineData("PUT /v1/kv/kept?if-value=x&if-value=y", "if-value")]
    [InlineData("PUT /v1/kv/kept?ttl=1s&TTL=2s", "ttl")]
    [InlineData("PUT /v1/kv/kept?add=1", "add")]
    [InlineData("PUT /v1/kv/kept?if-value=%FF", "if-value")]
    [InlineData("DELETE /v1/kv/kept?ttl=1h", "ttl")]
    [InlineData("PATCH /v1/kv/kept?add=1&wait=1s", "wait")]
    [InlineData("GET /v1/kv/kept?if-value=x", "if-value")]
    [InlineData("GET /v1/kv/?prefix=a&prefix=b", "prefix")]
    [InlineData("GET /v1/kv/?prefix=%ED%A0%80", "prefix")]
    [InlineData("GET /v1/kv/?prefix=a&reverse=no", "reverse")]
    [InlineData("GET /v1/kv?prefx=a", "prefx")]
    [InlineData("GET /v1/kv/?watch=nothing&from=a", "from")]
    [InlineData("POST /v1/leases?ttl=1m&prefx=a", "prefx")]
    [InlineData("PATCH /v1/leases/0?ttl=1m", "ttl")]
    [InlineData("PUT /v1/tables/other?partitionKey=pk&sort_key=sk", "sort_key")]
    [InlineData("PUT /v1/tables/%FF?partitionKey=pk", "UTF-8")]
    [InlineData("DELETE /v1/tables/input?partitionKey=kept", "partitionKey")]
    [InlineData("DELETE " + Items + "?partitionKey=kept&conditon=attribute_not_exists(pk)", "conditon")]
    [InlineData("DELETE " + Items + "?partitionKey=kept&partitionKey=other", "partitionKey")]
    [InlineData("GET " + Items + "?partitionKey=kept&filter=attribute_not_exists(pk)", "filter")]
    [InlineData("GET /v1/dead-letters?knd=mail", "knd")]
    [InlineData("PUT /v1/tokens/shop?role=writer&table=music", "table")]
    [InlineData("PUT /v1/tokens/shop?role=writer&expires=0s", "expires")]
    [InlineData("POST /v1/grains/counter/input/CounterAdd?amount=5", "amount")]
    public async Task A_parameter_that_would_be_ignored_or_altered_is_rejected_by_name(string line, string name)
    {
        await _http.CallAsync(line, line.StartsWith("PUT /v1/kv", StringComparison.Ordinal) ? "2" : null).ReturnsAsync(400, name);
        await AssertUnchangedAsync();
    }

    [Theory]
    [InlineData("PUT /v1/kv/kept", "If-None-Match:")]
    [InlineData("PUT /v1/kv/kept", "If-Unmodified-Since: Thu, 01 Jan 2015 00:00:00 GMT")]
    [InlineData("PUT /v1/kv/kept", "Content-Encoding: gzip")]
    [InlineData("PUT /v1/kv/kept", "Content-Range: bytes 5-6/7")]
    [InlineData("PUT " + Items, "If-None-Match: *")]
    [InlineData("DELETE /v1/tables/input", "If-Match: \"1\"")]
    [InlineData("POST /v1/grains/counter/input/CounterAdd", "If-Match: \"1\"")]
    public async Task A_header_that_a_write_cannot_honor_is_rejected_by_name(string line, string header)
    {
        await _http.CallAsync(line, """{"pk":"kept","changed":true}""", header).ReturnsAsync(400, header.Split(':')[0]);
        await AssertUnchangedAsync();
    }

    [Theory]
    [InlineData("{\"pk\":\"kept\",\"text\":\"caf\u00e9\"}", "text")] // Latin-1
    [InlineData("""{"pk":"kept","list":[{"text":"\ud800"}]}""", "text")]
    [InlineData("""{"pk":"kept","inner":{"\udc00":1}}""", "inner")]
    [InlineData("""{"pk":"kept","twice":1,"twice":null}""", "twice")]
    [InlineData("""{"pk":"kept","large":1234567890123456789012345678901234567891}""", "large")]
    public async Task An_item_that_cannot_be_stored_exactly_is_rejected_by_its_member(string item, string name)
    {
        await _http.CallAsync("PUT " + Items, item).ReturnsAsync(400, name);
        await node["tables"].CallAsync("POST /put-item", $$"""{"table_name":"input","item":{{item}}}""").ReturnsAsync(400);
        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task Nulls_and_large_numbers_return_from_every_API_as_they_were_written()
    {
        const string item = """{"inner":{"list":[null,{"n":null}],"n":null},"large":12345678901234567890123456789012345678,"n":null,"pk":"a"}""";
        var tables = new Service.Tables.TablesClient(node.Grpc);
        Func<Task>[] writes =
        [
            () => _http.CallAsync("PUT " + Items, item).ReturnsAsync(200),
            () => node["tables"].CallAsync("POST /put-item", $$"""{"table_name":"input","item":{{item}}}""").ReturnsAsync(200),
            async () => await tables.PutAsync(new PutItemRequest { Table = "input", Item = item }),
        ];
        foreach (var write in writes)
        {
            await _http.CallAsync($"DELETE {Items}?partitionKey=a").ReturnsAsync(200);
            await write();
            await _http.CallAsync($"GET {Items}?partitionKey=a").ReturnsAsync(200, item);
            await node["tables"].CallAsync("POST /get-item", """{"table_name":"input","partition_key":"a"}""").ReturnsAsync(200, item);
            Assert.Equal(item, (await tables.GetAsync(new GetItemRequest { Table = "input", Key = """{"pk":"a"}""" })).Item);
        }

        await _http.CallAsync($"PATCH {Items}?partitionKey=a&update=SET+large=:none", """{"none":null}""").ReturnsAsync(200, "\"large\":null");
    }

    [Fact]
    public void A_JSON_member_of_a_typed_item_keeps_its_nulls()
    {
        var mapper = ActorCluster.Tables.Typed.ItemMapper.Default;
        var item = mapper.ToItem(new Note("a", JsonElement.Parse("""{"inner":{"n":null},"n":null}"""), Absent: null));

        Assert.Equal(["content", "id"], item.Names);
        Assert.Equal("""{"inner":{"n":null},"n":null}""", mapper.ToObject<Note>(item).Content.GetRawText());
    }

    [Fact]
    public async Task Flags_mean_the_same_for_keys_and_tables()
    {
        await _http.CallAsync("PUT /v1/tables/flags?partitionKey=pk&sortKey=sk").ReturnsAsync(200);
        foreach (var key in "ab")
        {
            await _http.CallAsync("PUT /v1/tables/flags/items", $$"""{"pk":"p","sk":"{{key}}"}""").ReturnsAsync(200);
            await _http.CallAsync($"PUT /v1/kv/flags/{key}", "").ReturnsAsync(200);
        }

        foreach (var (flag, first) in new[] { ("", 'b'), ("=1", 'b'), ("=True", 'b'), ("=False", 'a'), ("=0&_=17", 'a') })
        {
            await _http.CallAsync($"GET /v1/tables/flags/items?partitionKey=p&limit=1&reverse{flag}").ReturnsAsync(200, $"\"sk\":\"{first}\"");
            await _http.CallAsync($"GET /v1/kv/?prefix=flags/&limit=1&reverse{flag}").ReturnsAsync(200, $"\"key\":\"flags/{first}\"");
        }
    }

    [Fact]
    public async Task A_time_to_live_below_a_millisecond_does_not_mean_forever()
    {
        await _http.CallAsync("PUT /v1/kv/brief?ttl=00:00:00.0001", "1").ReturnsAsync(200);
        await _http.CallAsync("PUT /v1/kv/brief?ttl=1m&wait=30s", "2", "If-None-Match: *").ReturnsAsync(200);
    }

    [Fact]
    public async Task Grain_arguments_and_gRPC_requests_are_checked_too()
    {
        const string twice = """{"amount":1,"amount":2}""";
        await _http.CallAsync("POST /v1/grains/counter/input/CounterAdd", twice).ReturnsAsync(400, "amount");
        var (tables, grains) = (new Service.Tables.TablesClient(node.Grpc), new Service.Grains.GrainsClient(node.Grpc));
        var add = new CallGrainRequest { Kind = "counter", Identity = "a", Method = "CounterAdd", Json = twice };
        await RejectedAsync("amount", grains.CallAsync(add));
        await RejectedAsync("text", tables.PutAsync(new PutItemRequest { Table = "input", Item = """{"pk":"kept","text":"\ud800"}""" }));
        var unknownType = new KeyAttribute { Name = "pk", Type = (KeyAttribute.Types.Type)2 };
        await RejectedAsync("partition_key.type", tables.CreateAsync(new CreateTableRequest { Table = "binary", PartitionKey = unknownType }));

        static async Task RejectedAsync<T>(string name, AsyncUnaryCall<T> call)
        {
            var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);
            Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
            Assert.Contains(name, error.Status.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_gRPC_string_that_is_not_UTF8_is_rejected()
    {
        var bytes = Marshallers.Create(static (byte[] message) => message, static message => message);
        var put = new Method<byte[], byte[]>(MethodType.Unary, "actorcluster.v1.Keys", "Put", bytes, bytes);
        byte[] keyOfOneInvalidByte = [PutKeyRequest.KeyFieldNumber << 3 | 2, 1, 0xFF];

        await Assert.ThrowsAsync<RpcException>(async () =>
            await node.Grpc.CreateCallInvoker().AsyncUnaryCall(put, null, default, keyOfOneInvalidByte));

        await _http.CallAsync("GET /v1/kv/%EF%BF%BD").ReturnsAsync(404);
    }

    [Theory]
    [InlineData("keys", "PUT /set", """{"key":"kept","valeu":"2"}""", "valeu")]
    [InlineData("keys", "DELETE /delete?key=kept&key=other", null, "key")]
    [InlineData("keys", "DELETE /delete?key=%FF", null, "UTF-8")]
    [InlineData("tables", "POST /create-table", """{"table_name":"legacy","partition_key_name":"pk","sortkey_name":"sk"}""", "sortkey_name")]
    public async Task The_legacy_APIs_reject_what_they_would_ignore(string listener, string line, string? body, string name)
    {
        await node[listener].CallAsync(line, body).ReturnsAsync(400, name);
        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task The_legacy_APIs_alter_neither_a_binary_value_nor_a_table_name()
    {
        await _http.CallAsync("PUT /v1/kv/binary", "\u00ff").ReturnsAsync(200);
        await node["keys"].CallAsync("GET /get?key=binary").ReturnsAsync(422, "UTF-8");
        await _http.CallAsync("PUT /v1/tables/a%2Fb?partitionKey=pk").ReturnsAsync(200);
        await node["tables"].CallAsync("DELETE /tables/a%2Fb").ReturnsAsync(200, "table a/b deleted");
    }

    /// <summary>The accepted parameters are listed apart from the OpenAPI description, so this test keeps the two lists equal.</summary>
    [Fact]
    public async Task Every_route_accepts_exactly_the_parameters_that_it_describes()
    {
        var paths = JsonElement.Parse(await _http.GetStringAsync("/openapi/v1.json")).GetProperty("paths").EnumerateObject();
        foreach (var path in paths.Where(path => path.Name.StartsWith("/v1/", StringComparison.Ordinal) && path.Name != "/v1/session/issuer"))
        {
            foreach (var operation in path.Value.EnumerateObject())
            {
                var line = $"{operation.Name.ToUpperInvariant()} {path.Name.Replace("{", "", StringComparison.Ordinal).Replace('}', 'x')}?unknown=1";
                var message = JsonElement.Parse((await _http.CallAsync(line)).Body).GetProperty("message").GetString()!;
                var described = operation.Value.TryGetProperty("parameters", out var parameters)
                    ? parameters.EnumerateArray().Where(p => p.GetProperty("in").ValueEquals("query")).Select(p => p.GetProperty("name").GetString())
                    : [];
                var accepted = message.Split("expected ")[1].Split(", ");
                Assert.Equal(described.DefaultIfEmpty("none").Order(StringComparer.Ordinal), accepted.Order(StringComparer.Ordinal));
            }
        }
    }

    async Task AssertUnchangedAsync()
    {
        Assert.Equal("1", await _http.GetStringAsync("/v1/kv/kept"));
        Assert.Equal("""{"pk":"kept"}""", await _http.GetStringAsync(Items + "?partitionKey=kept"));
    }

    sealed record Note(string Id, JsonElement Content, string? Absent);
}
