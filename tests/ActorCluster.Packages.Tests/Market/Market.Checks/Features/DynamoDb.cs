using Amazon.DynamoDBv2;
using Amazon.Runtime;

namespace Market.Checks;

/// <summary>Checks that the AWS SDK and the typed API share a table: docs/guides/dynamodb.md.</summary>
sealed class DynamoDb : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var table = Caller.Tables.Of<Booking>("shared", new(booking => booking.Account, booking => booking.Number));
        await table.PutAsync(new Booking(id, 1, 10), ct: ct);

        var config = new AmazonDynamoDBConfig { ServiceURL = Caller.Setting("DynamoDb"), AuthenticationRegion = "us-east-1" };
        using var dynamo = new AmazonDynamoDBClient(new BasicAWSCredentials("any", "thing"), config);
        var found = await dynamo.GetItemAsync("shared", new() { ["account"] = new(id), ["number"] = new() { N = "1" } }, ct);
        Assert.Equal("10", found.Item["cents"].N);
        await dynamo.PutItemAsync("shared", new(found.Item) { ["number"] = new() { N = "2" } }, ct);
        Assert.Equal([new(id, 1, 10), new(id, 2, 10)], await table.QueryAsync(id, ct: ct).ToListAsync(ct));
    }
}
