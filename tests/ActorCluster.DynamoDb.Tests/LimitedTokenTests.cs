using System.Text.Json;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>A token that is limited to a table reaches no other, however a request names them.</summary>
public sealed class LimitedTokenTests
{
    const string Arn = "arn:aws:dynamodb:us-east-1:123456789012:table/";

    [Fact]
    public async Task A_table_counts_only_where_the_operation_reads_its_name()
    {
        using var guard = new AccessGuard([], _ => false, TimeProvider.System);
        var token = new Token
        {
            Name = "shop",
            Role = AccessRole.Writer,
            Hash = ByteString.CopyFrom(Credential.Of("actk_shop").ToHash()),
            Limits = new AccessLimits { Tables = { "music" } },
        };
        guard.Learn(new AccessList { Tokens = { token } });
        var settings = new DynamoDbSettings(HostPort.Parse("127.0.0.1:0"), Tls: null, MemoryBudget.OfProcess(), () => false, Guard: guard);
        await using var endpoint = new DynamoDbEndpoint(
            settings, (await SharedApi.GetAsync()).Node.Tables, TimeProvider.System, NullLoggerFactory.Instance);
        await endpoint.StartAsync(default);
        using var http = new HttpClient { BaseAddress = endpoint.Addresses[0], DefaultRequestHeaders = { { "X-Amz-Security-Token", "actk_shop" } } };

        const string key = "\"Key\":{\"a\":{\"S\":\"b\"}}";
        foreach (var name in new[] { "music", Arn + "music", Arn + "music/index/films" })
        {
            Assert.Equal("ResourceNotFoundException", await ErrorOfAsync("GetItem", $"{{\"TableName\":\"{name}\",{key}}}"));
            Assert.Equal(
                "ResourceNotFoundException",
                await ErrorOfAsync("TransactGetItems", $"{{\"TransactItems\":[{{\"Get\":{{\"TableName\":\"{name}\",{key}}}}}]}}"));
        }

        foreach (var name in new[] { "films", Arn + "films", Arn + "films/index/music" })
        {
            Assert.Equal("AccessDeniedException", await ErrorOfAsync("GetItem", $"{{\"TableName\":\"{name}\",{key}}}"));
            Assert.Equal(
                "AccessDeniedException",
                await ErrorOfAsync(
                    "BatchGetItem",
                    $"{{\"TableName\":\"music\",\"RequestItems\":{{\"{name}\":{{\"Keys\":[{{\"a\":{{\"S\":\"b\"}}}}]}}}}}}"));
        }

        // Members that an operation does not define are ignored.
        Assert.Equal("AccessDeniedException", await ErrorOfAsync("ExecuteStatement", """{"TableName":"music","Statement":"SELECT * FROM films"}"""));
        Assert.Equal("AccessDeniedException", await ErrorOfAsync("ListTables", """{"TableName":"music"}"""));

        async Task<string> ErrorOfAsync(string operation, string body)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/")
            {
                Content = new StringContent(body),
                Headers = { { "X-Amz-Target", "DynamoDB_20120810." + operation } },
            };
            using var answer = await http.SendAsync(request);
            using var error = JsonDocument.Parse(await answer.Content.ReadAsStringAsync());
            return answer.IsSuccessStatusCode ? "" : error.RootElement.GetProperty("__type").GetString()!.Split('#')[^1];
        }
    }
}
