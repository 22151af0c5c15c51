using System.Text.Json;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;
using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;
using KeyType = Amazon.DynamoDBv2.KeyType;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Changes of items, as clients read them.</summary>
public class StreamOperationsTests
{
    [Fact]
    public async Task Changes_are_read_shard_by_shard()
    {
        var (node, name) = (await SharedApi.GetAsync(), SharedApi.NewName());
        var arn = await CreateAsync(node, name);
        Assert.Equal(arn, Assert.Single((await AskAsync(node, "ListStreams", new { TableName = name })).GetProperty("Streams").EnumerateArray())
            .GetProperty("StreamArn").GetString());
        Assert.Contains(
            (await AskAsync(node, "ListStreams", new { })).GetProperty("Streams").EnumerateArray(),
            s => s.GetProperty("StreamArn").GetString() == arn);

        var latest = await IteratorsAsync(node, arn, "LATEST");
        var definition = (await node.Node.Tables.ReadCatalogAsync(name, default))!.Entry.Definition;
        await PutAsync(node, definition, "a", "1");
        await PutAsync(node, definition, "a", "2");
        await PutAsync(node, definition, "b", "3");
        var records = await ReadAsync(node, await IteratorsAsync(node, arn, "TRIM_HORIZON"));
        Assert.Equal(
            ["INSERT a 1", "INSERT b 3", "MODIFY a 2"],
            records.Select(r => $"{r.GetProperty("eventName")} {Text(r, "Keys", "pk")} {Text(r, "NewImage", "v")}").Order(StringComparer.Ordinal));
        Assert.Equal("1", Text(records.Single(r => r.GetProperty("eventName").GetString() == "MODIFY"), "OldImage", "v"));
        Assert.Equal(3, (await ReadAsync(node, latest)).Count);

        var refused = await Assert.ThrowsAsync<AmazonDynamoDBException>(() => node.Client.UpdateTableAsync(new UpdateTableRequest
        {
            TableName = name,
            StreamSpecification = new StreamSpecification { StreamEnabled = true, StreamViewType = StreamViewType.KEYS_ONLY },
        }));
        Assert.Equal($"Table already has an enabled stream: TableName: {name}", refused.Message);
        await node.Client.UpdateTableAsync(
            new UpdateTableRequest { TableName = name, StreamSpecification = new StreamSpecification { StreamEnabled = false } });
        Assert.Equal("DISABLED", (await AskAsync(node, "DescribeStream", new { StreamArn = arn })).GetProperty("StreamDescription")
            .GetProperty("StreamStatus").GetString());
        Assert.Equal(3, (await ReadAsync(node, await IteratorsAsync(node, arn, "TRIM_HORIZON"))).Count);
    }

    [Fact]
    public async Task A_shard_that_a_stream_does_not_have_is_not_found()
    {
        var (node, name) = (await SharedApi.GetAsync(), SharedApi.NewName());
        var request =
            new { StreamArn = await CreateAsync(node, name), ShardId = "shardId-00000000000000000000-00000000", ShardIteratorType = "TRIM_HORIZON" };
        var (status, answer) = await node.SendAsync("GetShardIterator", JsonSerializer.Serialize(request), "DynamoDBStreams_20120810");

        Assert.Equal((400, "Requested resource not found: Shard does not exist"), (status, answer.GetProperty("message").GetString()));
    }

    static async Task<string> CreateAsync(SharedApi node, string name) => (await node.Client.CreateTableAsync(new CreateTableRequest
    {
        TableName = name,
        BillingMode = BillingMode.PAY_PER_REQUEST,
        KeySchema = [new("pk", KeyType.HASH)],
        AttributeDefinitions = [new("pk", ScalarAttributeType.S)],
        StreamSpecification = new StreamSpecification { StreamEnabled = true, StreamViewType = StreamViewType.NEW_AND_OLD_IMAGES },
    })).TableDescription.LatestStreamArn;

    static async Task<JsonElement> AskAsync(SharedApi node, string operation, object request)
    {
        var (status, answer) = await node.SendAsync(operation, JsonSerializer.Serialize(request), "DynamoDBStreams_20120810");
        Assert.True(status == 200, answer.ToString());
        return answer;
    }

    static async Task<IReadOnlyList<string>> IteratorsAsync(SharedApi node, string arn, string type)
    {
        var iterators = new List<string>();
        foreach (var shard in (await AskAsync(node, "DescribeStream", new { StreamArn = arn })).GetProperty("StreamDescription").GetProperty("Shards")
            .EnumerateArray())
        {
            var id = shard.GetProperty("ShardId").GetString()!;
            Assert.InRange(id.Length, 28, 65);
            iterators.Add((await AskAsync(node, "GetShardIterator", new { StreamArn = arn, ShardId = id, ShardIteratorType = type }))
                .GetProperty("ShardIterator").GetString()!);
        }

        return iterators;
    }

    /// <summary>Reads each shard until it has no more for now.</summary>
    static async Task<List<JsonElement>> ReadAsync(SharedApi node, IReadOnlyList<string> iterators)
    {
        var records = new List<JsonElement>();
        foreach (var first in iterators)
        {
            for (var next = first; next is not null;)
            {
                var read = await AskAsync(node, "GetRecords", new { ShardIterator = next, Limit = 1 });
                var some = read.GetProperty("Records").EnumerateArray().ToArray();
                records.AddRange(some);
                next = some.Length > 0 ? read.GetProperty("NextShardIterator").GetString() : null;
            }
        }

        return records;
    }

    static string? Text(JsonElement record, string image, string attribute) =>
        record.GetProperty("dynamodb").GetProperty(image).GetProperty(attribute).GetProperty("S").GetString();

    static Task<ItemsWritten> PutAsync(SharedApi node, TableDefinition table, string key, string value) => node.Node.Tables.WriteAsync(
        table, [new ItemWrite { Put = Items.Of([new("pk", AttributeValues.Text(key)), new("v", AttributeValues.Text(value))]) }], default);
}
