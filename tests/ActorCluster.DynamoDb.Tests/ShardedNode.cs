using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Protocol.Admin;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>A node for one test, which may split and merge its partitions and shift its clock.</summary>
sealed class ShardedNode(InProcessCluster cluster) : IAsyncDisposable
{
    readonly HttpClient _http = new();

    public ClusterNode Node => cluster.Nodes[0];

    public static async Task<ShardedNode> StartAsync(int partitions, TimeProvider? time = null) =>
        new(await InProcessCluster.StartAsync(1, time: time, configure: o =>
            (o.DataDirectory, o.DynamoDb, o.Partitions, o.RequestTimeout) =
                (ActorClusterOptions.InMemory, "127.0.0.1:0", partitions, TimeSpan.FromMinutes(1))));

    /// <summary>Creates a table whose key is the string <c>pk</c>, and returns its description.</summary>
    public async Task<JsonElement> CreateTableAsync(string name, bool hasStream = false) => (await CallAsync("CreateTable", new
    {
        TableName = name,
        BillingMode = "PAY_PER_REQUEST",
        KeySchema = new[] { new { AttributeName = "pk", KeyType = "HASH" } },
        AttributeDefinitions = new[] { new { AttributeName = "pk", AttributeType = "S" } },
        StreamSpecification = hasStream ? new { StreamEnabled = true, StreamViewType = "NEW_IMAGE" } : null,
    })).GetProperty("TableDescription");

    public Task<JsonElement> CallAsync(string operation, object request) => SendAsync($"DynamoDB_20120810.{operation}", request);

    public Task<JsonElement> CallStreamsAsync(string operation, object request) => SendAsync($"DynamoDBStreams_20120810.{operation}", request);

    public Task SplitAsync(uint partition) => ChangeAsync(new ChangePartition { Partition = partition }, added: 1);

    public Task MergeAsync(uint lower) => ChangeAsync(new ChangePartition { Partition = lower, MergeNext = true }, added: -1);

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return cluster.DisposeAsync();
    }

    async Task<JsonElement> SendAsync(string target, object body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, Node.DynamoDb) { Content = new StringContent(JsonSerializer.Serialize(body)) };
        request.Headers.Add("X-Amz-Target", target);
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{target}: {text}");
        return JsonSerializer.Deserialize<JsonElement>(text);
    }

    async Task ChangeAsync(ChangePartition change, int added)
    {
        var expected = Node.Membership.Current.Partitions!.Partitions.Count + added;
        await using var client = await ActorClusterClient.ConnectAsync([Node.System.Address]);
        await client.Admin.ChangePartitionAsync(change);
        await InProcessCluster.KnowsAsync(
            Node, members => members.Partitions!.Partitions is var all && all.Count == expected && all.All(p => p.Holders.Count == 0));
    }
}
