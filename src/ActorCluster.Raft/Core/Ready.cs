using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft;

/// <summary>
/// The work that the host must perform after stepping a core. The host does the following, in any order unless stated otherwise: it sends
/// <see cref="Messages"/>; it submits <see cref="Write"/> to storage and calls <see cref="RaftNode.Durable"/> once the write is durable, in the order
/// of the writes; it restores <see cref="SnapshotToInstall"/> before it applies <see cref="Committed"/>, and then calls
/// <see cref="RaftNode.Applied"/>; it serves <see cref="Reads"/> once it has applied up to their index; and it streams <see cref="SnapshotsToSend"/>.
/// The core owns this object and its lists, which are valid until the next call to <see cref="RaftNode.TakeReady"/>. The messages, the entries and
/// the write are immutable and may be retained.
/// </summary>
sealed class Ready
{
    internal List<RaftMessage> MessageList = [];
    internal List<FinishedRead> ReadList = [];
    internal List<SnapshotToSend> SnapshotList = [];
    internal readonly List<Entry> CommittedList = [];

    /// <summary>
    /// Gets the messages to send immediately. A message that depends on durable state appears here only after that state is durable.
    /// </summary>
    public IReadOnlyList<RaftMessage> Messages => MessageList;

    /// <summary>
    /// Gets the write to submit, or null. Messages that depend on it appear in the Ready that follows <see cref="RaftNode.Durable"/>.
    /// </summary>
    public StorageWrite? Write { get; internal set; }

    /// <summary>
    /// Gets a complete snapshot from the leader that replaces the state machine's state. It is already durable in the snapshot store, and
    /// <see cref="Write"/> carries its marker.
    /// </summary>
    public SnapshotMeta? SnapshotToInstall { get; internal set; }

    /// <summary>Gets the entries to apply, in order. Each entry is returned once.</summary>
    public IReadOnlyList<Entry> Committed => CommittedList;

    /// <summary>Gets the reads that were confirmed or rejected.</summary>
    public IReadOnlyList<FinishedRead> Reads => ReadList;

    /// <summary>Gets the snapshots to stream to followers. The host reports each result with <see cref="RaftNode.SnapshotSent"/>.</summary>
    public IReadOnlyList<SnapshotToSend> SnapshotsToSend => SnapshotList;

    /// <summary>Gets the current role, term and leader if any of them changed since the last Ready; otherwise null.</summary>
    public Leadership? LeadershipChange { get; internal set; }
}

/// <summary>A replica's role, term and known leader.</summary>
readonly record struct Leadership(RaftRole Role, ulong Term, NodeUid Leader);

/// <summary>
/// The result of a ReadIndex request. A confirmed read is linearizable once the log is applied up to <paramref name="Index"/>. A rejected read can be
/// retried on another replica.
/// </summary>
readonly record struct FinishedRead(ulong ReadId, ulong Index, bool Rejected);

/// <summary>A request to send the snapshot <paramref name="Meta"/>, or a newer one, to a follower that needs compacted entries.</summary>
readonly record struct SnapshotToSend(NodeUid To, SnapshotMeta Meta);

/// <summary>The reason why a core rejected a proposal. A rejected proposal is never in a log.</summary>
enum ProposalRefusal
{
    None,
    NotLeader,

    /// <summary>The leader is transferring leadership.</summary>
    Transferring,

    /// <summary>The uncommitted bytes would exceed <see cref="RaftConfig.MaxUncommittedBytes"/>.</summary>
    Overloaded,
}

/// <summary>
/// The log position of an accepted proposal, or the reason for its rejection. At most one entry is ever committed at an index, and that entry is the
/// proposal only if the term also matches.
/// </summary>
readonly record struct ProposalReceipt(ulong Index, ulong Term, ProposalRefusal Refusal, NodeUid Leader)
{
    public bool Accepted => Refusal == ProposalRefusal.None;
}
