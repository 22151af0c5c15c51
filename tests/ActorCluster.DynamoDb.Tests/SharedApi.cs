using System.Text.Json;
using ActorCluster.Protocol.Tables;
using Amazon.DynamoDBv2;
using Amazon.Runtime;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>
/// One in-memory node for all tests of this project, which ends with the process. Tests run concurrently, so each uses its own tables (<see
/// cref="NewName"/>).
/// </summary>
sealed class SharedApi
{
    static readonly Lazy<Task<SharedApi>> Started = new(StartAsync);
    static int _names;

    readonly HttpClient _http = new();

    SharedApi(ClusterNode node)
    {
        Node = node;
        Client = new AmazonDynamoDBClient(
            new BasicAWSCredentials("anybody", "nothing"),
            new AmazonDynamoDBConfig { ServiceURL = node.DynamoDb!.ToString(), AuthenticationRegion = "us-east-1", MaxErrorRetry = 0 });
    }

    public ClusterNode Node { get; }

    /// <summary>The AWS SDK client.</summary>
    public AmazonDynamoDBClient Client { get; }

    public static Task<SharedApi> GetAsync() => Started.Value;

    /// <summary>Returns a unique table name.</summary>
    public static string NewName() => $"table-{Interlocked.Increment(ref _names)}";

    /// <summary>Sends a raw request and returns the raw response.</summary>
    public Task<(int Status, JsonElement Answer)> SendAsync(string operation, string body, string service = "DynamoDB_20120810") =>
        SendAsync(operation, new StringContent(body), service);

    /// <inheritdoc cref="SendAsync(string, string, string)"/>
    public async Task<(int Status, JsonElement Answer)> SendAsync(string operation, HttpContent body, string service = "DynamoDB_20120810")
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, Node.DynamoDb) { Content = body };
        request.Headers.Add("X-Amz-Target", $"{service}.{operation}");
        using var response = await _http.SendAsync(request);
        var answer = await response.Content.ReadAsStringAsync(); // operations without a result have an empty body
        return ((int)response.StatusCode, answer.Length == 0 ? default : JsonDocument.Parse(answer).RootElement);
    }

    /// <summary>Puts a table into the catalog.</summary>
    /// <param name="key">Its partition key, and its sort key if it has one.</param>
    /// <returns>Its name.</returns>
    public async Task<string> TableAsync(params KeyAttribute[] key)
    {
        var name = NewName();
        var definition = new TableDefinition
        {
            Id = ((ulong)Interlocked.Increment(ref _names) * 2) + 1,
            Version = 1,
            Key = new TableKey { Partition = { key[0] }, Sort = { key[1..] } },
        };
        var change = new CatalogChange
        {
            Name = name,
            Entry = new CatalogEntry { Name = name, Definition = definition, Status = Protocol.Tables.TableStatus.Active },
        };
        Assert.False((await Node.Tables.ChangeCatalogAsync(change, default)).Conflict);
        return name;
    }

    static async Task<SharedApi> StartAsync()
    {
        var cluster = await new ClusterBuilder().InMemory().Options(o => o.DynamoDb = "127.0.0.1:0").StartAsync();
        return new SharedApi(cluster.Nodes[0]);
    }
}
