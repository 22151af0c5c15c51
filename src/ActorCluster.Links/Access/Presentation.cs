using ActorCluster.Protocol.Access;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Links.Access;

/// <summary>How a caller without certificate files connects, which follows from what it was given as its token.</summary>
/// <param name="Token">The token to send, which is never the cluster's secret.</param>
/// <param name="Tls">The TLS that verifies a node before the token is sent, or null if the token names no authority.</param>
sealed record Presentation(string? Token, TlsOptions? Tls)
{
    public const string Shape = "the whole token as actorctl has printed it, on one line and without quotes";

    /// <param name="given">A token, the cluster's secret, or null.</param>
    public static Presentation Of(string? given)
    {
        given = given?.Trim();
        if (string.IsNullOrEmpty(given)) return new(null, null);
        if (!IsSecret(given)) return new(given, Credential.AuthorityIn(given) is { } fingerprint ? Verifying(fingerprint) : null);
        var authority = new SecretAuthority(given);
        var certificate = authority.Sign("operator", hosts: []);
        return new(SecretTokens.Of(given, AccessRole.Operator), Verifying(authority.Fingerprint) with { Certificate = () => certificate });
    }

    /// <summary>Returns whether a text is a token that was cut off, or copied with quotes or its header's scheme.</summary>
    public static bool IsDamaged(string text) => text.Trim() is var token
        && (token.IndexOf(Credential.Prefix, StringComparison.Ordinal) is > 0 and < 10
            || (Credential.AuthorityIn(token) is { } end && !IsFingerprint(end)));

    public override string ToString() => nameof(Presentation);

    static bool IsSecret(string text) =>
        ClusterSecret.IsValid(text) && !text.StartsWith(Credential.Prefix, StringComparison.Ordinal) && Credential.Of(text).Issued is null;

    /// <summary>A damaged fingerprint matches no authority, so such a token is not sent either.</summary>
    static TlsOptions Verifying(string fingerprint) => new()
    {
        AuthorityFingerprint = fingerprint,
        TrustedAuthorities = static () => [],
        PeerName = IsFingerprint(fingerprint) ? SecretAuthority.ServerNameOf(fingerprint) : SecretAuthority.MemberName,
    };

    static bool IsFingerprint(string text) => text.Length == SecretAuthority.FingerprintLength && text.All(char.IsAsciiHexDigitLower);
}
