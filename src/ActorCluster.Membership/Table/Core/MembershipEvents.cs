using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>The base type of membership events. The actors publish each event on the actor system's event stream.</summary>
public abstract record MembershipEvent;

/// <summary>
/// Raised when a member's state changes, as seen by this node. Previous is Unspecified for a member that was not known. The evidence gives the
/// reason: which node probed, what was missed, or which request caused the change.
/// </summary>
public sealed record MemberStateChanged(
    NodeUid Uid,
    string Name,
    string Address,
    MemberState Previous,
    MemberState Current,
    ulong Incarnation,
    ulong View,
    string Evidence) : MembershipEvent;

/// <summary>Raised when a member restarts as a newer incarnation.</summary>
public sealed record MemberRestarted(NodeUid Uid, string Name, string Address, ulong PreviousIncarnation, ulong Incarnation) : MembershipEvent;

/// <summary>Reports the progress of a leaving member. The coordinator's leader publishes this event locally whenever the progress changes.</summary>
sealed record MemberLeaves(NodeUid Uid, string Name, LeaveProgress Progress) : MembershipEvent;

/// <summary>
/// Raised when a node requests an address or name that a node with a different data directory holds, or when a member reports the same address as
/// another member.
/// </summary>
sealed record AuthorityConflict(string Address, string Name, NodeUid Existing, NodeUid Requested, string Reason) : MembershipEvent;

/// <summary>Raised when a command requested an illegal state transition. Nothing changed.</summary>
sealed record IllegalTransitionRefused(NodeUid Uid, MemberState From, MemberState To, string Reason) : MembershipEvent;

/// <summary>Raised when a delta older than the table arrives. The table is unchanged.</summary>
sealed record StaleDeltaRefused(ulong LocalView, ulong FromView, ulong ToView) : MembershipEvent;

/// <summary>Raised when a delta starts after the table's view. The missing range is then requested.</summary>
sealed record MissingRange(ulong LocalView, ulong FromView, ulong ToView) : MembershipEvent;

/// <summary>
/// Raised when two nodes have different content for the same view number, which violates a guarantee of the coordinator group. The local view is
/// kept.
/// </summary>
sealed record ViewConflict(ulong View, ulong LocalHash, ulong RemoteHash) : MembershipEvent;

/// <summary>Raised when a message from another cluster is rejected.</summary>
sealed record ClusterMismatch(string LocalClusterId, string RemoteClusterId) : MembershipEvent;

/// <summary>Raised when this node refutes another member's observation about it.</summary>
sealed record SelfRefuted(ulong Incarnation, ulong Counter, NodeUid Observer, string Evidence) : MembershipEvent;

/// <summary>Raised when this node's log stalls, as when the disk hangs. The other members are notified that the node is impaired.</summary>
sealed record LogStandsStill(string Evidence) : MembershipEvent;

/// <summary>Raised when this node's log resumes making progress. The other members are notified.</summary>
sealed record LogGoesOn : MembershipEvent;

/// <summary>
/// Raised when another node claims that a newer incarnation of this data directory is running. The claim is unconfirmed. If the coordinator group
/// does not commit it within a few seconds, this node takes an incarnation above the claimed one.
/// </summary>
sealed record OwnIncarnationDoubted(ulong Own, ulong Claimed, NodeUid Observer, string Evidence) : MembershipEvent;

/// <summary>
/// Raised when the coordinator group has committed another process for this node, which did not run on this data directory. Either two
/// processes are using copies of the directory, or it was restored from an old copy. The node must stop.
/// </summary>
sealed record OwnIncarnationIsOld(ulong Own, ulong Known) : MembershipEvent
{
    /// <summary>Gets the last known address of the other process.</summary>
    public string Address { get; init; } = "";

    /// <summary>Gets a human-readable description of what happened and what to do.</summary>
    public string Why =>
        $"the cluster knows incarnation {Known} of this node's uid at {Address}, which did not run on this directory: "
            + $"its data directory is a copy, or was restored from an old one. "
            + "Empty this directory so that the node gets a new identity; its votes and its log are older than those of the other process";
}
