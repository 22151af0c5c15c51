using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Proto.Remote.GrpcNet;

namespace ActorCluster;

/// <summary>
/// Distinguishes a member's certificate from a client's, which the same authority signs. A member's certificate allows server authentication and
/// contains the name by which the member is called. Nodes apply this check to their own certificates and to those of peers that claim to be members.
/// </summary>
/// <param name="sharedName">The name in all members' certificates, or null if each contains its own host.</param>
sealed class MemberCertificates(string? sharedName)
{
    /// <summary>Returns why a certificate is not a member's, or null if it is one.</summary>
    /// <param name="certificate">A valid certificate signed by the authority.</param>
    /// <param name="host">The host by which the member is called, or null if it is unknown.</param>
    public string? Lacks(X509Certificate2 certificate, string? host)
    {
        // A certificate without extended key usages is valid for any use. A client's may be like that, so it does not identify a member.
        var uses = certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().SelectMany(e => e.EnhancedKeyUsages.Cast<Oid>())
            .Select(use => use.Value).ToList();
        if (!uses.Contains(KeyUsages.ForServers, StringComparer.Ordinal) || !uses.Contains(KeyUsages.ForClients, StringComparer.Ordinal))
            return "its extended key usage does not include both serverAuth and clientAuth, which a node's certificate requires";
        if ((sharedName ?? host) is not { } name || certificate.MatchesHostname(name)) return null;
        return $"it is not valid for '{name}' (subject alternative name), "
            + $"{(sharedName is null ? "the advertised host of the node" : "the name that all nodes' certificates must contain")}";
    }
}
