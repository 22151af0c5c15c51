using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Storage;

/// <summary>One group's part of a batch for the node-wide log. All of it becomes durable with the batch's sync.</summary>
/// <param name="Group">The group that the write belongs to.</param>
/// <param name="HardState">The new hard state, or null if it is unchanged.</param>
/// <param name="Entries">
/// The contiguous entries to store, in ascending index order. They supersede the group's previously stored entries at or above the first index, and
/// recovery must never restore those.
/// </param>
/// <param name="Snapshot">
/// A snapshot that is already durable in the snapshot store and covers the log up to its index, so that the entries up to that index can be released.
/// If the log does not contain the snapshot's index and term, the snapshot supersedes the group's whole log.
/// </param>
/// <param name="Config">The group's initial configuration. It is provided once, when the group is created on this node.</param>
/// <param name="Trusted">Whether the replica is no longer suspect, because a leader has restored everything that it may have held.</param>
/// <param name="Forgotten">
/// The reason why the replica is deleted after its removal from the group. Only its existence and the given hard state are kept, so that it can later
/// rejoin as suspect (see <see cref="Suspicion.IsForgotten"/>). Its entries and snapshot can be released.
/// </param>
/// <param name="SnapshotLost">
/// A description of the damage to the snapshot that the group's log follows. Neither the snapshot nor the log is usable, and the replica restarts
/// empty and suspect.
/// </param>
/// <param name="Delete">Whether the group no longer exists on this node, so that all of its data can be released.</param>
sealed record LogWrite(
    GroupId Group,
    HardState? HardState,
    IReadOnlyList<Entry> Entries,
    SnapshotMeta? Snapshot = null,
    GroupConfig? Config = null,
    bool Trusted = false,
    string? Forgotten = null,
    string? SnapshotLost = null,
    bool Delete = false)
{
    /// <summary>Gets the reason why the replica has become suspect while it was running, or null. It keeps the log that it has.</summary>
    internal Suspicion? Suspected { get; init; }
}
