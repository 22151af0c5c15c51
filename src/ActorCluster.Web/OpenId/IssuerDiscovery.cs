using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace ActorCluster.Web.OpenId;

/// <summary>Fetches an issuer's metadata and signing keys, and checks what the library does not: the issuer's name and its addresses.</summary>
sealed class IssuerDiscovery(HttpClient http) : IDocumentRetriever
{
    /// <exception cref="Exception">The issuer does not respond, or its response is invalid.</exception>
    public async Task<OpenIdConnectConfiguration> ReadAsync(string issuer, CancellationToken ct)
    {
        var address = issuer.TrimEnd('/') + "/.well-known/openid-configuration";
        var metadata = await OpenIdConnectConfigurationRetriever.GetAsync(address, this, ct).ConfigureAwait(false);
        if (metadata.Issuer != issuer) throw new InvalidDataException($"its metadata names a different issuer, {metadata.Issuer}");
        if (string.IsNullOrEmpty(metadata.JwksUri)) throw new InvalidDataException("its metadata has no jwks_uri");
        if (metadata.AuthorizationEndpoint is { } authorization) Secure(authorization);
        if (metadata.TokenEndpoint is { } token) Secure(token);
        return metadata;
    }

    // The library's own retriever requires HTTPS either everywhere or nowhere, and cannot except loopback.
    Task<string> IDocumentRetriever.GetDocumentAsync(string address, CancellationToken cancel) => http.GetStringAsync(Secure(address), cancel);

    static Uri Secure(string address) => new Uri(address) is var uri && OpenIdSettings.IsSafe(uri)
        ? uri
        : throw new InvalidDataException($"its metadata names {address}, which is not secure; expected HTTPS, or HTTP on loopback");
}
