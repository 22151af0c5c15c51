using ActorCluster.Access;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>A node with an unauthenticated endpoint beyond loopback does not start.</summary>
public sealed class UnauthenticatedEndpointsTests
{
    [Theory]
    [InlineData("127.0.0.1:1", "localhost:2", "")]
    [InlineData("[::1]:1", "0.0.0.0:2", "0.0.0.0:2")]
    [InlineData("10.0.0.1:1", "n1.example:2", "10.0.0.1:1 n1.example:2")]
    public void Only_non_loopback_endpoints_count_as_unauthenticated(string listen, string http, string open)
    {
        var options = new ActorClusterOptions { Listen = listen, Http = http };
        Assert.Equal(open, string.Join(' ', UnauthenticatedEndpoints.Of(options)));
        options.Tokens = true;
        Assert.Empty(UnauthenticatedEndpoints.Of(options));
    }

    [Fact]
    public void Endpoints_that_require_certificates_count_as_authenticated()
    {
        var options = new ActorClusterOptions
        {
            Listen = "10.0.0.1:1",
            Http = "10.0.0.1:2",
            DynamoDb = "10.0.0.1:3",
            LegacyKeyValueApi = "10.0.0.1:4",
            TlsCertificate = "file",
            HttpTls = HttpTls.On
        };
        Assert.Equal(["10.0.0.1:2", "10.0.0.1:4", "10.0.0.1:3"], UnauthenticatedEndpoints.Of(options));
        options.DynamoDbKeys = "file";
        Assert.Equal(["10.0.0.1:2", "10.0.0.1:4"], UnauthenticatedEndpoints.Of(options));
        options.HttpTls = HttpTls.Mutual;
        Assert.Empty(UnauthenticatedEndpoints.Of(options));
    }

    [Theory]
    [InlineData(true, "ClusterSecret (--cluster-secret) is missing", "actorctl secret keys")]
    [InlineData(false, "ApplicationTokenFile (--application-token-file) is missing", "--role application")]
    public void A_node_that_listens_beyond_loopback_needs_a_credential_or_Insecure(bool storage, string problem, string remedy)
    {
        var options = new ActorClusterOptions
        {
            Name = "n1",
            Storage = storage,
            Listen = "127.0.0.1:1",
            Http = "0.0.0.0:2",
            Seeds = ["127.0.0.1:1"],
            Expect = 1,
            DataDirectory = ActorClusterOptions.InMemory,
        };
        var message = Assert.Throws<ActorClusterOptionsException>(() => new ClusterNode(options, new())).Message;
        Assert.All([problem, remedy, "0.0.0.0:2", "Insecure=true"], part => Assert.Contains(part, message, StringComparison.Ordinal));

        options.Insecure = true;
        Assert.Empty(ActorClusterOptionsValidator.Check(options));
        options.Tokens = true;
        Assert.Contains(ActorClusterOptionsValidator.Check(options), wrong => wrong.Field == nameof(options.Insecure));
    }
}
