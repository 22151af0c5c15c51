using System.Text.Json;
using ActorCluster.DynamoDb.Signatures;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>A second endpoint on the shared node's tables, with its own memory budget and credentials.</summary>
sealed class TestEndpoint : IAsyncDisposable
{
    readonly DynamoDbEndpoint _endpoint;

    TestEndpoint(DynamoDbEndpoint endpoint) => (_endpoint, Http) = (endpoint, new HttpClient { BaseAddress = endpoint.Addresses[0] });

    public HttpClient Http { get; }

    public static async Task<TestEndpoint> StartAsync(MemoryBudget? memory = null, AccessGuard? guard = null, AccessKeys? keys = null)
    {
        var settings = new DynamoDbSettings(
            HostPort.Parse("127.0.0.1:0"), Tls: null, memory ?? MemoryBudget.OfProcess(), () => false, keys, Guard: guard);
        var endpoint = new DynamoDbEndpoint(settings, (await SharedApi.GetAsync()).Node.Tables, TimeProvider.System, NullLoggerFactory.Instance);
        await endpoint.StartAsync(default);
        return new TestEndpoint(endpoint);
    }

    /// <summary>Returns the error's name, or an empty string for a successful response.</summary>
    public static string ErrorOf(JsonElement response) => response.TryGetProperty("__type", out var type) ? type.GetString()!.Split('#')[^1] : "";

    public Task<JsonElement> SendAsync(string operation, string body) => SendAsync(operation, new StringContent(body));

    public async Task<JsonElement> SendAsync(string operation, HttpContent body)
    {
        var isOfStreams = operation is "ListStreams" or "DescribeStream" or "GetShardIterator" or "GetRecords";
        using var request = new HttpRequestMessage(HttpMethod.Post, "/") { Content = body };
        request.Headers.Add("X-Amz-Target", $"{(isOfStreams ? "DynamoDBStreams" : "DynamoDB")}_20120810.{operation}");
        using var response = await Http.SendAsync(request);
        return JsonElement.Parse(await response.Content.ReadAsStringAsync() is { Length: > 0 } text ? text : "{}");
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _endpoint.DisposeAsync();
    }
}
