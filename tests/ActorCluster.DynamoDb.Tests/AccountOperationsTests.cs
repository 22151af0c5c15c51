using System.IO.Compression;
using System.Net.Http.Headers;
using System.Text;
using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Tests operations on table metadata, and operations for features that a cluster does not have.</summary>
public class AccountOperationsTests
{
    const string Arn = "arn:aws:dynamodb:us-east-1:123456789012:table/";
    const string NoPolicy = "Resource-based policy not found for the provided ResourceArn: ";
    const string Allow =
        """{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"123456789012"},"Action":"dynamodb:*","Resource":"*"}]}""";

    [Theory]
    [InlineData(
        "DescribeTable", $$"""{"TableName":"{{Arn}}nowhere"}""", "ResourceNotFoundException: Requested resource not found: Table: nowhere not found")]
    [InlineData("ListTagsOfResource", """{"ResourceArn":"nowhere"}""", "ValidationException: ARNs must start with 'arn:'")]
    [InlineData(
        "ListTagsOfResource", $$"""{"ResourceArn":"{{Arn}}T/index/by-state"}""", "ValidationException: One or more parameter values were invalid: "
        + $"Invalid resource arn provided, only table or stream is accepted. Provided resource arn: {Arn}T/index/by-state")]
    [InlineData("UpdateTable", """{"TableName":"T","ReplicaUpdates":[{"Create":{"RegionName":"us-east-1"}}]}""",
        "ValidationException: Cannot add or delete the local region through ReplicaUpdates. Use CreateTable, DeleteTable, "
            + "or UpdateTable as required.")]
    [InlineData(
        "UpdateTable",
        """{"TableName":"T","StreamSpecification":{"StreamEnabled":false},"GlobalSecondaryIndexUpdates":[{"Delete":{"IndexName":"by-state"}}]}""",
        "ValidationException: One or more parameter values were invalid: You cannot create or delete index while changing stream status")]
    [InlineData(
        "UpdateTable",
        """{"TableName":"T","GlobalSecondaryIndexUpdates":[{"Update":{"IndexName":"by-state","WarmThroughput":{},"OnDemandThroughput":{}}}]}""",
        "ValidationException: One or more parameter values were invalid: "
            + "WarmThroughput must be the only operation in the request for index: by-state")]
    [InlineData("UpdateTable",
        """{"TableName":"T","AttributeDefinitions":[{"AttributeName":"price","AttributeType":"S"}],"GlobalSecondaryIndexUpdates":[{"Create":"""
        + """{"IndexName":"new","KeySchema":[{"AttributeName":"price","KeyType":"HASH"}],"Projection":{"ProjectionType":"ALL"}}}]}""",
        "ValidationException: One or more parameter values were invalid: Attributes cannot be redefined. "
            + "Please check that your attribute has the same type as previously defined. "
        + "Existing schema: Schema:[SchemaElement: key{price:N:RANGE}] New schema: Schema:[SchemaElement: key{price:S:HASH}]")]
    [InlineData(
        "CreateGlobalTable",
        """{"GlobalTableName":"abc","ReplicationGroup":[]}""",
        "ValidationException: DynamoDB global tables version 2017.11.29 is not supported. "
        + "We recommend using DynamoDB global tables version 2019.11.21, instead of version 2017.11.29 (Legacy).")]
    [InlineData("DescribeGlobalTable", """{"GlobalTableName":"abc"}""", "GlobalTableNotFoundException: Global table with name 'abc' does not exist.")]
    [InlineData("EnableKinesisStreamingDestination", """{"TableName":"T","StreamArn":"arn:aws:kinesis:us-east-1:123456789012:stream/changes"}""",
        "ValidationException: User does not have a permission to use kinesis stream")]
    [InlineData("GetResourcePolicy", $$"""{"ResourceArn":"{{Arn}}T"}""", $"PolicyNotFoundException: {NoPolicy}{Arn}T")]
    [InlineData(
        "GetResourcePolicy",
        $$"""{"ResourceArn":"{{Arn}}nowhere"}""",
        "ResourceNotFoundException: Requested resource not found: Table: nowhere not found")]
    [InlineData("PutResourcePolicy", $$$"""{"ResourceArn":"{{{Arn}}}T","Policy":"{\"Statement\":{\"Effect\":\"Deny\"}}"}""",
        "ValidationException: Invalid policy document: only the Effect Allow is supported, because every access key of this cluster has full access")]
    [InlineData("UpdateItem", """{"TableName":"T","Key":{"pk":{"S":"a"},"sk":{"S":"a"}},"UpdateExpression":"SET price.x = :"""
        + """v","ExpressionAttributeValues":{":v":{"N":"1"}}}""",
        "ValidationException: Key attributes must be scalars; list random access '[]' and map lookup '.' are not allowed: IndexKey: price")]
    public async Task An_error_has_the_name_and_message_that_DynamoDB_uses(string operation, string body, string expected)
    {
        var table = await ShopTable.GetAsync();
        var named = body.Replace("\"T\"", $"\"{table}\"", StringComparison.Ordinal).Replace("/T", "/" + table, StringComparison.Ordinal);
        var (status, answer) = await (await SharedApi.GetAsync()).SendAsync(operation, named);
        var type = answer.GetProperty("__type").GetString()!;
        Assert.Equal(
            (400, expected),
            (status, $"{type[(type.IndexOf('#', StringComparison.Ordinal) + 1)..]}: {answer.GetProperty("message")}".Replace(
                table, "T", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_policy_has_revisions()
    {
        var (client, arn) = ((await SharedApi.GetAsync()).Client, Arn + await ShopTable.CreateAsync());
        var first = (await client.PutResourcePolicyAsync(new PutResourcePolicyRequest
        {
            ResourceArn = arn,
            Policy = Allow,
            ExpectedRevisionId = "NO_POLICY",
        })).RevisionId;
        Assert.Equal(first, (await client.PutResourcePolicyAsync(new PutResourcePolicyRequest { ResourceArn = arn, Policy = Allow })).RevisionId);
        var second = (await client.PutResourcePolicyAsync(new PutResourcePolicyRequest { ResourceArn = arn, Policy = Allow + " " })).RevisionId;
        Assert.True(string.CompareOrdinal(second, first) > 0);
        var late = await Assert.ThrowsAsync<PolicyNotFoundException>(() =>
            client.DeleteResourcePolicyAsync(new DeleteResourcePolicyRequest { ResourceArn = arn, ExpectedRevisionId = first }));
        Assert.EndsWith($"has revision id {second}.", late.Message, StringComparison.Ordinal);
        Assert.Equal(second, (await client.DeleteResourcePolicyAsync(new DeleteResourcePolicyRequest { ResourceArn = arn })).RevisionId);
        await Assert.ThrowsAsync<PolicyNotFoundException>(() => client.GetResourcePolicyAsync(new GetResourcePolicyRequest { ResourceArn = arn }));
    }

    [Fact]
    public async Task A_table_description_reports_the_requested_settings()
    {
        var (client, name) = ((await SharedApi.GetAsync()).Client, SharedApi.NewName());
        await client.CreateTableAsync(new CreateTableRequest
        {
            TableName = Arn + name,
            BillingMode = BillingMode.PAY_PER_REQUEST,
            KeySchema = [new("id", KeyType.HASH)],
            AttributeDefinitions = [new("id", ScalarAttributeType.S)],
            TableClass = TableClass.STANDARD,
            WarmThroughput = new WarmThroughput { ReadUnitsPerSecond = 13_000 },
        });
        await client.UpdateContributorInsightsAsync(
            new UpdateContributorInsightsRequest { TableName = name, ContributorInsightsAction = ContributorInsightsAction.ENABLE });
        var insights = await client.DescribeContributorInsightsAsync(new DescribeContributorInsightsRequest { TableName = name });
        Assert.Equal((ContributorInsightsStatus.ENABLED, 2), (insights.ContributorInsightsStatus, insights.ContributorInsightsRuleList.Count));

        var table = (await client.DescribeTableAsync(name)).Table;
        Assert.Equal((13_000, 4_000), (table.WarmThroughput.ReadUnitsPerSecond, table.WarmThroughput.WriteUnitsPerSecond));
        Assert.Equal((TableClass.STANDARD, null), (table.TableClassSummary.TableClass, table.TableClassSummary.LastUpdateDateTime));
        var gone = (await client.DeleteTableAsync(name)).TableDescription;
        Assert.Equal((name, null, null, null), (gone.TableName, gone.KeySchema, gone.AttributeDefinitions, gone.CreationDateTime));
    }

    [Fact]
    public async Task A_compressed_request_is_read()
    {
        var (node, table) = (await SharedApi.GetAsync(), await ShopTable.GetAsync());
        var body = Encoding.UTF8.GetBytes($$"""{"TableName":"{{table}}"}""");
        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true)) await gzip.WriteAsync(body);
        Assert.Equal((200, table), await DescribeAsync(packed.ToArray()));
        Assert.Equal((500, null), await DescribeAsync(body));

        async Task<(int, string?)> DescribeAsync(byte[] bytes)
        {
            var content = new ByteArrayContent(bytes)
            {
                Headers = { ContentEncoding = { "gzip" }, ContentType = new MediaTypeHeaderValue("application/x-amz-json-1.0") },
            };
            var (status, answer) = await node.SendAsync("DescribeTable", content);
            return (status, answer.TryGetProperty("Table", out var described) ? described.GetProperty("TableName").GetString() : null);
        }
    }
}
