using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// The state of a group as recovered from the node-wide log at startup. Invariant: the entries are contiguous, and the first one directly follows the
/// snapshot if there is one.
/// </summary>
/// <param name="Group">The group.</param>
/// <param name="HardState">The last durable term and vote.</param>
/// <param name="InitialConfig">The configuration that the replica was created with.</param>
/// <param name="Snapshot">The snapshot that the log starts after, or null if the log starts at index 1.</param>
/// <param name="Entries">The entries after the snapshot, in ascending index order.</param>
/// <param name="Suspicion">The reason why this replica cannot be trusted yet, or null if it has everything that it acknowledged.</param>
sealed record RecoveredGroup(
    GroupId Group,
    HardState HardState,
    GroupConfig InitialConfig,
    SnapshotMeta? Snapshot,
    IReadOnlyList<Entry> Entries,
    Suspicion? Suspicion = null)
{
    bool _isHandedOver;

    /// <summary>
    /// Gets the entries after the snapshot, in ascending index order. The list is empty once a replica has taken ownership of them.
    /// </summary>
    public IReadOnlyList<Entry> Entries { get; internal set; } = Entries;

    /// <summary>
    /// Transfers ownership of the entries to a replica, which releases them when a snapshot covers them. This record must not also reference them,
    /// because the owner of the storage keeps it for the lifetime of the node.
    /// </summary>
    internal void HandOver()
    {
        Invariant.Check(
            !_isHandedOver,
            $"the recovered log of group {Group} was already passed to a replica; a second replica would start without it");
        _isHandedOver = true;
        Entries = [];
    }
}
