using ActorCluster.Protocol;

namespace ActorCluster.Membership;

/// <summary>The state of the dissemination of the newest view.</summary>
enum GossipState
{
    /// <summary>Not every reachable peer has acknowledged the newest view.</summary>
    Diffusing,

    /// <summary>The views did not match. This node or a peer is missing a range, which is being sent again.</summary>
    Reconciling,

    /// <summary>Every reachable peer has the newest view.</summary>
    Confirmed,
}

/// <summary>An action that the actor shell must perform for the <see cref="GossipEngine"/>.</summary>
abstract record GossipOutput;

/// <summary>Sends a message to the <c>membership</c> actor at the address.</summary>
sealed record SendGossip(string Address, Protocol.Membership.Gossip Message) : GossipOutput;

/// <summary>Raised when a new view is being pushed to peers.</summary>
sealed record Disseminated(int Peers, ulong View) : MembershipEvent;

/// <summary>Raised when all reachable peers have the view. The convergence time is in milliseconds on this node's clock.</summary>
sealed record Confirmed(ulong View, long ConvergenceMs) : MembershipEvent;

/// <summary>Raised when a peer sent a delta that ends below the local view, or different content for the same view. The table is unchanged.</summary>
sealed record ConflictDetected(NodeUid Peer, ulong LocalView, ulong RemoteView) : MembershipEvent;

/// <summary>
/// Raised when the node at an address does not belong to this cluster. The evidence is conclusive: the node responded to a challenge that this node
/// sent to that address.
/// </summary>
sealed record InvalidAssociation(string Address, string SystemId, string Reason) : MembershipEvent;

/// <summary>Raised when this node is missing views and requests the range (From, To] from the peer.</summary>
sealed record ReconcilingRequested(NodeUid Peer, ulong From, ulong To) : MembershipEvent;

/// <summary>Settings for gossip.</summary>
/// <param name="IntervalMs">The interval at which this node opens exchanges.</param>
/// <param name="Fanout">The number of peers per interval.</param>
/// <param name="PushFanout">The number of peers to which a change is pushed immediately.</param>
/// <param name="PushEveryMs">The minimum time between pushes. An earlier change is sent with the next push or tick.</param>
/// <param name="MaxObservations">The maximum number of observations in one message. The rest follow in later exchanges.</param>
/// <param name="MaxObservationBytes">
/// The maximum total size of those observations, unless a single one is larger (see <see cref="MemberRules.MaxNodeBytes"/>).
/// </param>
/// <param name="MaxNews">The maximum number of changed observations in a push. The rest spread through range comparison.</param>
/// <param name="MaxViewBytes">The maximum number of bytes of the committed view in one message. A larger delta is sent in pages.</param>
/// <param name="ResendMs">The delay before the same range of views is resent to a peer. It doubles each time, up to 32 times this value.</param>
/// <param name="FreshMs">
/// A peer that was heard from within this time counts as alive, whatever other members report. Their observations are first sent to the peer itself.
/// </param>
public sealed record GossipOptions(
    int IntervalMs = 200,
    int Fanout = 3,
    int PushFanout = 8,
    int PushEveryMs = 100,
    int MaxObservations = 128,
    int MaxObservationBytes = 64 * 1024,
    int MaxNews = 16,
    int MaxViewBytes = 32 * 1024,
    int ResendMs = 200,
    int FreshMs = 1000);
