using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Tests item operations through the AWS SDK.</summary>
public class ItemOperationsTests
{
    [Fact]
    public async Task An_item_is_put_read_changed_and_deleted()
    {
        var (client, table) = ((await SharedApi.GetAsync()).Client, await ShopTable.GetAsync());
        var key = ShopTable.Item("story", "1");
        Assert.Null((await client.GetItemAsync(table, key)).Item);
        Assert.Null((await client.PutItemAsync(new PutItemRequest(table, ShopTable.Item("story", "1", 5), ReturnValue.ALL_OLD))).Attributes);

        var updated = await client.UpdateItemAsync(new UpdateItemRequest
        {
            TableName = table,
            Key = key,
            UpdateExpression = "SET price = price + :one, #s = :open ADD tags :tags",
            ConditionExpression = "attribute_exists(pk) AND price < :ten",
            ExpressionAttributeNames = new() { ["#s"] = "state" },
            ExpressionAttributeValues = new()
            {
                [":one"] = new() { N = "1" },
                [":ten"] = new() { N = "10" },
                [":open"] = new() { S = "open" },
                [":tags"] = new() { SS = ["b", "a"] },
            },
            ReturnValues = ReturnValue.UPDATED_NEW,
        });
        Assert.Equal(["price", "state", "tags"], updated.Attributes.Keys.Order(StringComparer.Ordinal));
        Assert.Equal(("6", "a"), (updated.Attributes["price"].N, updated.Attributes["tags"].SS[0]));
        Assert.Equal("6", (await client.GetItemAsync("arn:aws:dynamodb:us-east-1:123456789012:table/" + table, key)).Item["price"].N);

        var refused = await Assert.ThrowsAsync<ConditionalCheckFailedException>(() => client.PutItemAsync(new PutItemRequest
        {
            TableName = table,
            Item = key,
            ConditionExpression = "attribute_not_exists(pk)",
            ReturnValuesOnConditionCheckFailure = ReturnValuesOnConditionCheckFailure.ALL_OLD,
        }));
        Assert.Equal(("The conditional request failed", "6"), (refused.Message, refused.Item["price"].N));

        var deleted = await client.DeleteItemAsync(
            new DeleteItemRequest(table, key, ReturnValue.ALL_OLD) { ReturnConsumedCapacity = "INDEXES", ReturnItemCollectionMetrics = "SIZE" });
        Assert.Equal("open", deleted.Attributes["state"].S);
        Assert.Equal(
            (3, 1, 1),
            (
                deleted.ConsumedCapacity.CapacityUnits,
                deleted.ConsumedCapacity.GlobalSecondaryIndexes["by-state"].CapacityUnits,
                deleted.ConsumedCapacity.LocalSecondaryIndexes["by-price"].CapacityUnits));
        Assert.Equal("story", deleted.ItemCollectionMetrics.ItemCollectionKey["pk"].S);
        Assert.Null((await client.GetItemAsync(table, key)).Item);
    }

    [Fact]
    public async Task Legacy_parameters_behave_like_expressions()
    {
        var (client, table) = ((await SharedApi.GetAsync()).Client, await ShopTable.GetAsync());
        var key = ShopTable.Item("legacy", "1");
        var request = new UpdateItemRequest
        {
            TableName = table,
            Key = key,
            AttributeUpdates =
                new() { ["n"] = new() { Action = "ADD", Value = new() { N = "2" } }, ["word"] = new() { Action = "PUT", Value = new() { S = "x" } } },
            Expected = new() { ["word"] = new() { Exists = false } },
            ReturnValues = "ALL_NEW",
        };

        Assert.Equal("2", (await client.UpdateItemAsync(request)).Attributes["n"].N);
        await Assert.ThrowsAsync<ConditionalCheckFailedException>(() => client.UpdateItemAsync(request));
        Assert.Equal(
            ["word"],
            (await client.GetItemAsync(new GetItemRequest { TableName = table, Key = key, AttributesToGet = ["word", "nothing"] })).Item.Keys);
        var query = new QueryRequest
        {
            TableName = table,
            KeyConditions = new() { ["pk"] = new() { ComparisonOperator = "EQ", AttributeValueList = [new() { S = "legacy" }] } },
            QueryFilter = new() { ["n"] = new() { ComparisonOperator = "GT", AttributeValueList = [new() { N = "2" }] } },
        };
        Assert.Equal((0, 1), ((await client.QueryAsync(query)).Count, (await client.QueryAsync(query)).ScannedCount));
    }

    [Fact]
    public async Task Batches_write_and_read_items_of_many_partitions()
    {
        var (client, table) = ((await SharedApi.GetAsync()).Client, await ShopTable.CreateAsync());
        var items = Enumerable.Range(0, 25).Select(i => ShopTable.Item($"batch {i}", "1", i)).ToList();
        var written = await client.BatchWriteItemAsync(new Dictionary<string, List<WriteRequest>>(StringComparer.Ordinal)
        {
            [table] = items.ConvertAll(i => new WriteRequest(new PutRequest(i))),
        });
        Assert.True(written.UnprocessedItems is null or { Count: 0 });

        var read = await client.BatchGetItemAsync(new BatchGetItemRequest
        {
            RequestItems = new()
            {
                [table] = new()
                {
                    Keys = [.. items.Select((_, i) => ShopTable.Item($"batch {i}", "1")), ShopTable.Item("nobody", "1")],
                    ProjectionExpression = "price",
                }
            },
            ReturnConsumedCapacity = "TOTAL",
        });
        Assert.Equal(
            Enumerable.Range(0, 25).Sum(),
            read.Responses[table].Sum(i => int.Parse(i["price"].N, System.Globalization.CultureInfo.InvariantCulture)));
        Assert.Equal(13, read.ConsumedCapacity[0].CapacityUnits);
    }

    [Fact]
    public async Task Queries_and_scans_page_through_tables_and_indexes()
    {
        var (client, table) = ((await SharedApi.GetAsync()).Client, await ShopTable.CreateAsync());
        for (var i = 0; i < 12; i++)
            await client.PutItemAsync(table, ShopTable.Item(i < 8 ? "many" : $"one {i}", $"{i:00}", 100 - i, i % 2 == 0 ? "open" : null));

        Assert.Equal("02 03 04", await KeysAsync("pk = :p AND sk BETWEEN :a AND :b", null, (":p", "many"), (":a", "02"), (":b", "04")));
        Assert.Equal("07 06 05 04 03 02 01 00", await KeysAsync("pk = :p", "by-price", (":p", "many")));
        Assert.Equal("10 08 06 04 02 00", await KeysAsync("#s = :p", "by-state", (":p", "open")));

        var scanned = new List<string>();
        for (var segment = 0; segment < 3; segment++)
        {
            Dictionary<string, AttributeValue>? start = null;
            do
            {
                var page = await client.ScanAsync(
                    new ScanRequest { TableName = table, Segment = segment, TotalSegments = 3, Limit = 2, ExclusiveStartKey = start });
                scanned.AddRange(page.Items.Select(i => i["sk"].S));
                start = page.LastEvaluatedKey;
            }
            while (start is { Count: > 0 });
        }

        Assert.Equal(Enumerable.Range(0, 12).Select(i => $"{i:00}"), scanned.Order(StringComparer.Ordinal));
        Assert.Equal(
            6,
            (await client.ScanAsync(new ScanRequest
            {
                TableName = table,
                FilterExpression = "attribute_exists(#s)",
                ExpressionAttributeNames = new() { ["#s"] = "state" },
                Select = Select.COUNT,
            })).Count);

        async Task<string> KeysAsync(string condition, string? index, params (string Name, string Text)[] values)
        {
            var found = new List<string>();
            var request = new QueryRequest
            {
                TableName = table,
                IndexName = index,
                KeyConditionExpression = condition,
                ExpressionAttributeNames = index == "by-state" ? new() { ["#s"] = "state" } : null,
                ExpressionAttributeValues = values.ToDictionary(v => v.Name, v => new AttributeValue { S = v.Text }, StringComparer.Ordinal),
                Limit = 2,
            };
            do
            {
                var page = await client.QueryAsync(request);
                found.AddRange(page.Items.Select(i => i["sk"].S));
                request.ExclusiveStartKey = page.LastEvaluatedKey;
            }
            while (request.ExclusiveStartKey is { Count: > 0 });
            return string.Join(' ', found);
        }
    }
}
