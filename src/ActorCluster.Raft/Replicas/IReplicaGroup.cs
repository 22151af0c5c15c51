using ActorCluster.Protocol;
using ActorCluster.Raft.Checking;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Raft;

/// <summary>Exposes the local replica of a Raft group to the rest of the node. All members are thread-safe.</summary>
interface IReplicaGroup
{
    /// <summary>Gets the id of the Raft group.</summary>
    GroupId Id { get; }

    /// <summary>
    /// Gets a recent status for routing and diagnostics. The status may be stale, so a linearizable response must never be based on it.
    /// </summary>
    GroupStatus Status { get; }

    /// <summary>Gets whether the log is in its last segment. The owner must then leave that space to the commands that store no more.</summary>
    internal bool IsDiskFull => false;

    /// <summary>
    /// Commits and applies a command, if this replica is the leader. The task completes when this replica has applied the command (Committed), when
    /// the command is certain never to be applied (NotExecuted), or when the outcome cannot be determined (Unknown).
    /// </summary>
    Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct);

    /// <summary>
    /// Works like <see cref="ReplicateAsync"/>, but appends the command only while this replica leads in the given term, and otherwise ends as
    /// NotExecuted. Use it for a command that was computed from what the leader of that term knew.
    /// </summary>
    Task<ProposalResult> ReplicateInTermAsync(ByteString command, ulong term, CancellationToken ct) => Status.Term == term
        ? ReplicateAsync(command, ct)
        : Task.FromResult(new ProposalResult(ProposalOutcome.NotExecuted, 0, 0, null, ErrorCode.NotLeader, NodeUid.None, $"term {term} has ended"));

    /// <summary>
    /// Performs a linearizable read. Runs <paramref name="read"/> on the state machine after a confirmation that started after this call,
    /// and after the replica has applied the log up to the confirmed index. This also works on followers. The delegate must not block or keep
    /// references to mutable state.
    /// </summary>
    Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct);

    /// <summary>
    /// Lends the state machine to the calling thread for a linearizable read, if this replica is idle and the read needs no round trip.
    /// Dispose the result on the same thread, without blocking in between. If it is null, use <see cref="ReadAsync"/>.
    /// </summary>
    IDisposable? TryBeginRead(PendingRead read) => null;

    /// <summary>
    /// Starts or continues a change to the given voters and learners, if this replica is the leader (see <see cref="RaftNode.ChangeMembers"/>).
    /// Repeat the call until it returns <see cref="MembershipChange.Done"/>, because a leader that loses leadership discards the request.
    /// </summary>
    /// <exception cref="ArgumentException">There are no voters, a node is listed twice, or there are too many members.</exception>
    Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan = 0);

    /// <summary>
    /// Notifies the replica that, as of an index, the group has committed a configuration that excludes it (see <see cref="RaftNode.NoteLeftOut"/>).
    /// The replica's own log may hold a newer configuration; <see cref="GroupStatus.IsLeftOut"/> reports the result.
    /// </summary>
    void NoteLeftOut(ulong index);

    /// <summary>
    /// Returns diagnostic log details beyond those in <see cref="Status"/>, or null if the replica has stopped or provides no details.
    /// </summary>
    Task<LogPicture?> DescribeLogAsync() => Task.FromResult<LogPicture?>(null);

    /// <summary>Starts an election immediately, without waiting for the election timeout. Intended for a group that has never had a leader.</summary>
    void StandFirst()
    {
    }

    /// <summary>Marks a replica that has just started as its group's preferred leader. On a busy node, it requests votes before the others.</summary>
    internal void Prefer()
    {
    }

    /// <summary>
    /// Transfers leadership to a voter if this replica is the leader and the voter has caught up; otherwise does nothing. Proposals are delayed
    /// briefly during the transfer.
    /// </summary>
    void HandLeadershipTo(NodeUid voter);

    /// <summary>Does the same as <see cref="HandLeadershipTo"/>, and waits until the transfer has finished, was declined or has timed out.</summary>
    Task TransferLeadershipAsync(NodeUid voter)
    {
        HandLeadershipTo(voter);
        return Task.CompletedTask;
    }
}

/// <summary>The outcome of a proposal (guarantee G6).</summary>
enum ProposalOutcome
{
    /// <summary>The proposal was committed, and this replica has applied it.</summary>
    Committed,

    /// <summary>The proposal never entered the log of a leader that could commit it. It is safe to retry.</summary>
    NotExecuted,

    /// <summary>The proposal was in a log when leadership was lost, the deadline passed, or the node stopped. It may still be committed.</summary>
    Unknown,
}

/// <summary>The result of a proposal.</summary>
/// <param name="Outcome">The outcome of the proposal.</param>
/// <param name="Index">The log index, if the proposal was committed.</param>
/// <param name="Term">The log term, if the proposal was committed.</param>
/// <param name="Value">The value that <see cref="IStateMachine.Apply"/> returned, if the proposal was committed.</param>
/// <param name="Error">The error code, if the outcome is not Committed.</param>
/// <param name="Leader">The leader known to this replica, if this replica was not the leader.</param>
/// <param name="Message">A human-readable error message.</param>
readonly record struct ProposalResult(
    ProposalOutcome Outcome,
    ulong Index,
    ulong Term,
    object? Value,
    ErrorCode Error,
    NodeUid Leader,
    string Message);

/// <summary>The result of a read: either a value or an error. A read is always safe to retry.</summary>
readonly record struct ReadResult<T>(bool Ok, T? Value, ulong Index, ErrorCode Error, NodeUid Leader, string Message);

/// <summary>
/// The status of a replica at one point in time. See <see cref="RaftNode.IsNeeded"/> and <see cref="RaftNode.IsLeftOut"/> for the properties of the
/// same names. <c>IsForced</c> is true for a group that an operator recovered by force from its last remaining replica, until the group has other
/// voters.
/// </summary>
sealed record GroupStatus(
    GroupId Id,
    RaftRole Role,
    ulong Term,
    NodeUid Leader,
    ulong CommitIndex,
    ulong AppliedIndex,
    ulong FirstIndex,
    ulong LastIndex,
    long LogBytes,
    ulong SnapshotIndex,
    long SnapshotBytes,
    IReadOnlyList<NodeUid> Voters,
    ulong AppliedEntries,
    bool LeaderReady,
    bool IsNeeded,
    bool IsLeftOut,
    bool IsForced,
    Suspicion? Suspicion = null,
    bool IsAsleep = false)
{
    /// <summary>
    /// Gets the divergence that the last consistency check found, if any. It is set on the leader that ran the comparison and on the affected
    /// replica.
    /// </summary>
    public Divergence? Divergence { get; init; }

    /// <summary>Gets the number of entries that are known to be committed and that this replica lacks or has not applied.</summary>
    public ulong Behind { get; init; }

    /// <summary>Gets the part of <see cref="LogBytes"/> that is kept only for absent members, and that the node can discard at any time.</summary>
    public long KeptLogBytes { get; init; }

    /// <summary>
    /// Gets a value that indicates whether this replica's state differs from the majority's. A diverged replica rejects reads and does not lead until
    /// a check shows that its state matches again.
    /// </summary>
    public bool IsDiverged { get; init; }
}

/// <summary>Published on the actor system's event stream when a replica goes to sleep because its group is idle, and when it wakes.</summary>
sealed record GroupSleepChanged(GroupId Group, bool IsAsleep);

/// <summary>
/// Published on the actor system's event stream whenever a replica's role, term or leader changes, and when a new leader has applied the no-op entry
/// of its term (<see cref="LeaderReady"/>). A leader may host activations only after that point.
/// </summary>
sealed record GroupLeadershipChanged(GroupId Group, RaftRole Role, ulong Term, NodeUid Leader, bool LeaderReady);
