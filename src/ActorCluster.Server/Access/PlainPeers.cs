using ActorCluster.Protocol.Membership;

namespace ActorCluster.Access;

/// <summary>
/// Decides whether a node whose TLS follows from the secret talks to other members in plain text. It does while the cluster is open, so that the
/// members can get the secret one by one. This class is thread-safe.
/// </summary>
sealed class PlainPeers(AccessMode mode)
{
    volatile bool _isClosed;

    public bool AreAllowed => mode == AccessMode.Insecure && !_isClosed;

    /// <summary>Gets why a caller without a certificate is not accepted as a member, or null.</summary>
    public string? Refusal => AreAllowed ? null : "it has not proved with TLS that it has the cluster's secret";

    /// <summary>Takes whether a newer member table is closed, and returns whether peers that were accepted may now be rejected.</summary>
    public bool Learn(bool isClosed)
    {
        var wereAllowed = AreAllowed;
        _isClosed = isClosed;
        return wereAllowed != AreAllowed;
    }
}
