using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Tests consumed capacity and the size limits of items, updates and responses, as Amazon DynamoDB counts them.</summary>
public class ItemCostTests
{
    const int MaxItem = 409_600;

    [Theory]
    [InlineData("SET extra = :v", "2: table 1, by-price 1")]
    [InlineData("SET #s = :v", "4: table 1, by-price 1, by-state 2")] // one to leave the old place, one for the new
    [InlineData("REMOVE #s", "3: table 1, by-price 1, by-state 1")]
    [InlineData("SET price = price + :one", "5: table 1, by-price 2, by-state 2")]
    [InlineData("SET #s = #s", "1: table 1")]
    public async Task Writes_cost_what_they_change_in_indexes(string update, string expected)
    {
        var (client, table) = ((await SharedApi.GetAsync()).Client, await ShopTable.GetAsync());
        var key = ShopTable.Item("cost", update);
        await client.PutItemAsync(table, ShopTable.Item("cost", update, 5, "open"));
        var values = new Dictionary<string, AttributeValue>(StringComparer.Ordinal) { [":v"] = new() { S = "x" }, [":one"] = new() { N = "1" } };
        foreach (var unused in values.Keys.Where(v => !update.Contains(v, StringComparison.Ordinal)).ToList()) values.Remove(unused);
        var cost = (await client.UpdateItemAsync(new UpdateItemRequest
        {
            TableName = table,
            Key = key,
            UpdateExpression = update,
            ExpressionAttributeNames = update.Contains("#s", StringComparison.Ordinal) ? new() { ["#s"] = "state" } : null,
            ExpressionAttributeValues = values.Count > 0 ? values : null,
            ReturnConsumedCapacity = "INDEXES",
        })).ConsumedCapacity;

        var parts = (cost.LocalSecondaryIndexes ?? []).Concat(cost.GlobalSecondaryIndexes ?? []).Select(i => $", {i.Key} {i.Value.CapacityUnits}");
        Assert.Equal(expected, $"{cost.CapacityUnits}: table {cost.Table.CapacityUnits}{string.Concat(parts)}");
    }

    [Fact]
    public async Task An_update_may_not_set_more_than_an_item_holds()
    {
        var (client, table) = ((await SharedApi.GetAsync()).Client, await ShopTable.GetAsync());
        var item = ShopTable.Item("large", "update");
        item["c"] = item["d"] = new() { S = "x" };
        await client.PutItemAsync(table, item);

        Assert.Null(await ErrorAsync("SET c = if_not_exists(c, :v)", MaxItem - 1));
        Assert.Equal(
            "Item size to update has exceeded the maximum allowed size",
            await ErrorAsync("SET c = if_not_exists(c, :v)", MaxItem, "attribute_exists(nothing)"));
        Assert.Null(await ErrorAsync("SET c = if_not_exists(c, :v), d = if_not_exists(d, :v)", (MaxItem / 2) - 1));
        Assert.NotNull(await ErrorAsync("SET c = if_not_exists(c, :v), d = if_not_exists(d, :v)", MaxItem / 2));
        Assert.Null(await ErrorAsync("REMOVE e", MaxItem + 100, "c <> :v")); // conditions may compare with more
        var rest = MaxItem - "pklargeskupdatecxdxb".Length;
        Assert.NotNull(await ErrorAsync("SET b = :v", rest + 1));
        Assert.Null(await ErrorAsync("SET b = :v", rest));

        async Task<string?> ErrorAsync(string update, int bytes, string? condition = null)
        {
            try
            {
                await client.UpdateItemAsync(new UpdateItemRequest
                {
                    TableName = table,
                    Key = ShopTable.Item("large", "update"),
                    UpdateExpression = update,
                    ConditionExpression = condition,
                    ExpressionAttributeValues = new() { [":v"] = new() { S = new string('v', bytes) } },
                });
                return null;
            }
            catch (AmazonDynamoDBException e)
            {
                return e.Message;
            }
        }
    }

    [Fact]
    public async Task A_response_ends_after_one_mebibyte()
    {
        var (client, table) = ((await SharedApi.GetAsync()).Client, await ShopTable.GetAsync());
        for (var i = 0; i < 20; i++)
        {
            var item = ShopTable.Item("pages", $"{i:00}");
            item["payload"] = new() { S = new string('x', 60_000) };
            await client.PutItemAsync(table, item);
        }

        var request = new QueryRequest
        {
            TableName = table,
            KeyConditionExpression = "pk = :p",
            ExpressionAttributeValues = new() { [":p"] = new() { S = "pages" } },
        };
        var first = await client.QueryAsync(request);
        Assert.Equal((18, "17"), (first.Count, first.LastEvaluatedKey["sk"].S));
        request.ExclusiveStartKey = first.LastEvaluatedKey;
        Assert.Equal(2, (await client.QueryAsync(request)).Count);
    }
}
