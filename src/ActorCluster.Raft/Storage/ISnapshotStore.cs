using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Snapshots;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// Stores the snapshots of all groups of a node. A snapshot exists once <see cref="Save(GroupId, SnapshotMeta, Action{Stream})"/> has returned, which
/// means that it was written to a temporary file, synced and renamed, and the directory was synced. Only the latest snapshot of a group is kept, and
/// the previous one is deleted only after the new one is durable.
/// </summary>
interface ISnapshotStore
{
    /// <summary>Writes a snapshot and makes it durable. Returns the metadata with the size filled in.</summary>
    SnapshotMeta Save(GroupId group, SnapshotMeta meta, Action<Stream> write);

    /// <summary>Saves a captured state as a snapshot, which may include separate files (see <see cref="IStateInFiles"/>).</summary>
    SnapshotMeta Save(GroupId group, SnapshotMeta meta, IStateSnapshot state) => Save(group, meta, state.WriteTo);

    /// <summary>Returns what moves the bulk of an arriving snapshot into files, or null if the group has no state in files on this node.</summary>
    ISnapshotUnpacker? BeginUnpacking(GroupId group) => null;

    /// <summary>Returns the latest valid snapshot of a group, or null.</summary>
    SnapshotMeta? Newest(GroupId group);

    /// <summary>Opens the content of the group's newest snapshot. Reading fails on a checksum mismatch.</summary>
    Stream Open(GroupId group, SnapshotMeta meta);

    /// <summary>
    /// Opens a snapshot for transfer to another node, with its content and files combined in one stream. The stream supports only getting its length
    /// and seeking to its start.
    /// </summary>
    Stream OpenWhole(GroupId group, SnapshotMeta meta) => Open(group, meta);

    /// <summary>Reads a snapshot into a state machine (see <see cref="IStateMachine.Prepare(Stream)"/>).</summary>
    Action Prepare(GroupId group, SnapshotMeta meta, IStateMachine machine)
    {
        using var content = Open(group, meta);
        return machine.Prepare(content);
    }

    /// <summary>
    /// Marks the latest snapshot for full verification at the next start, because data from it could not be read while the node was running.
    /// </summary>
    void Doubt(GroupId group)
    {
    }

    void Delete(GroupId group);

    /// <summary>Quarantines a group's unreadable latest snapshot by renaming it. The group then has no snapshot.</summary>
    void PutAside(GroupId group);

    /// <summary>
    /// Saves a state that differs from the majority's, both for an operator to inspect and as the marker that the replica must not serve requests
    /// (see <see cref="IsMarkedDiverged"/>). One such state is kept per group. Must not run concurrently with
    /// <see cref="Save(GroupId, SnapshotMeta, Action{Stream})"/> for the same group.
    /// </summary>
    void MarkDiverged(GroupId group, SnapshotMeta meta, Action<Stream> write);

    /// <summary>Returns whether the replica was found to be diverged and has not passed a check since.</summary>
    bool IsMarkedDiverged(GroupId group);

    /// <summary>Removes the divergence marker. The saved state is kept under a different name.</summary>
    void UnmarkDiverged(GroupId group);
}
