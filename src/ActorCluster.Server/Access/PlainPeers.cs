using System.Collections.Concurrent;
using ActorCluster.Links.Access;
using ActorCluster.Membership;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Access;

/// <summary>
/// Decides when a node whose TLS follows from the secret talks to another member in plain text. That is so while the cluster is open, and while
/// a cluster with tokens has members of 0.7.0, which prove their membership by sending the secret. This class is thread-safe.
/// </summary>
sealed class PlainPeers(AccessMode mode, IReadOnlyList<string> secrets)
{
    readonly Credential[] _secrets = [.. secrets.Select(secret => Credential.Of(secret))];

    /// <summary>The addresses of the members of 0.7.0. A seed is not among them, because anything may listen there.</summary>
    readonly ConcurrentDictionary<string, bool> _older = new(StringComparer.OrdinalIgnoreCase);
    volatile bool _isClosed;
    volatile bool _isUpgraded;

    bool IsOpen => mode == AccessMode.Insecure && !_isClosed;

    bool UsesSecret => mode == AccessMode.Tokens && !_isUpgraded;

    /// <summary>Takes a newer member table, and returns whether peers that were accepted may now be rejected.</summary>
    public bool Learn(uint level, bool isClosed, IEnumerable<NodeInfo> members)
    {
        var before = (IsOpen, UsesSecret);
        (_isUpgraded, _isClosed) = (level >= Capabilities.ClosedClusters, isClosed);
        foreach (var member in members)
            if (UsesSecret && member.Capability < Capabilities.ClosedClusters) _older.TryAdd(Normalized(member.Address), true);
        return before != (IsOpen, UsesSecret);
    }

    /// <summary>Returns whether a peer that has no TLS may be called in plain text.</summary>
    public bool MayCall(string address) => IsOpen || SecretFor(address) is not null;

    /// <summary>Returns the secret if the peer at an address needs to see it, or null.</summary>
    public string? SecretFor(string address) => UsesSecret && _older.ContainsKey(Normalized(address)) ? secrets[0] : null;

    /// <summary>Returns why a caller without a certificate is not accepted as the member at an address, or null.</summary>
    public string? Refusal(string address, Credential credential)
    {
        if (IsOpen) return null;
        if (!UsesSecret || !_secrets.Contains(credential)) return "it has not proved with TLS that it has the cluster's secret";

        // A node that has lost its directory knows no members, so it learns them from their calls.
        _older.TryAdd(Normalized(address), true);
        return null;
    }

    static string Normalized(string address) => HostPort.TryParse(address, out var parsed) ? parsed.ToString() : address;
}
