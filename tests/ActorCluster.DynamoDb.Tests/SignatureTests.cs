using ActorCluster.DynamoDb.Signatures;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using Amazon.DynamoDBv2;
using Amazon.Runtime;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>When access keys are configured, only requests signed with one of them are served.</summary>
public class SignatureTests
{
    [Fact]
    public async Task A_signature_is_checked_when_there_are_keys()
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "# who may call\nAKIDSHOP  secret/of+shop\nAKIDHASH one#two # a comment\n");
        var keys = AccessKeys.Read(file, out var problem);
        Assert.Null(problem);
        Assert.Equal("one#two", keys!.SecretOf("AKIDHASH"));
        File.Delete(file);
        Assert.Null(AccessKeys.Read(file, out problem));
        Assert.NotNull(problem);

        var settings = new DynamoDbSettings(HostPort.Parse("127.0.0.1:0"), Tls: null, MemoryBudget.OfProcess(), () => false, keys);
        await using var endpoint = new DynamoDbEndpoint(
            settings, (await SharedApi.GetAsync()).Node.Tables, TimeProvider.System, NullLoggerFactory.Instance);
        await endpoint.StartAsync(default);

        Assert.NotNull(await Client("AKIDSHOP", "secret/of+shop").ListTablesAsync());
        Assert.Equal("InvalidSignatureException", await RefusalAsync("AKIDSHOP", "another"));
        Assert.Equal("UnrecognizedClientException", await RefusalAsync("AKIDOTHER", "secret/of+shop"));
        using var http = new HttpClient();
        Assert.Contains(
            "MissingAuthenticationTokenException",
            await (await http.PostAsync(endpoint.Addresses[0], new StringContent("{}"))).Content.ReadAsStringAsync(),
            StringComparison.Ordinal);

        AmazonDynamoDBClient Client(string id, string secret) => new(
            new BasicAWSCredentials(id, secret),
            new AmazonDynamoDBConfig { ServiceURL = endpoint.Addresses[0].ToString(), AuthenticationRegion = "eu-west-2", MaxErrorRetry = 0 });

        async Task<string> RefusalAsync(string id, string secret) =>
            (await Assert.ThrowsAsync<AmazonDynamoDBException>(() => Client(id, secret).ListTablesAsync())).ErrorCode;
    }

    /// <summary>Every SDK sends the session token of its credentials along.</summary>
    [Fact]
    public async Task A_client_can_send_the_cluster_token_as_its_session_token()
    {
        using var guard = new AccessGuard([], _ => false, TimeProvider.System);
        guard.Learn(new AccessList
        {
            Tokens = { new Token { Name = "shop", Role = AccessRole.Reader, Hash = ByteString.CopyFrom(Credential.Of("actk_shop").ToHash()) } },
        });
        var settings = new DynamoDbSettings(HostPort.Parse("127.0.0.1:0"), Tls: null, MemoryBudget.OfProcess(), () => false, Guard: guard);
        await using var endpoint = new DynamoDbEndpoint(
            settings, (await SharedApi.GetAsync()).Node.Tables, TimeProvider.System, NullLoggerFactory.Instance);
        await endpoint.StartAsync(default);

        Assert.NotNull(await Client("actk_shop").ListTablesAsync());
        Assert.Equal(
            "AccessDeniedException",
            (await Assert.ThrowsAnyAsync<AmazonDynamoDBException>(() => Client("actk_shop").DeleteTableAsync("none"))).ErrorCode);
        Assert.Equal(
            "UnrecognizedClientException",
            (await Assert.ThrowsAnyAsync<AmazonDynamoDBException>(() => Client("actk_other").ListTablesAsync())).ErrorCode);

        AmazonDynamoDBClient Client(string token) => new(
            new SessionAWSCredentials("any", "any", token),
            new AmazonDynamoDBConfig { ServiceURL = endpoint.Addresses[0].ToString(), AuthenticationRegion = "eu-west-2", MaxErrorRetry = 0 });
    }
}
