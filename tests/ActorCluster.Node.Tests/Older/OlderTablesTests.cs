using System.Text.Json;
using ActorCluster.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Testing.Http;
using static ActorCluster.Node.Tests.Older.OlderKeysTests;

namespace ActorCluster.Node.Tests.Older;

/// <summary>Tests the legacy table API over a real socket and a real node.</summary>
[Collection(ApplicationCollection.Name)]
public sealed class OlderTablesTests(MappedApiTests.Application application)
{
    readonly HttpClient _http = application.LegacyTableApi;

    /// <summary>The scenario "E2E" from its first step to its last.</summary>
    [Fact]
    public async Task F07_F08_F09_F12_to_F17_The_life_cycle_of_a_table()
    {
        await PostAsync(
            "create-table",
            """{"table_name":"TestItemsE2E","partition_key_name":"Artist","sort_key_name":"SongTitle"}""",
            200,
            "fsm_response",
            "message",
            "table TestItemsE2E created");
        await PostAsync(
            "create-table", """{"table_name":"TestItemsE2E","partition_key_name":"Artist"}""", 409, "error", "table TestItemsE2E already exists");
        foreach (var (artist, song) in new[] { ("Journey", "Don't Stop Believin'"), ("Journey", "Faithfully"), ("Queen", "Don't Stop Me Now") })
            await PostAsync("put-item", $$$"""{"table_name":"TestItemsE2E","item":{"Artist":"{{{artist}}}","SongTitle":"{{{song}}}","Year":1981}}""",
                200, "fsm_response", "item_key", $"{artist}_{song}");

        const string first = """{"table_name":"TestItemsE2E","partition_key":"Journey","sort_key":"Don't Stop Believin'"}""";
        var found = await PostAsync("get-item", first, 200);
        Assert.Equal((1981, true), (found.GetProperty("item").GetProperty("Year").GetInt32(), found.GetProperty("version").GetUInt64() > 0));
        Assert.Equal(2, (await PostAsync("query-items", """{"table_name":"TestItemsE2E","partition_key":"Journey"}""", 200)).GetProperty("items")
            .GetArrayLength());
        Assert.Equal(1, (await PostAsync("query-items", """{"table_name":"TestItemsE2E","partition_key":"Journey","sort_key_prefix":"Don't"}""", 200))
            .GetProperty("items").GetArrayLength());
        await PostAsync("delete-item", first, 200, "fsm_response", "message", "item deleted");
        await PostAsync("delete-item", first, 200); // deleting a missing item succeeds
        await PostAsync("get-item", first, 500, "error", "Failed to get item: item not found");

        await OfAsync(_http, HttpMethod.Delete, "/tables/TestItemsE2E", null, 200);
        await PostAsync(
            "put-item", """{"table_name":"TestItemsE2E","item":{"Artist":"A","SongTitle":"B"}}""", 404, "error", "table TestItemsE2E not found");
        foreach (var operation in new[] { "get-item", "query-items", "delete-item", "delete-table" })
            await PostAsync(operation, first, 404, "error", "table TestItemsE2E not found");
    }

    [Fact]
    public async Task B11_B12_B13_D09_Invalid_requests_are_reported()
    {
        await PostAsync("create-table", """{"table_name":"plain","partition_key_name":"pk"}""", 200);
        await PostAsync("create-table", """{"table_name":"sorted","partition_key_name":"pk","sort_key_name":"sk"}""", 200);
        await PostAsync("put-item", "{", 400, "error", "Invalid JSON body");
        await PostAsync("put-item", "{}", 400, "error", "table_name is missing");
        await PostAsync("put-item", """{"table_name":"plain","item":{"other":"x"}}""", 400, "error", "the item is missing the key attribute 'pk'");
        foreach (var key in new[] { "null", "1", "\"\"" })
            await PostAsync("put-item", "{\"table_name\":\"plain\",\"item\":{\"pk\":" + key + "}}", 400);
        await PostAsync(
            "get-item", """{"table_name":"sorted","partition_key":"a"}""", 400, "error", "sort_key is missing: table sorted has the sort key sk");
        await PostAsync(
            "get-item", """{"table_name":"plain","partition_key":"a","sort_key":"b"}""", 400, "error", "sort_key is given: table plain has none");
        Assert.Equal("Method not allowed", await OfAsync(_http, HttpMethod.Get, "/put-item", null, 405));
        await OfAsync(_http, HttpMethod.Delete, "/tables/", null, 400);
    }

    [Fact]
    public async Task B14_B16_Keys_may_contain_any_character_and_never_collide()
    {
        await PostAsync("create-table", """{"table_name":"joined","partition_key_name":"pk","sort_key_name":"sk"}""", 200);
        (string Partition, string Sort)[] keys = [("a_b", "c"), ("a", "b_c"), ("../é", "?*")];
        foreach (var (pk, sk) in keys)
        {
            var put = JsonSerializer.Serialize(new { table_name = "joined", item = new { pk, sk } });
            await PostAsync("put-item", put, 200, "fsm_response", "item_key", $"{pk}_{sk}");
        }

        foreach (var (pk, sk) in keys)
        {
            var key = JsonSerializer.Serialize(new { table_name = "joined", partition_key = pk, sort_key = sk });
            await PostAsync("get-item", key, 200, "item", "pk", pk);
            await PostAsync("delete-item", key, 200, "fsm_response", "item_key", $"{pk}_{sk}");
        }

        await PostAsync("get-item", """{"table_name":"joined","partition_key":"","sort_key":"a"}""", 400, "error", "partition_key is missing");
    }

    [Theory]
    [InlineData("keys", "PUT /set")]
    [InlineData("raft", "POST /raft/requestvote")]
    [InlineData("tables", "POST /put-item")]
    public async Task A_busy_node_and_an_oversized_body_are_not_reported_as_invalid_JSON(string api, string line)
    {
        var memory = new MemoryBudget(64 * 1024 * 1024);
        await using var group = new KnownGroup();
        using var http = await group.ServeAsync(api, new InMemoryKv(1), memory);
        await http.CallAsync(line, new string(' ', Limits.MaxValueBytes) + "{}", "Expect: 100-continue").ReturnsAsync(413, "larger than");

        Assert.True(memory.Bodies.TryTake(memory.Bodies.Limit));

        await http.CallAsync(line, "{}").ReturnsAsync(503, "no more memory");
    }

    [Fact]
    public async Task D07_Status()
    {
        var status = JsonElement.Parse(await OfAsync(_http, HttpMethod.Get, "/status", null, 200));
        Assert.Equal(
            ("n1", true, "n1"),
            (
                status.GetProperty("node_id").GetString(),
                status.GetProperty("is_leader").GetBoolean(),
                status.GetProperty("current_leader_id").GetString()));
        foreach (var field in new[]
        {
            "current_leader_address",
            "raft_stats",
            "tables_in_fsm",
            "raft_configuration_summary",
            "raft_protocol_version",
            "raft_current_configuration_servers",
        })
            Assert.True(status.TryGetProperty(field, out _), field);
    }

    /// <summary>A client adds 100 to the reported port to find the leader's table port.</summary>
    [Fact]
    public async Task D11_A_follower_rejects_writes_and_names_the_leader()
    {
        await using var group = new KnownGroup();
        group.FollowN2();
        using var http = await group.ServeAsync("tables", new InMemoryKv(1));
        Assert.Contains(
            "\"Not a leader. Please send request to leader n2 (10.0.0.2:8000)\"",
            await OfAsync(http, HttpMethod.Post, "/put-item", """{"table_name":"t","item":{}}""", 421),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_response_stays_within_the_memory_budget()
    {
        await PostAsync("create-table", """{"table_name":"large","partition_key_name":"pk","sort_key_name":"sk"}""", 200);
        var text = new string('x', 390_000);
        for (var i = 0; i < 11; i++)
            await PostAsync("put-item", "{\"table_name\":\"large\",\"item\":{\"pk\":\"a\",\"sk\":\"" + i + "\",\"text\":\"" + text + "\"}}", 200);
        await using var group = new KnownGroup();
        using var http = await group.ServeAsync("tables", new NodeOperations(application.Node), new MemoryBudget(4 * 1024 * 1024));
        const string all = """{"table_name":"large","partition_key":"a"}""";
        for (var i = 0; i < 2; i++)
            Assert.Contains("more memory", await OfAsync(http, HttpMethod.Post, "/query-items", all, 413), StringComparison.Ordinal);
        const string some = """{"table_name":"large","partition_key":"a","sort_key_prefix":"1"}""";
        for (var i = 0; i < 6; i++) await OfAsync(http, HttpMethod.Post, "/query-items", some, 200); // the memory is released
    }

    async Task<JsonElement> PostAsync(string operation, string body, int status, params string[] pathAndText)
    {
        var answer = JsonElement.Parse(await OfAsync(_http, HttpMethod.Post, "/" + operation, body, status));
        if (pathAndText.Length > 0)
            Assert.Equal(pathAndText[^1], pathAndText[..^1].Aggregate(answer, (json, name) => json.GetProperty(name)).GetString());
        return answer;
    }
}
