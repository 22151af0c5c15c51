using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// A member as seen by readers, computed from its committed record and the observation about it. It is immutable, and the messages that it holds must
/// not be modified.
/// </summary>
/// <param name="Uid">The uid, which identifies the node's data directory.</param>
/// <param name="Node">The information that the node's newest known incarnation reported about itself.</param>
/// <param name="State">Joining, Up, Leaving, Unreachable or Removed.</param>
/// <param name="CommittedState">The state that the coordinator group decided, without observations.</param>
/// <param name="Suspected">Whether the member has missed probes, but not yet enough of them to be Unreachable.</param>
/// <param name="Incarnation">The newest incarnation known to this node.</param>
/// <param name="View">The view number of the last committed change to the member's record.</param>
/// <param name="Evidence">The reason for the state: which node probed, what was missed, or which request caused it.</param>
public sealed record Member(
    NodeUid Uid,
    NodeInfo Node,
    MemberState State,
    MemberState CommittedState,
    bool Suspected,
    ulong Incarnation,
    ulong View,
    string Evidence)
{
    /// <summary>
    /// Gets a value that indicates whether the member was removed because it was leaving, rather than because it was unreachable. Such a member does
    /// not rejoin automatically.
    /// </summary>
    public bool HasLeft { get; init; }

    /// <summary>
    /// Gets the process that Proto.Cluster treats as the member. While another process may be running on a copy of the member's data, this is the
    /// committed process, because Proto.Cluster stops a process that is replaced, and that must not be the original.
    /// </summary>
    public NodeInfo Process { get; init; } = Node;

    /// <summary>Gets the name of the member's node.</summary>
    public string Name => Node.Name;

    /// <summary>Gets the host:port of the member's cluster endpoint.</summary>
    public string Address => Node.Address;

    /// <summary>Gets a value that indicates whether the member can receive requests: it is Up or Leaving, and not Unreachable.</summary>
    public bool IsActive => State is MemberState.Up or MemberState.Leaving;

    /// <summary>Gets the impairment that an active member reports. The last report of any other member may be outdated.</summary>
    internal Impairment Impairment => IsActive && Node.Fitness is { } fitness ? fitness.Impairment : Impairment.Fit;

    internal bool IsImpaired => Impairment != Impairment.Fit;
}
