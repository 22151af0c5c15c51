using Amazon.DynamoDBv2.Model;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>An update that only removes attributes or set members does not create a missing item.</summary>
public sealed class RemoveOnlyUpdateTests : IAsyncLifetime
{
    SharedApi _node = null!;
    string _table = null!;

    public async Task InitializeAsync()
    {
        _node = await SharedApi.GetAsync();
        var request = TableLine.Read(_table = SharedApi.NewName(), "pk S, sk S");
        request.StreamSpecification = new() { StreamEnabled = true, StreamViewType = "KEYS_ONLY" };
        await _node.Client.CreateTableAsync(request);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData(""" "UpdateExpression":"REMOVE a, b" """)]
    [InlineData(""" "UpdateExpression":"REMOVE a","ConditionExpression":"attribute_not_exists(b)" """)]
    [InlineData(""" "UpdateExpression":"DELETE a :s REMOVE b","ExpressionAttributeValues":{":s":{"SS":["x"]}} """)]
    [InlineData(""" "AttributeUpdates":{"a":{"Action":"DELETE"},"b":{"Action":"DELETE","Value":{"NS":["1"]}}} """)]
    public async Task UpdateItem_creates_no_item_and_no_stream_record(string update)
    {
        var (status, response) = await _node.SendAsync(
            "UpdateItem", $$$"""{"TableName":"{{{_table}}}","Key":{"pk":{"S":"a"},"sk":{"S":"1"}},"ReturnValues":"ALL_NEW",{{{update}}}}""");

        Assert.Equal((200, "{}"), (status, response.GetRawText()));
        Assert.Empty(await ItemsAsync());
        Assert.Equal(0, await RecordsAsync());
    }

    [Fact]
    public async Task A_condition_still_applies_and_an_empty_update_still_creates_the_item()
    {
        var remove = new UpdateItemRequest
        {
            TableName = _table,
            Key = ShopTable.Item("a", "1"),
            UpdateExpression = "REMOVE price",
            ConditionExpression = "attribute_exists(price)",
        };
        await Assert.ThrowsAsync<ConditionalCheckFailedException>(() => _node.Client.UpdateItemAsync(remove));

        await _node.Client.UpdateItemAsync(new UpdateItemRequest { TableName = _table, Key = remove.Key });
        Assert.Equal(["a: pk sk"], await ItemsAsync());
        Assert.Equal(1, await RecordsAsync());
        await Assert.ThrowsAsync<ConditionalCheckFailedException>(() => _node.Client.UpdateItemAsync(remove));

        await _node.Client.PutItemAsync(_table, ShopTable.Item("a", "1", price: 5));
        await _node.Client.UpdateItemAsync(remove);
        Assert.Equal(["a: pk sk"], await ItemsAsync());
    }

    [Fact]
    public async Task A_transaction_commits_its_other_writes_once_and_creates_no_item()
    {
        await _node.Client.PutItemAsync(_table, ShopTable.Item("present", "1", price: 5));
        var put = new Put { TableName = _table, Item = ShopTable.Item("put", "1"), ConditionExpression = "attribute_not_exists(pk)" };
        var request = new TransactWriteItemsRequest
        {
            ClientRequestToken = _table,
            TransactItems = [Remove("missing"), Remove("present"), new() { Put = put }],
        };

        await _node.Client.TransactWriteItemsAsync(request);
        Assert.Equal(["present: pk sk", "put: pk sk"], await ItemsAsync());

        // The retry is recognized although the item exists by now.
        await _node.Client.PutItemAsync(_table, ShopTable.Item("missing", "1", price: 7));
        await _node.Client.TransactWriteItemsAsync(request);
        Assert.Equal(["missing: pk price sk", "present: pk sk", "put: pk sk"], await ItemsAsync());
    }

    [Fact]
    public async Task A_transaction_is_canceled_only_for_the_conditions_that_the_client_gave()
    {
        var request = new TransactWriteItemsRequest { TransactItems = [Remove("a"), Remove("b", "attribute_exists(price)")] };

        var canceled = await Assert.ThrowsAsync<TransactionCanceledException>(() => _node.Client.TransactWriteItemsAsync(request));

        Assert.Equal(["None", "ConditionalCheckFailed"], canceled.CancellationReasons.Select(reason => reason.Code));
    }

    TransactWriteItem Remove(string key, string? condition = null) => new()
    {
        Update = new() { TableName = _table, Key = ShopTable.Item(key, "1"), UpdateExpression = "REMOVE price", ConditionExpression = condition },
    };

    async Task<string[]> ItemsAsync() => [.. (await _node.Client.ScanAsync(new ScanRequest(_table))).Items
        .Select(item => $"{item["pk"].S}: {string.Join(' ', item.Keys.Order(StringComparer.Ordinal))}").Order(StringComparer.Ordinal)];

    async Task<int> RecordsAsync()
    {
        var table = (await _node.Node.Tables.ReadCatalogAsync(_table, default))!.Entry.Definition;
        var (count, read) = (0, new Protocol.Tables.ReadStream { Stream = table.Stream.Id });
        foreach (var range in await _node.Node.Tables.PartitionsAsync(default))
            count += (await _node.Node.Tables.ReadStreamAsync(table, range.Partition, read, default)).Records.Count;
        return count;
    }
}
