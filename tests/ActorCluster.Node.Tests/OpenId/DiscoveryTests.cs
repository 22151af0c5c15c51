using ActorCluster.Web.OpenId;

namespace ActorCluster.Node.Tests.OpenId;

/// <summary>The checks of an issuer's metadata that the OpenID Connect library leaves to its caller.</summary>
public sealed class DiscoveryTests
{
    const string Issuer = "https://issuer.example";
    const string Metadata = $$"""
        {"issuer":"{{Issuer}}","jwks_uri":"{{Issuer}}/keys","authorization_endpoint":"{{Issuer}}/sign-in","token_endpoint":"{{Issuer}}/token"}
        """;

    [Theory]
    [InlineData($"{Issuer}\"", "https://other.example\"", "different issuer")]
    [InlineData("jwks_uri", "other", "no jwks_uri")]
    [InlineData($"{Issuer}/keys", "http://issuer.example/keys", "not secure")]
    [InlineData($"{Issuer}/sign-in", "http://issuer.example/sign-in", "not secure")]
    [InlineData($"{Issuer}/token", "http://issuer.example/token", "not secure")]
    public async Task Metadata_of_another_issuer_or_with_an_insecure_address_is_rejected(string from, string to, string cause)
    {
        using var http = new HttpClient(new CannedIssuer(Metadata.Replace(from, to, StringComparison.Ordinal)));
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => new IssuerDiscovery(http).ReadAsync(Issuer, default));
        Assert.Contains(cause, error.Message, StringComparison.Ordinal);
    }

    sealed class CannedIssuer(string metadata) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var json = request.RequestUri!.AbsolutePath == "/keys" ? """{"keys":[]}""" : metadata;
            return Task.FromResult(new HttpResponseMessage { Content = new StringContent(json) });
        }
    }
}
