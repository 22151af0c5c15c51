using ActorCluster.Access;
using ActorCluster.Links;
using ActorCluster.Links.Access;
using ActorCluster.Protocol.Access;

namespace ActorCluster;

/// <summary>Gives the links of an application node its token, and the TLS that the token asks for.</summary>
static class ApplicationCredentials
{
    public static LinkOptions AddTo(LinkOptions links, ActorClusterOptions options, TokenFile? file, TimeProvider time)
    {
        // An application that was a member before may still have only the secret.
        var given = !string.IsNullOrWhiteSpace(options.ApplicationToken) ? options.ApplicationToken.Trim()
            : AccessSettings.SecretsOf(options) is [var secret, ..] ? SecretTokens.WithAuthority(secret, AccessRole.Application)
            : null;
        if (!string.IsNullOrEmpty(options.TlsCertificate)) return links with { Token = () => file?.Token ?? given };

        // The file can change, so each connection looks at it.
        Presentation Current() => Presentation.Of(file?.Token ?? given);
        return links with
        {
            Token = () => Current().Token,
            Tls = () => Current().Tls?.ForCalls(time)(),
            AllowsPlain = _ => options.Insecure,
            PeerName = null,
        };
    }
}
