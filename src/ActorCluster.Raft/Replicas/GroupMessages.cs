using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Snapshots;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft;

// The messages that a group actor receives in addition to RaftMessage. All of them originate in this process.

/// <summary>A tick of the node's shared clock.</summary>
sealed record TickPassed
{
    public static readonly TickPassed Instance = new();
}

/// <summary>
/// Triggers processing of the core's output. It arrives after every message that was in the mailbox when the first output was produced.
/// </summary>
sealed record Flush
{
    public static readonly Flush Instance = new();
}

/// <summary>Signals that the group's submission queue is no longer empty.</summary>
sealed record WorkSubmitted
{
    public static readonly WorkSubmitted Instance = new();
}

/// <summary>Requests a membership change. The actor replies immediately with the status of the change.</summary>
sealed record ChangeMembers(
    IReadOnlyCollection<NodeUid> Voters, IReadOnlyCollection<NodeUid> Learners, ulong Plan, TaskCompletionSource<MembershipChange> Answer);

/// <summary>Reports that, as of an index, the group has committed a configuration that excludes this replica.</summary>
sealed record NoteLeftOut(ulong Index);

/// <summary>Starts the first election of a group that has never had a leader.</summary>
sealed record StandFirst
{
    public static readonly StandFirst Instance = new();
}

/// <summary>Requests a description of the group's logs.</summary>
sealed record DescribeLog(TaskCompletionSource<LogPicture?> Answer);

/// <summary>
/// Shuts down a replica that was removed from its group. The actor completes <paramref name="Done"/> with the hard state once the replica has no disk
/// writes in flight other than those to the log.
/// </summary>
sealed record ReleaseReplica(string Reason, TaskCompletionSource<HardState> Done);

/// <summary>Reports that a write requested by the core is durable.</summary>
sealed record WriteDurable(StorageWrite Write);

/// <summary>Reports that the connection to an address broke and an immediate reconnect was refused.</summary>
sealed record PeerLost(string Address);

/// <summary>Requests an immediate snapshot, if possible, because the group's entries keep the node's log large.</summary>
sealed record SnapshotWanted
{
    public static readonly SnapshotWanted Instance = new();
}

/// <summary>Requests that the entries kept for absent members be discarded, because the node needs their memory.</summary>
sealed record KeptEntriesUnwanted
{
    public static readonly KeptEntriesUnwanted Instance = new();
}

/// <summary>Sets the size of the entries that a group keeps below its snapshot.</summary>
sealed record TailLimited(long Bytes);

/// <summary>Reports that a node has been silent for an election timeout or has restarted.</summary>
sealed record PeerSilent(NodeUid Peer);

/// <summary>Wakes a replica that has missed ticks because its node was paused or because it has slept for a long time.</summary>
sealed record WakeUp
{
    public static readonly WakeUp Instance = new();
}

/// <summary>Carries the hash of the state after a check entry.</summary>
sealed record StateHashed(ulong Index, ulong Term, ulong Hash, IStateSnapshot Captured);

/// <summary>Reports that the diverged state has been saved in the snapshot store.</summary>
sealed record EvidenceKept
{
    public static readonly EvidenceKept Instance = new();
}

/// <summary>Reports that a snapshot of the local state has been saved in the snapshot store.</summary>
sealed record SnapshotSaved(SnapshotMeta Meta);

/// <summary>Reports that the marker of a local snapshot is durable in the node's log.</summary>
sealed record SnapshotMarked(SnapshotMeta Meta);

/// <summary>Carries a leader's snapshot offer. The actor replies immediately with GO_ON or a rejection.</summary>
sealed record SnapshotOffered(SnapshotOffer Offer, TaskCompletionSource<SnapshotAnswer> Answer);

/// <summary>Reports that an offered snapshot has arrived completely. The actor replies once the snapshot is installed or rejected.</summary>
sealed record SnapshotArrived(SnapshotOffer Offer, PartialSnapshot Content, TaskCompletionSource<SnapshotAnswer> Answer);

/// <summary>Reports that a received snapshot has been saved in the snapshot store.</summary>
sealed record SnapshotReceived(SnapshotMeta Meta);

/// <summary>Reports that an installed snapshot has been read. Calling <paramref name="Become"/> makes it the current state.</summary>
sealed record SnapshotRead(SnapshotMeta Meta, Action Become);

/// <summary>Reports that a snapshot transfer to a follower has succeeded or was abandoned.</summary>
sealed record SnapshotSendEnded(OutgoingSnapshot Sending, bool Delivered);

/// <summary>Reports that there was no disk space for a local or received snapshot. Nothing depends on that snapshot yet.</summary>
sealed record SnapshotRefused(DiskFullException Reason);

/// <summary>Reports that background work failed. The node must stop.</summary>
sealed record WorkFailed(Exception Error);

/// <summary>Requests a leadership transfer.</summary>
/// <param name="To">A voter, which must have caught up, or None for the most up-to-date one.</param>
/// <param name="Done">Completes when the transfer finishes or cannot succeed.</param>
sealed record HandoverRequest(NodeUid To, TaskCompletionSource Done);

/// <summary>Reports that the node's leader priority has changed.</summary>
sealed record ChangePriority(int Priority, bool Yields);

/// <summary>Reports that the host failed. The replica must stop without acknowledging anything further.</summary>
sealed record HostFailed(string Reason);
