using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;
using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;
using KeyType = Amazon.DynamoDBv2.KeyType;
using Projection = Amazon.DynamoDBv2.Model.Projection;
using TableStatus = Amazon.DynamoDBv2.TableStatus;
using Tag = Amazon.DynamoDBv2.Model.Tag;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Tests the table lifecycle through the AWS SDK.</summary>
public class TableOperationsTests
{
    [Fact]
    public async Task A_table_is_created_described_updated_and_deleted()
    {
        var (node, name) = (await SharedApi.GetAsync(), SharedApi.NewName());
        var created = (await node.Client.CreateTableAsync(Request(name))).TableDescription;
        Assert.Equal((TableStatus.CREATING, name), (created.TableStatus, created.TableName));
        await Assert.ThrowsAsync<ResourceInUseException>(() => node.Client.CreateTableAsync(Request(name)));

        var table = await DescribeAsync(node, name);
        Assert.Equal((TableStatus.ACTIVE, created.TableId, 0), (table.TableStatus, table.TableId, table.ItemCount));
        Assert.Equal(["customer", "number", "state"], table.AttributeDefinitions.Select(a => a.AttributeName));
        var index = Assert.Single(table.GlobalSecondaryIndexes);
        Assert.Equal(
            ("by-state", IndexStatus.ACTIVE, "total"),
            (index.IndexName, index.IndexStatus, Assert.Single(index.Projection.NonKeyAttributes)));

        var first = await node.Client.ListTablesAsync(new ListTablesRequest { Limit = 1 });
        var rest = await node.Client.ListTablesAsync(new ListTablesRequest { ExclusiveStartTableName = Assert.Single(first.TableNames) });
        Assert.Contains(name, first.TableNames.Concat(rest.TableNames));

        await node.Client.UpdateTableAsync(new UpdateTableRequest { TableName = name, DeletionProtectionEnabled = true });
        var refused = await Assert.ThrowsAsync<AmazonDynamoDBException>(() => node.Client.DeleteTableAsync(name));
        Assert.Contains("protected against deletion", refused.Message, StringComparison.Ordinal);
        await node.Client.UpdateTableAsync(new UpdateTableRequest { TableName = name, DeletionProtectionEnabled = false });

        var definition = (await node.Node.Tables.ReadCatalogAsync(name, default))!.Entry.Definition;
        Assert.Equal(TableStatus.DELETING, (await node.Client.DeleteTableAsync(name)).TableDescription.TableStatus);
        await Assert.ThrowsAsync<ResourceNotFoundException>(() => DescribeAsync(node, name));
        await Assert.ThrowsAsync<ActorCluster.Tables.Calls.TableCallException>(() => PutAsync(node, definition, "ann", 1, "open"));
        Assert.NotEqual(created.TableId, (await node.Client.CreateTableAsync(Request(name))).TableDescription.TableId);
    }

    [Fact]
    public async Task An_index_is_added_to_a_table_with_items_and_removed()
    {
        var (node, name) = (await SharedApi.GetAsync(), SharedApi.NewName());
        await node.Client.CreateTableAsync(Request(name, hasIndex: false));
        var definition = (await node.Node.Tables.ReadCatalogAsync(name, default))!.Entry.Definition;
        for (var n = 1; n <= 50; n++) await PutAsync(node, definition, $"customer {n}", n, n % 2 == 0 ? "open" : null);

        var update = new UpdateTableRequest
        {
            TableName = name,
            AttributeDefinitions = [new("state", ScalarAttributeType.S), new("nobody", ScalarAttributeType.S)],
            GlobalSecondaryIndexUpdates = [new() { Create = new()
            {
                IndexName = "by-state",
                KeySchema = [new("state", KeyType.HASH)],
                Projection = new() { ProjectionType = ProjectionType.ALL },
            } }],
        };
        var updated = (await node.Client.UpdateTableAsync(update)).TableDescription;
        Assert.Equal(IndexStatus.CREATING, Assert.Single(updated.GlobalSecondaryIndexes).IndexStatus);
        Assert.DoesNotContain(updated.AttributeDefinitions, a => a.AttributeName == "nobody");
        while (await CountAsync(node, name) != 25)
        {
        }

        var table = await DescribeAsync(node, name);
        Assert.Equal(IndexStatus.ACTIVE, table.GlobalSecondaryIndexes[0].IndexStatus);
        Assert.Equal((50, 25), (table.ItemCount, table.GlobalSecondaryIndexes[0].ItemCount));
        Assert.Contains(
            "already exists",
            (await Assert.ThrowsAsync<AmazonDynamoDBException>(() => node.Client.UpdateTableAsync(update))).Message,
            StringComparison.Ordinal);

        await node.Client.UpdateTableAsync(
            new UpdateTableRequest { TableName = name, GlobalSecondaryIndexUpdates = [new() { Delete = new() { IndexName = "by-state" } }] });
        table = await DescribeAsync(node, name);
        Assert.Null(table.GlobalSecondaryIndexes);
        Assert.Equal(["customer", "number"], table.AttributeDefinitions.Select(a => a.AttributeName));
    }

    [Fact]
    public async Task Items_expire_by_the_configured_attribute()
    {
        var (node, name) = (await SharedApi.GetAsync(), SharedApi.NewName());
        await node.Client.CreateTableAsync(Request(name));
        var spec = new TimeToLiveSpecification { AttributeName = "number", Enabled = true };
        await node.Client.UpdateTimeToLiveAsync(new UpdateTimeToLiveRequest { TableName = name, TimeToLiveSpecification = spec });
        Assert.Equal("number", (await node.Client.DescribeTimeToLiveAsync(name)).TimeToLiveDescription.AttributeName);
        await Assert.ThrowsAsync<AmazonDynamoDBException>(
            () => node.Client.UpdateTimeToLiveAsync(new UpdateTimeToLiveRequest { TableName = name, TimeToLiveSpecification = spec }));

        var definition = (await node.Node.Tables.ReadCatalogAsync(name, default))!.Entry.Definition;
        var now = (int)DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await PutAsync(node, definition, "ann", now + 1_000, null);
        await PutAsync(node, definition, "ann", now - 1_000, null);
        while ((await DescribeAsync(node, name)).ItemCount != 1)
        {
        }
    }

    [Fact]
    public async Task A_table_has_tags()
    {
        var (node, name) = (await SharedApi.GetAsync(), SharedApi.NewName());
        var arn = (await node.Client.CreateTableAsync(Request(name))).TableDescription.TableArn;
        await node.Client.TagResourceAsync(
            new TagResourceRequest { ResourceArn = arn, Tags = [new Tag { Key = "a", Value = "1" }, new Tag { Key = "b", Value = "2" }] });
        await node.Client.TagResourceAsync(new TagResourceRequest { ResourceArn = arn, Tags = [new Tag { Key = "a", Value = "3" }] });
        await node.Client.UntagResourceAsync(new UntagResourceRequest { ResourceArn = arn, TagKeys = ["b", "c"] });

        var tag = Assert.Single((await node.Client.ListTagsOfResourceAsync(new ListTagsOfResourceRequest { ResourceArn = arn })).Tags);
        Assert.Equal(("a", "3"), (tag.Key, tag.Value));
        var foreign = await Assert.ThrowsAsync<AmazonDynamoDBException>(() => node.Client.ListTagsOfResourceAsync(
            new ListTagsOfResourceRequest { ResourceArn = "arn:aws:dynamodb:us-east-1:000000000000:table/nobody" }));
        Assert.Equal("AccessDeniedException", foreign.ErrorCode);
    }

    /// <summary>Returns the number of open orders, or null if the index reports that it is not ready.</summary>
    static async Task<int?> CountAsync(SharedApi node, string table)
    {
        try
        {
            var open = new Dictionary<string, Amazon.DynamoDBv2.Model.AttributeValue> { [":open"] = new("open") };
            return (await node.Client.QueryAsync(new QueryRequest
            {
                TableName = table,
                IndexName = "by-state",
                KeyConditionExpression = "#s = :open",
                ExpressionAttributeNames = new() { ["#s"] = "state" },
                ExpressionAttributeValues = open,
            })).Count;
        }
        catch (AmazonDynamoDBException e) when (e.Message == "Cannot read from backfilling global secondary index: by-state")
        {
            return null;
        }
    }

    static CreateTableRequest Request(string name, bool hasIndex = true) => new()
    {
        TableName = name,
        BillingMode = BillingMode.PAY_PER_REQUEST,
        KeySchema = [new("customer", KeyType.HASH), new("number", KeyType.RANGE)],
        AttributeDefinitions = [new("customer", ScalarAttributeType.S), new("number", ScalarAttributeType.N), .. hasIndex
            ? [new("state", ScalarAttributeType.S)]
            : new List<AttributeDefinition>()],
        GlobalSecondaryIndexes = hasIndex
            ? [new()
            {
                IndexName = "by-state",
                KeySchema = [new("state", KeyType.HASH)],
                Projection = new Projection { ProjectionType = ProjectionType.INCLUDE, NonKeyAttributes = ["total"] },
            }]
            : null,
    };

    static async Task<TableDescription> DescribeAsync(SharedApi node, string name) => (await node.Client.DescribeTableAsync(name)).Table;

    static Task<ItemsWritten> PutAsync(SharedApi node, TableDefinition table, string customer, int number, string? state)
    {
        var item = Items.Of([new("customer", AttributeValues.Text(customer)), new("number", AttributeValues.Number(TableNumber.Parse($"{number}")))]);
        if (state is not null) item.Set("state", AttributeValues.Text(state));
        return node.Node.Tables.WriteAsync(table, [new ItemWrite { Put = item }], default);
    }
}
