using System.Net;
using Proto.Remote.GrpcNet;

namespace ActorCluster;

/// <summary>The TLS that follows from the cluster's secret. A node calls with the first line of that file, and accepts callers with any.</summary>
static class DerivedTls
{
    public static TlsOptions Of(ActorClusterOptions options, IReadOnlyList<string> secrets)
    {
        var authorities = secrets.Distinct(StringComparer.Ordinal).Select(secret => new SecretAuthority(secret)).ToArray();
        var hosts = HostsOf(options);
        var certificates = authorities.ToDictionary(
            authority => SecretAuthority.ServerNameOf(authority.Fingerprint),
            authority => authority.Sign(options.Name, hosts),
            StringComparer.OrdinalIgnoreCase);
        var name = SecretAuthority.ServerNameOf(authorities[0].Fingerprint);
        return new TlsOptions
        {
            Certificate = () => certificates[name],
            CertificatesByName = certificates,
            TrustedAuthorities = () => [.. authorities.Select(authority => authority.Certificate)],
            RequireClientCertificate = true,
            PeerName = name,
        };
    }

    /// <summary>Returns the names at which programs such as curl may call the node.</summary>
    static string[] HostsOf(ActorClusterOptions options)
    {
        var own = new[] { options.AdvertisedAddress, options.Listen, options.Http, options.DynamoDb }
            .Select(address => HostPort.TryParse(address, out var parsed) && !parsed.IsAnyAddress ? parsed.Host : null);
        var allowed = options.AllowedOrigins.Select(entry => Uri.TryCreate(entry, UriKind.Absolute, out var origin) ? origin.Host : entry);
        return ["localhost", "127.0.0.1", "::1", Dns.GetHostName(), .. own.OfType<string>(), .. allowed];
    }
}
