using ActorCluster.Links.Access;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Access;

/// <summary>Reads from a node's settings whom it admits, and checks that it does not start open by accident.</summary>
static class AccessSettings
{
    const string Guide = "docs/guides/security.md";

    public static AccessMode ModeOf(ActorClusterOptions options)
    {
        var hasSecret = !string.IsNullOrEmpty(options.ClusterSecret);
        var hasCertificate = !string.IsNullOrEmpty(options.TlsCertificate);
        if (options.Tokens) return AccessMode.Tokens;

        // Only a member can learn that its cluster is closed, and only with a secret or a certificate can it then recognize members.
        if (options.Insecure) return options.Storage && (hasSecret || hasCertificate) ? AccessMode.Insecure : AccessMode.Open;

        // Every caller of such a node has a certificate, and needs no token.
        if (hasCertificate && options.HttpTls == HttpTls.Mutual) return AccessMode.Open;
        return hasSecret || HasApplicationToken(options) ? AccessMode.Secret : AccessMode.Open;
    }

    public static IReadOnlyList<string> SecretsOf(ActorClusterOptions options) =>
        string.IsNullOrEmpty(options.ClusterSecret) ? [] : ClusterSecret.Read(options.ClusterSecret, out _);

    public static IEnumerable<OptionProblem> Check(ActorClusterOptions options)
    {
        if (options is { Insecure: true, Tokens: true }) yield return new(nameof(options.Insecure), "true", "false, because Tokens is true");
        if (!string.IsNullOrEmpty(options.ClusterSecret))
        {
            if (ClusterSecret.Read(options.ClusterSecret, out var unread).Count == 0)
                yield return new(nameof(options.ClusterSecret), options.ClusterSecret, $"{ClusterSecret.Allowed} ({unread})");
        }
        else if (options.Storage && options.Tokens && string.IsNullOrEmpty(options.TlsCertificate))
        {
            yield return new(
                nameof(options.ClusterSecret), null, $"{ClusterSecret.Allowed}, or TLS, because with Tokens the nodes must authenticate each other");
        }
        else if (!options.Insecure && UnauthenticatedEndpoints.Of(options) is { Count: > 0 } open)
        {
            yield return Unprotected(options, string.Join(", ", open));
        }
    }

    static OptionProblem Unprotected(ActorClusterOptions options, string places) => options.Storage
        ? new(
            nameof(options.ClusterSecret),
            null,
            $"a file with the cluster's secret, because any caller that reaches {places} could read and change all data. Create it once with "
                + "'actorctl secret keys' or '(umask 077; mkdir keys; openssl rand -hex 32 > keys/secret)', and give keys/secret to every node. "
                + $"To upgrade an open cluster without a stop, also set Insecure=true until its callers have tokens ({Guide})")
        : new(
            nameof(options.ApplicationTokenFile),
            null,
            $"a file with a token of the role application, because any caller that reaches {places} could read this node's metrics. Create it "
                + $"with 'actorctl token create NAME --role application'. If the cluster is open on purpose, set Insecure=true ({Guide})");

    static bool HasApplicationToken(ActorClusterOptions options) =>
        !options.Storage && !(string.IsNullOrWhiteSpace(options.ApplicationToken) && string.IsNullOrEmpty(options.ApplicationTokenFile));
}
