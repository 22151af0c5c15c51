using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Snapshots;

/// <summary>
/// Represents a node's replicas as receivers of snapshots. The replicas decide whether to accept one, because they know their leader and their own
/// state.
/// </summary>
interface ISnapshotTarget
{
    /// <summary>Offers a snapshot to a replica. Returns GO_ON or a rejection.</summary>
    Task<SnapshotAnswer> Offer(SnapshotOffer offer);

    /// <summary>Returns what moves the bulk of an accepted snapshot into files, or null if all of it goes to a scratch file.</summary>
    ISnapshotUnpacker? BeginUnpacking(SnapshotOffer offer) => null;

    /// <summary>
    /// Installs a completely received snapshot. Returns INSTALLED once the snapshot is durable in the snapshot store and the replica has adopted it,
    /// or returns a rejection. The content may be read until the task completes.
    /// </summary>
    Task<SnapshotAnswer> Install(SnapshotOffer offer, PartialSnapshot content);
}
