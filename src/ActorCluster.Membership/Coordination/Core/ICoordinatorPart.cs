using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Membership;

/// <summary>
/// A part of the coordinator's replicated state that another project registers, such as the partition map. Like every state machine, it is a pure
/// function of the log.
/// </summary>
interface ICoordinatorPart
{
    /// <summary>Gets the name under which the part's commands and state are stored. It must never change.</summary>
    string Name { get; }

    /// <summary>
    /// Gets the partition map that this part owns, to be published as <see cref="CommittedView.Partitions"/>, or null if it currently has none. It is
    /// read after <see cref="Formed"/>, <see cref="Apply"/>, <see cref="Renewed"/> and <see cref="Restore"/>. A map must not be modified once it has
    /// been returned.
    /// </summary>
    PartitionMap? Partitions { get; }

    /// <summary>
    /// Gets the list of callers that may access the cluster, or null if this part does not provide it. The same rules apply as for
    /// <see cref="Partitions"/>.
    /// </summary>
    AccessList? Access => null;

    /// <summary>Gets what the cluster remembers about its continuous backup, or null. The same rules apply as for <see cref="Partitions"/>.</summary>
    ArchiveState? Archive => null;

    /// <summary>Gets the builds of application nodes, or null. The same rules apply as for <see cref="Partitions"/>.</summary>
    ApplicationBuilds? Applications => null;

    /// <summary>
    /// Called when the log's first decision is applied and the cluster exists. The part can derive its initial state from that decision.
    /// </summary>
    void Formed(FormedCluster cluster);

    /// <summary>Applies a committed command of this part.</summary>
    /// <param name="command">The proposed command.</param>
    /// <param name="view">The committed view before this decision.</param>
    PartResult Apply(ByteString command, CommittedView view);

    /// <summary>
    /// Called after an operator forced a recovery from one replica, whose log may lack decisions that other members know. The part must advance any
    /// version numbers that members compare beyond the values that those members may have seen.
    /// </summary>
    /// <param name="mostLost">An upper bound on the number of lost decisions.</param>
    void Renewed(ulong mostLost);

    /// <summary>
    /// Serializes the state for a snapshot. The result is empty if there is no state yet. The snapshot then omits the part, so nodes that do not know
    /// the part can still read it.
    /// </summary>
    ByteString Save();

    /// <summary>Replaces the state with a saved state.</summary>
    /// <exception cref="InvalidDataException">The data is not a valid state of this part.</exception>
    void Restore(ByteString state);
}

/// <summary>The result of applying a part's command.</summary>
/// <param name="Changed">Whether the state changed, in which case the view number is incremented.</param>
/// <param name="Reply">The reply for the proposer.</param>
readonly record struct PartResult(bool Changed, IMessage? Reply);
