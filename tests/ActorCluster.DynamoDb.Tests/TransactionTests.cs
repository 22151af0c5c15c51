using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>TransactWriteItems and TransactGetItems, as the SDK sends them and as no SDK would.</summary>
public class TransactionTests
{
    [Fact]
    public async Task A_transaction_is_atomic()
    {
        var (client, table, other) = ((await SharedApi.GetAsync()).Client, await ShopTable.CreateAsync(), await ShopTable.CreateAsync());
        await client.PutItemAsync(table, ShopTable.Item("a", "1", 5));
        await client.PutItemAsync(table, ShopTable.Item("a", "2"));

        var written = await client.TransactWriteItemsAsync(new TransactWriteItemsRequest
        {
            ReturnConsumedCapacity = ReturnConsumedCapacity.TOTAL,
            TransactItems =
            [
                new() { Put = new Put { TableName = other, Item = ShopTable.Item("b", "1", 7) } },
                new() { Update = new Update
                {
                    TableName = table,
                    Key = ShopTable.Item("a", "1"),
                    UpdateExpression = "ADD price :p",
                    ExpressionAttributeValues = new() { [":p"] = new() { N = "3" } },
                } },
                new() { Delete = new Delete { TableName = table, Key = ShopTable.Item("a", "2") } },
                new() { ConditionCheck =
                    new ConditionCheck { TableName = table, Key = ShopTable.Item("a", "3"), ConditionExpression = "attribute_not_exists(pk)" } },
            ],
        });
        // The index by price is written too.
        Assert.Equal([(4, other), (10, table)], written.ConsumedCapacity.Select(c => ((int)c.CapacityUnits!, c.TableName)));
        Assert.Equal(["7", "8", null], await ReadAsync(client, (other, "b", "1"), (table, "a", "1"), (table, "a", "2")));

        var cancelled = await Assert.ThrowsAsync<TransactionCanceledException>(() => client.TransactWriteItemsAsync(new TransactWriteItemsRequest
        {
            TransactItems =
            [
                new() { Delete = new Delete { TableName = other, Key = ShopTable.Item("b", "1") } },
                new()
                {
                    Put = new Put
                    {
                        TableName = table,
                        Item = ShopTable.Item("a", "1"),
                        ConditionExpression = "attribute_not_exists(pk)",
                        ReturnValuesOnConditionCheckFailure = "ALL_OLD",
                    },
                },
            ],
        }));
        Assert.Equal(
            "Transaction cancelled, please refer cancellation reasons for specific reasons [None, ConditionalCheckFailed]",
            cancelled.Message);
        Assert.Equal(["None", "ConditionalCheckFailed"], cancelled.CancellationReasons.Select(r => r.Code));
        Assert.Equal("8", cancelled.CancellationReasons[1].Item["price"].N);
        Assert.Equal(["7"], await ReadAsync(client, (other, "b", "1")));
    }

    [Fact]
    public async Task A_transaction_with_a_token_executes_once()
    {
        var (client, table) = ((await SharedApi.GetAsync()).Client, await ShopTable.CreateAsync());
        var request = new TransactWriteItemsRequest
        {
            ClientRequestToken = "once",
            TransactItems = [new() { Update = new Update
            {
                TableName = table,
                Key = ShopTable.Item("a", "1"),
                UpdateExpression = "ADD price :p",
                ExpressionAttributeValues = new() { [":p"] = new() { N = "1" } },
            } }],
        };
        await client.TransactWriteItemsAsync(request);
        request.ReturnConsumedCapacity = ReturnConsumedCapacity.INDEXES;
        Assert.Equal(2, (await client.TransactWriteItemsAsync(request)).ConsumedCapacity[0].Table.ReadCapacityUnits);
        Assert.Equal(["1"], await ReadAsync(client, (table, "a", "1")));

        request.TransactItems[0].Update.Key = ShopTable.Item("another", "1");
        await Assert.ThrowsAsync<IdempotentParameterMismatchException>(() => client.TransactWriteItemsAsync(request));
    }

    [Fact]
    public async Task Items_may_be_4_MB_together()
    {
        var (client, table) = ((await SharedApi.GetAsync()).Client, await ShopTable.CreateAsync());
        var items = Enumerable.Range(0, 12)
            .Select(i =>
                new TransactWriteItem { Put = new Put { TableName = table, Item = ShopTable.Item("a", $"{i}", state: new string('x', 2000)) } })
            .ToList();
        foreach (var item in items) item.Put.Item["text"] = new() { S = new string('x', 350_000) };
        await Assert.ThrowsAsync<AmazonDynamoDBException>(
            () => client.TransactWriteItemsAsync(new TransactWriteItemsRequest { TransactItems = items }));
        await client.TransactWriteItemsAsync(new TransactWriteItemsRequest { TransactItems = items[..10] });
    }

    /// <summary>Tests the errors for requests with one or several mistakes. TABLE stands for an existing table.</summary>
    [Theory]
    [InlineData("""{}""", "1 validation error detected: Value null at 'transactItems' failed to satisfy constraint: Member must not be null")]
    [InlineData(
        """{"TransactItems":[],"ReturnConsumedCapacity":"ALL"}""",
        "1 validation error detected: Value at 'TransactItems' failed to satisfy constraint: Member must have length greater than or equal to 1")]
    [InlineData(
        """{"TransactItems":[],"ClientRequestToken":""}""",
        "2 validation errors detected: Value at 'ClientRequestToken' failed to satisfy constraint: Member must have length greater than or equal to "
            + "1; Value at 'TransactItems' failed to satisfy constraint: Member must have length greater than or equal to 1")]
    [InlineData(
        """{"TransactItems":[{"Update":{}}],"ClientRequestToken":""}""",
        "4 validation errors detected: Value null at 'transactItems.1.member.update.updateExpression' failed to satisfy constraint: "
            + "Member must not be null; Value null at 'transactItems.1.member.update.key' failed to satisfy constraint: Member must not be null; "
            + "Value null at 'transactItems.1.member.update.tableName' failed to satisfy constraint: Member must not be null; "
            + "Value '' at 'clientRequestToken' failed to satisfy constraint: Member must have length greater than or equal to 1")]
    [InlineData(
        """{"TransactItems":[{},{"Put":{"TableName":"x","Item":{}}}],"ReturnItemCollectionMetrics":"ALL"}""",
        "2 validation errors detected: Value '' at 'transactItems' failed to satisfy constraint: "
            + "TransactWriteRequest should contain Delete or Put or Update or ConditionCheck; "
            + "Value 'ALL' at 'returnItemCollectionMetrics' failed to satisfy constraint: Member must satisfy enum value set: [SIZE, NONE]")]
    [InlineData("""{"TransactItems":[null]}""", "TransactItems can't be null")]
    [InlineData(
        """{"TransactItems":[{"Put":{"TableName":"TABLE","Item":{"pk":{"N":"many"}}},"Delete":{"TableName":"TABLE","Key":{}}}]}""",
        "TransactItems can only contain one of Check, Put, Update or Delete")]
    [InlineData(
        """{"TransactItems":[{"Put":{"TableName":"TABLE","Item":{"pk":{"N":"many"}},"ReturnValuesOnConditionCheckFailure":"OLD"}}]}""",
        "The parameter cannot be converted to a numeric value: many")]
    [InlineData(
        """{"TransactItems":[{"Put":{"TableName":"nowhere","Item":{}}},{"ConditionCheck":{"TableName":"TABLE","Key":"""
        + """{},"ConditionExpression":"attribute_exists(pk)","ExpressionAttributeValues":{":v":{"S":"x"}}}}]}""",
        "Value provided in ExpressionAttributeValues unused in expressions: keys: {:v}")]
    [InlineData("""{"TransactItems":[{"Put":{"TableName":"nowhere","Item":{}}}]}""", "Requested resource not found")]
    [InlineData(
        """{"TransactItems":[{"Delete":{"TableName":"TABLE","Key":{"pk":{"S":"a"},"sk":{"S":"1"}}}},{"Put":{"TableName":"TABLE","Item":{"pk":"""
        + """{"S":"a"},"sk":{"S":"1"}}}}]}""",
        "Transaction request cannot include multiple operations on one item")]
    [InlineData(
        """{"TransactItems":[{"Put":{"TableName":"TABLE","Item":{"pk":{"S":""},"sk":{"S":"1"}}}}]}""",
        "One or more parameter values are not valid. The AttributeValue for a key attribute cannot contain an empty string value. Key: pk")]
    [InlineData(
        """{"TransactItems":[{"Put":{"TableName":"TABLE","Item":{"pk":{"S":"a"},"sk":{"S":"1"}}}},{"Put":{"TableName":"TABLE","Item":{"pk":"""
        + """{"N":"1"},"sk":{"S":"1"}}}}]}""",
        "Transaction cancelled, please refer cancellation reasons for specific reasons [None, ValidationError]")]
    [InlineData(
        """{"TransactItems":[{"Update":{"TableName":"TABLE","Key":{"pk":{"S":"a"},"sk":{"S":"1"}},"UpdateExpression":"SET price = :"""
        + """p","ExpressionAttributeValues":{":p":{"S":"much"}}}}]}""",
        "Transaction cancelled, please refer cancellation reasons for specific reasons [ValidationError]")]
    public async Task An_invalid_write_reports_its_error(string body, string message) => await TellsAsync("TransactWriteItems", body, message);

    [Theory]
    [InlineData(
        """{"TransactItems":[{}]}""",
        "1 validation error detected: Value null at 'transactItems.1.member.get' failed to satisfy constraint: Member must not be null")]
    [InlineData(
        """{"TransactItems":[{"Get":{"TableName":"nowhere","Key":{},"ProjectionExpression":"a,"}}]}""",
        "Invalid ProjectionExpression: Syntax error; token: \"<EOF>\", near: \",\"")]
    [InlineData(
        """{"TransactItems":[{"Get":{"TableName":"TABLE","Key":{}}}]}""",
        "Transaction cancelled, please refer cancellation reasons for specific reasons [ValidationError]")]
    public async Task An_invalid_read_reports_its_error(string body, string message) => await TellsAsync("TransactGetItems", body, message);

    static async Task TellsAsync(string operation, string body, string message)
    {
        var (status, answer) = await (await SharedApi.GetAsync()).SendAsync(
            operation,
            body.Replace("TABLE", await ShopTable.GetAsync(), StringComparison.Ordinal));
        Assert.Equal((400, message), (status, (answer.TryGetProperty("message", out var text) ? text : answer.GetProperty("Message")).GetString()));
    }

    static async Task<IEnumerable<string?>> ReadAsync(AmazonDynamoDBClient client, params (string Table, string Pk, string Sk)[] items)
    {
        var read = await client.TransactGetItemsAsync(new TransactGetItemsRequest
        {
            TransactItems = [.. items.Select(i =>
                new TransactGetItem { Get = new Get { TableName = i.Table, Key = ShopTable.Item(i.Pk, i.Sk), ProjectionExpression = "price" } })],
        });
        return read.Responses.Select(r => r.Item is { Count: > 0 } item ? item["price"].N : null);
    }
}
