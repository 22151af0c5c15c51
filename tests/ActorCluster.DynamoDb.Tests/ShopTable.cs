using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>A table with a sort key, a local index by price, and a global index by state that projects only some attributes.</summary>
static class ShopTable
{
    static readonly Lazy<Task<string>> Shared = new(CreateAsync);

    /// <summary>The shared table for requests that change nothing.</summary>
    public static Task<string> GetAsync() => Shared.Value;

    public static async Task<string> CreateAsync()
    {
        var node = await SharedApi.GetAsync();
        var name = SharedApi.NewName();
        await node.Client.CreateTableAsync(new CreateTableRequest
        {
            TableName = name,
            BillingMode = BillingMode.PAY_PER_REQUEST,
            AttributeDefinitions = [Attribute("pk", "S"), Attribute("sk", "S"), Attribute("price", "N"), Attribute("state", "S")],
            KeySchema = [Key("pk", "HASH"), Key("sk", "RANGE")],
            LocalSecondaryIndexes = [new LocalSecondaryIndex
            {
                IndexName = "by-price",
                KeySchema = [Key("pk", "HASH"), Key("price", "RANGE")],
                Projection = new Projection { ProjectionType = "ALL" },
            }],
            GlobalSecondaryIndexes = [new GlobalSecondaryIndex
            {
                IndexName = "by-state",
                KeySchema = [Key("state", "HASH"), Key("price", "RANGE")],
                Projection = new Projection { ProjectionType = "KEYS_ONLY" },
            }],
        });
        await UntilAsync(async () => (await node.Client.DescribeTableAsync(name)).Table.TableStatus == TableStatus.ACTIVE);
        return name;
    }

    public static Dictionary<string, AttributeValue> Item(string pk, string sk, int? price = null, string? state = null)
    {
        var item = new Dictionary<string, AttributeValue>(StringComparer.Ordinal) { ["pk"] = new() { S = pk }, ["sk"] = new() { S = sk } };
        if (price is { } p) item["price"] = new() { N = p.ToString(System.Globalization.CultureInfo.InvariantCulture) };
        if (state is not null) item["state"] = new() { S = state };
        return item;
    }

    static AttributeDefinition Attribute(string name, string type) => new(name, type);

    static KeySchemaElement Key(string name, string type) => new(name, type);
}
