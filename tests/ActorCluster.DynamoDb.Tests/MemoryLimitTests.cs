using System.IO.Compression;
using System.Text;
using System.Text.Json;
using ActorCluster.Protocol;
using Amazon.DynamoDBv2.Model;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>The endpoint counts parsed requests and responses against its memory budget. LargeResponseTests uses a real heap limit.</summary>
public sealed class MemoryLimitTests : IAsyncLifetime
{
    const int MiB = 1024 * 1024;
    const int Items = 30;

    static readonly Lazy<Task<string>> LargeItems = new(CreateAsync);

    readonly MemoryBudget _memory = new(128 * MiB);
    TestEndpoint _endpoint = null!;

    public async Task InitializeAsync() => _endpoint = await TestEndpoint.StartAsync(_memory);

    public async Task DisposeAsync() => await _endpoint.DisposeAsync();

    [Fact]
    public async Task A_body_that_can_never_fit_gets_a_permanent_error()
    {
        var body = Encoding.UTF8.GetBytes("{" + new string(' ', 6 * MiB) + "}");
        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true)) await gzip.WriteAsync(body);

        AssertTooLarge(await _endpoint.SendAsync("ListTables", new ByteArrayContent(body)));
        var compressed = new ByteArrayContent(packed.ToArray()) { Headers = { ContentEncoding = { "gzip" } } };
        AssertTooLarge(await _endpoint.SendAsync("ListTables", compressed));
        await UntilAsync(() => Task.FromResult(_memory.Bodies.Used == 0));
    }

    [Fact]
    public async Task Small_JSON_that_expands_into_many_objects_is_rejected_before_it_is_parsed()
    {
        var lists = string.Join(',', Enumerable.Repeat("""{"L":[]}""", 90_000));
        var item = $$$"""{"pk":{"S":"a"},"sk":{"S":"a"},"lists":{"L":[{{{lists}}}]}}""";

        AssertTooLarge(await _endpoint.SendAsync("PutItem", $$"""{"TableName":"{{await ShopTable.CreateAsync()}}","Item":{{item}}}"""));
    }

    [Fact]
    public async Task BatchGetItem_returns_the_keys_that_do_not_fit_as_unprocessed()
    {
        var table = await LargeItems.Value;
        var left = $$$"""{"{{{table}}}":{"Keys":[{{{string.Join(',', Enumerable.Range(0, Items).Select(KeyOf))}}}]}}""";
        var pages = new List<string[]>();
        while (left != "{}")
        {
            var response = await _endpoint.SendAsync("BatchGetItem", $$"""{"RequestItems":{{left}}}""");
            if (TestEndpoint.ErrorOf(response) == "ThrottlingException") continue; // The previous response may not be released yet.
            var items = response.GetProperty("Responses").GetProperty(table).EnumerateArray();
            pages.Add([.. items.Select(item => item.GetProperty("sk").GetProperty("S").GetString()!)]);
            left = response.GetProperty("UnprocessedKeys").GetRawText();
        }

        Assert.True(pages.Count > 1, "12 MB were returned in one response by a node that has 8 MiB for responses.");
        Assert.Equal(Enumerable.Range(0, Items).Select(i => $"{i}"), pages.SelectMany(page => page));
    }

    [Fact]
    public async Task A_transaction_reads_at_most_4_MB()
    {
        var table = await LargeItems.Value;
        await using var endpoint = await TestEndpoint.StartAsync();
        foreach (var (count, error) in new[] { (10, ""), (11, "ValidationException") })
        {
            var gets = Enumerable.Range(0, count).Select(i => $$$"""{"Get":{"TableName":"{{{table}}}","Key":{{{KeyOf(i)}}}}}""");
            var selects = Enumerable.Range(0, count).Select(i => $$"""{"Statement":"SELECT * FROM \"{{table}}\" WHERE pk = 'a' AND sk = '{{i}}'"}""");
            Assert.Equal(error, TestEndpoint.ErrorOf(
                await endpoint.SendAsync("TransactGetItems", $$"""{"TransactItems":[{{string.Join(',', gets)}}]}""")));
            Assert.Equal(error, TestEndpoint.ErrorOf(
                await endpoint.SendAsync("ExecuteTransaction", $$"""{"TransactStatements":[{{string.Join(',', selects)}}]}""")));
        }
    }

    [Fact]
    public async Task A_response_that_can_never_fit_gets_a_permanent_error()
    {
        var table = await LargeItems.Value;
        var selects = Enumerable.Range(0, 25).Select(i => $$"""{"Statement":"SELECT * FROM \"{{table}}\" WHERE pk = 'a' AND sk = '{{i}}'"}""");

        AssertTooLarge(await _endpoint.SendAsync("BatchExecuteStatement", $$"""{"Statements":[{{string.Join(',', selects)}}]}"""));
    }

    [Fact]
    public async Task While_responses_fill_their_share_large_reads_are_throttled_but_small_reads_and_writes_succeed()
    {
        var table = await LargeItems.Value;
        var (name, key) = ($"\"TableName\":\"{table}\"", $"\"Key\":{KeyOf(0)}");
        (string Operation, string Body)[] large =
        [
            ("GetItem", $"{{{name},{key}}}"),
            ("Scan", $"{{{name}}}"),
            ("Query", $$$"""{ {{{name}}},"KeyConditionExpression":"pk = :a","ExpressionAttributeValues":{":a":{"S":"a"}} }"""),
            ("BatchGetItem", $$$"""{"RequestItems":{"{{{table}}}":{"Keys":[{{{KeyOf(0)}}}]}} }"""),
            ("TransactGetItems", $$"""{"TransactItems":[{"Get":{ {{name}},{{key}} } }]}"""),
            ("ExecuteStatement", $$"""{"Statement":"SELECT * FROM \"{{table}}\""}"""),
        ];

        Assert.True(_memory.Responses.TryTake(_memory.Responses.Limit));
        foreach (var (operation, body) in large)
            Assert.Equal((operation, "ThrottlingException"), (operation, TestEndpoint.ErrorOf(await _endpoint.SendAsync(operation, body))));
        Assert.Equal("", TestEndpoint.ErrorOf(await _endpoint.SendAsync("GetItem", $$"""{ {{name}},{{key}},"ProjectionExpression":"sk"}""")));
        var update = $$"""{ {{name}},{{key}},"UpdateExpression":"REMOVE absent","ReturnValues":"ALL_NEW"}""";
        Assert.Equal("", TestEndpoint.ErrorOf(await _endpoint.SendAsync("UpdateItem", update)));

        _memory.Responses.Give(_memory.Responses.Limit);
        foreach (var (operation, body) in large)
            Assert.Equal((operation, ""), (operation, TestEndpoint.ErrorOf(await _endpoint.SendAsync(operation, body))));
        await UntilAsync(() => Task.FromResult(_memory.Responses.Used + _memory.Parsed.Used + _memory.Bodies.Used == 0));
    }

    static void AssertTooLarge(JsonElement response)
    {
        Assert.Equal("ValidationException", TestEndpoint.ErrorOf(response));
        Assert.Contains("more memory", response.GetProperty("message").GetString(), StringComparison.Ordinal);
    }

    static string KeyOf(int number) => $$$"""{"pk":{"S":"a"},"sk":{"S":"{{{number}}}"}}""";

    static async Task<string> CreateAsync()
    {
        var (client, table) = ((await SharedApi.GetAsync()).Client, await ShopTable.CreateAsync());
        for (var i = 0; i < Items; i++)
            await client.PutItemAsync(table, new(ShopTable.Item("a", $"{i}")) { ["text"] = new AttributeValue(new string('x', 400_000)) });
        return table;
    }
}
