using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Protocol.Admin;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Calls the API of a node that belongs to one test, which may split and merge its partitions and shift its clock.</summary>
static class ShardedTables
{
    static readonly HttpClient Http = new();

    public static Task<InProcessCluster> StartAsync(int partitions, TimeProvider? time = null) =>
        new ClusterBuilder().InMemory().Partitions(partitions).RequestTimeout(TimeSpan.FromMinutes(1)).Clock(time)
            .Options(options => options.DynamoDb = "127.0.0.1:0").StartAsync();

    /// <summary>Creates a table whose key is the string <c>pk</c>, and returns its description.</summary>
    public static async Task<JsonElement> CreateTableAsync(this InProcessCluster cluster, string name, bool hasStream = false) =>
        (await cluster.CallAsync("CreateTable", new
        {
            TableName = name,
            BillingMode = "PAY_PER_REQUEST",
            KeySchema = new[] { new { AttributeName = "pk", KeyType = "HASH" } },
            AttributeDefinitions = new[] { new { AttributeName = "pk", AttributeType = "S" } },
            StreamSpecification = hasStream ? new { StreamEnabled = true, StreamViewType = "NEW_IMAGE" } : null,
        })).GetProperty("TableDescription");

    public static Task<JsonElement> CallAsync(this InProcessCluster cluster, string operation, object request) =>
        SendAsync(cluster.Node, $"DynamoDB_20120810.{operation}", request);

    public static Task<JsonElement> CallStreamsAsync(this InProcessCluster cluster, string operation, object request) =>
        SendAsync(cluster.Node, $"DynamoDBStreams_20120810.{operation}", request);

    public static Task SplitAsync(this InProcessCluster cluster, uint partition) =>
        ChangeAsync(cluster.Node, new ChangePartition { Partition = partition }, added: 1);

    public static Task MergeAsync(this InProcessCluster cluster, uint lower) =>
        ChangeAsync(cluster.Node, new ChangePartition { Partition = lower, MergeNext = true }, added: -1);

    static async Task<JsonElement> SendAsync(ClusterNode node, string target, object body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, node.DynamoDb) { Content = new StringContent(JsonSerializer.Serialize(body)) };
        request.Headers.Add("X-Amz-Target", target);
        using var response = await Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{target}: {text}");
        return JsonSerializer.Deserialize<JsonElement>(text);
    }

    static async Task ChangeAsync(ClusterNode node, ChangePartition change, int added)
    {
        var expected = node.Membership.Current.Partitions!.Partitions.Count + added;
        await using var client = await ActorClusterClient.ConnectAsync([node.System.Address]);
        await client.Admin.ChangePartitionAsync(change);
        await node.KnowsAsync(
            members => members.Partitions!.Partitions is var all && all.Count == expected && all.All(p => p.Holders.Count == 0));
    }
}
