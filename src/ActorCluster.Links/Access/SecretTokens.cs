using System.Buffers.Text;
using ActorCluster.Protocol.Access;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Links.Access;

/// <summary>
/// The tokens that follow from a cluster's secret, so that a deployment can hand them out before the cluster runs. None reveals the secret. They
/// are stored nowhere, and are valid as long as the secret is.
/// </summary>
static class SecretTokens
{
    public static readonly IReadOnlyList<AccessRole> Roles = [AccessRole.Reader, AccessRole.Application, AccessRole.Operator];

    /// <summary>Returns the token of a role, without a fingerprint.</summary>
    public static string Of(string secret, AccessRole role) =>
        Credential.Prefix + Base64Url.EncodeToString(SecretAuthority.Derive(secret, $"{NameOf(role)} token"));

    /// <summary>Returns the token of a role, with the fingerprint by which its holder verifies the nodes.</summary>
    public static string WithAuthority(string secret, AccessRole role) =>
        Credential.WithAuthority(Of(secret, role), new SecretAuthority(secret).Fingerprint);

    public static string NameOf(AccessRole role) => role.ToString().ToLowerInvariant();
}
