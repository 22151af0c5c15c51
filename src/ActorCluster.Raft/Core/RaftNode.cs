using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Core;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Support;
using Google.Protobuf;

namespace ActorCluster.Raft;

/// <summary>
/// Implements one replica of a Raft group as a pure state machine. The host steps it with messages and ticks, and it returns what to send, store and
/// apply as a <see cref="Ready"/>. It has no I/O, clock or thread of its own, and is not thread-safe. It is based on Ongaro and Ousterhout, "In
/// Search of an Understandable Consensus Algorithm" (the Raft paper), and on Ongaro's thesis (the Raft thesis).
/// </summary>
/// <remarks>
/// This class only orders the steps. Its components (in Core/) hold the state, and each component modifies only its own. The constructor passes each
/// component the others that it reads or notifies, so it shows the dependency graph. No two components depend on each other.
/// </remarks>
sealed class RaftNode
{
    readonly TickClock _clock;
    readonly RaftLog _log;
    readonly RoleState _roleState;
    readonly Membership _membership;
    readonly NeededEntries _needed;
    readonly Compaction _compaction;
    readonly PendingWrites _writes;
    readonly Outbox _outbox;
    readonly Lease _lease;
    readonly Reads _reads;
    readonly GivenSupport _givenSupport;
    readonly ReceivedSupport _receivedSupport;
    readonly Sleep _sleep;
    readonly Eligibility _eligibility;
    readonly Terms _terms;
    readonly Voting _voting;
    readonly Elections _elections;
    readonly Following _following;
    readonly Leading _leading;

    /// <summary>Creates a replica from the state recovered from the node's log, or from an empty state.</summary>
    /// <param name="config">The settings of the replica.</param>
    /// <param name="recovered">The recovered state. For a new group, this is a zero hard state, the initial configuration and no entries.</param>
    /// <param name="appliedIndex">The index that the state machine has already applied (the snapshot's index, or 0).</param>
    /// <param name="random">The source of randomness for election timeouts.</param>
    public RaftNode(RaftConfig config, RecoveredGroup recovered, ulong appliedIndex, IRandomSource random)
    {
        config.Validated();
        Invariant.Check(recovered.Group == config.Group, $"recovered state of group {recovered.Group} given to group {config.Group}");
        var (term, vote, _) = recovered.HardState;

        // State that the other components read.
        _clock = new TickClock(config);
        _log = RaftLog.Recover(recovered, appliedIndex);
        _givenSupport = new GivenSupport(config);
        _roleState = new RoleState(config, _givenSupport, term, vote);
        var transfer = new Transfer(config);
        _membership = new Membership(config, ConfigHistory.Recover(recovered), _log, _roleState, transfer);
        var snapshot = new OwnSnapshot(recovered.Snapshot);
        _needed = new NeededEntries(_log, _roleState, _membership);
        var suspicion = new SelfSuspicion(recovered.Suspicion, random);

        // Output and timing.
        _outbox = new Outbox(config, _log, _roleState);
        _writes = new PendingWrites(config, _clock, _log, _roleState, snapshot, suspicion, _outbox, recovered.HardState);
        _lease = new Lease(config, _log, _roleState, _membership);
        var priorities = new Priorities(config.Priority);
        var timer = new ElectionTimer(config, random, priorities);
        var turns = new ElectionTurns(config, _clock, _membership, priorities);
        var appendsDue = new AppendsDue();
        var heartbeats = new Heartbeats(config, _clock, _log, _membership, _lease, _needed, _outbox);
        _reads = new Reads(config, _clock, _log, _roleState, _membership, _lease, appendsDue, _outbox);
        _receivedSupport = new ReceivedSupport(config, _log, _roleState, _membership);
        _sleep = new Sleep(config, _clock, _log, _roleState, _membership, transfer, suspicion, _writes, _reads, timer, heartbeats, appendsDue);

        // The behavior of each role.
        var leaderLog = new LeaderLog(config, _log, _roleState, _membership, transfer, _sleep, heartbeats, appendsDue);
        var roles = new RoleChanges(_roleState, _membership, transfer, leaderLog, _sleep, heartbeats, _reads, suspicion, timer, turns);
        var leftOut = new RemovalEvidence(config, _log, _membership, _outbox);
        _eligibility = new Eligibility(_roleState, _membership, leftOut, suspicion, snapshot, _writes);
        var handOver = new HandOver(config, _clock, _log, _roleState, _membership, transfer, priorities, _lease, _sleep, appendsDue, _outbox, roles);
        var changes = new MemberChanges(config, _clock, _log, _roleState, _membership, transfer, leaderLog, _sleep);
        var snapshots = new FollowerSnapshots(config, _clock, _log, _roleState, _membership, snapshot, _outbox);
        var replication = new Replication(
            config, _clock, _log, _roleState, _membership, transfer, appendsDue, leaderLog, changes, handOver, snapshots, _outbox);
        _leading = new Leading(
            _clock, _log, _roleState, _membership, transfer, _writes, _lease, _reads, _receivedSupport, _sleep, timer, heartbeats, appendsDue, roles,
            leaderLog, handOver, changes, snapshots, replication);
        _elections = new Elections(
            config, _log, _roleState, _membership, _writes, _lease, priorities, timer, turns, _eligibility, _sleep, _reads, _outbox, roles, _leading);
        _voting = new Voting(_log, _roleState, suspicion, _writes, _lease, timer, turns, _outbox, _elections);
        _terms = new Terms(_roleState, _voting, roles, _outbox);
        _following = new Following(
            _log, _roleState, _membership, snapshot, suspicion, _writes, _lease, _givenSupport, priorities, timer, _eligibility, _sleep, _outbox,
            roles, leaderLog);
        _compaction = new Compaction(config, _log, _roleState, _membership, snapshot, _needed);
        roles.BecomeFollower();
    }

    /// <summary>Gets the uid of this node.</summary>
    public NodeUid Self => _roleState.Self;

    public GroupId Group => _roleState.Group;
    public RaftRole Role => _roleState.Role;
    public ulong Term => _roleState.Term;
    public NodeUid Vote => _roleState.Vote;
    public NodeUid Leader => _roleState.Leader;
    public ulong CommitIndex => _log.Committed;

    /// <summary>Gets the number of entries that are known to be committed and that this replica lacks or has not applied.</summary>
    public ulong Behind => _following.Behind;

    public ulong AppliedIndex => _log.Applied;
    public ulong DurableIndex => _log.Durable;
    public ulong FirstIndex => _log.FirstIndex;
    public ulong LastIndex => _log.LastIndex;
    public ulong LastTerm => _log.LastTerm;

    /// <summary>Returns this replica's diagnostic view of the group's logs.</summary>
    public LogPicture DescribeLog()
    {
        var followers = new List<FollowerLog>();
        if (Role == RaftRole.Leader)
        {
            foreach (var member in _membership.Members.All)
                if (member.Uid != Self) followers.Add(new FollowerLog(member.Uid, member.Next, member.Match));
        }

        return new LogPicture(LastTerm, TermAt(FirstIndex - 1) ?? 0, followers);
    }

    /// <summary>Gets the size in bytes of the entries in memory.</summary>
    public long LogBytes => _log.Bytes;

    /// <summary>Gets the part of <see cref="LogBytes"/> that is kept only for members that are absent or catching up.</summary>
    internal long KeptLogBytes => _compaction.KeptBytes;

    /// <summary>Gets the voters of the current configuration. In a joint configuration, these are the new voters.</summary>
    public IReadOnlyList<NodeUid> Voters => _membership.Members.Voters;

    /// <summary>Gets the latest configuration in the log, which is the one in effect.</summary>
    public GroupConfig Config => _membership.Config;

    /// <summary>Gets the latest snapshot that covers the start of the log, or null.</summary>
    public SnapshotMeta? Snapshot => _compaction.Snapshot;

    /// <summary>
    /// Gets or sets the node's monotonic clock in microseconds, which is used only for leases. Its origin does not matter, but it must keep running
    /// while the process is paused. With <see cref="RaftConfig.LeaseReads"/>, the host sets it after an input arrives and before it steps the core
    /// with that input.
    /// </summary>
    public long Now
    {
        get => _lease.Now;
        set => _lease.Now = value;
    }

    /// <inheritdoc cref="Lease.SetWallClock"/>
    public void SetWallClock(long micros) => _lease.SetWallClock(micros);

    /// <summary>
    /// Gets a value that indicates whether this leader holds the lease. If so, no other replica can be leader, given the clock drift bound, and reads
    /// need no heartbeat round.
    /// </summary>
    public bool HasLease => _lease.IsHeld;

    /// <summary>
    /// Gets a value that indicates whether the replica is asleep. A sleeping replica ignores ticks, so the host can skip them. It wakes automatically
    /// on a message or request. The host must wake it when a peer is lost or after this node was paused.
    /// </summary>
    public bool IsAsleep => _sleep.IsAsleep;

    /// <summary>Gets the reason why this replica may have lost state that it acknowledged, or null if it is not suspect.</summary>
    public Suspicion? Suspicion => _eligibility.Suspicion;

    public bool IsSuspect => Suspicion is not null;

    /// <summary>Gets a value that indicates whether this replica must not lead because its state differs from the majority's.</summary>
    public bool IsBarredFromLeading => _eligibility.IsBarred;

    /// <summary>
    /// Gets a value that indicates whether the group may still depend on this replica: it is the leader, it is a voter (even if only in the outgoing
    /// half of a joint configuration), or it may be the only replica that has the entry that removes it.
    /// </summary>
    public bool IsNeeded => _eligibility.IsNeeded;

    /// <summary>
    /// Gets a value that indicates whether a committed configuration excludes this replica, according to its log and the notices that it has
    /// received. This is also true for a joining node until it receives the entry that adds it. In all other cases, the group needs neither this
    /// replica's vote nor its log, because a majority of a later configuration has every entry that this replica helped to commit.
    /// </summary>
    public bool IsLeftOut => _eligibility.LeftOut.IsCertain;

    /// <summary>Gets a value that indicates whether <see cref="TakeReady"/> may return work.</summary>
    public bool HasReady => _outbox.HasSomething || _writes.HaveSomething || _leading.HasSomething;

    /// <summary>Returns the term of the entry at an index, or null if the entry is not in the log.</summary>
    public ulong? TermAt(ulong index) => _log.TermAt(index);

    /// <summary>Returns the entry at an index, or null if it is not in the log.</summary>
    public Entry? EntryAt(ulong index) => _log.EntryAt(index);

    /// <summary>
    /// Returns the configuration in effect after the committed entry at an index. A snapshot at that index must carry this configuration.
    /// </summary>
    public GroupConfig ConfigAt(ulong index) => _membership.ConfigAt(index);

    /// <summary>
    /// Processes a message from another replica. Messages addressed to a different uid are dropped. Requests from nodes that are not known members
    /// are processed, because this replica's configuration may be outdated (Raft thesis, section 4.2.2).
    /// </summary>
    public void Step(RaftMessage message)
    {
        // A node that lost its disk rejoins with a new uid, and must ignore messages addressed to the old one.
        if (message.Group != Group.Value || message.To != Self.Value || message.From == Self.Value) return;
        var from = new NodeUid(message.From);
        if (message.VoteRequest is { } request && _eligibility.LeftOut.Tell(request, from)) return;
        if (message.LeftOut is { } leftOut)
        {
            NoteLeftOut(leftOut.Index); // valid regardless of the message's term
            return;
        }

        if (_sleep.IsAsleep && !_sleep.IsLeftBy(message)) _sleep.StayAwake();
        if (_terms.Admit(message, from)) Dispatch(message, from);
    }

    void Dispatch(RaftMessage message, NodeUid from)
    {
        var members = _membership.Members;
        switch (message.BodyCase)
        {
            case RaftMessage.BodyOneofCase.VoteRequest: _voting.Handle(message, from); break;
            case RaftMessage.BodyOneofCase.AppendRequest: _following.Handle(message.AppendRequest, from); break;
            case RaftMessage.BodyOneofCase.Heartbeat:
                _following.Handle(message.Heartbeat, from);
                _needed.Take(message.Heartbeat);
                break;
            case RaftMessage.BodyOneofCase.InstallSnapshot: _following.Handle(message.InstallSnapshot, from); break;
            case RaftMessage.BodyOneofCase.ReadIndexResponse: _reads.Handle(message.ReadIndexResponse); break;
            case RaftMessage.BodyOneofCase.TimeoutNow: _elections.TakeOver(); break;
            case RaftMessage.BodyOneofCase.ReadIndexRequest:
                _sleep.StayAwake();
                _reads.Handle(message.ReadIndexRequest, from);
                break;

            // Only responses from members count.
            case RaftMessage.BodyOneofCase.VoteResponse when members.Find(from) is { } member: _elections.Handle(message, member); break;
            case RaftMessage.BodyOneofCase.AppendResponse when members.Find(from) is { } member:
                _leading.Replication.Handle(message.AppendResponse, member);
                break;
            case RaftMessage.BodyOneofCase.HeartbeatResponse when members.Find(from) is { } member:
                _leading.Handle(message.HeartbeatResponse, member);
                break;

            // These messages were handled earlier, are exchanged between hosts, or come from a newer version.
            case RaftMessage.BodyOneofCase.LeftOut:
            case RaftMessage.BodyOneofCase.SnapshotChunkResponse:
            case RaftMessage.BodyOneofCase.None:
            default: break;
        }
    }

    /// <summary>Advances the replica's clock by one tick. Has no effect while the replica is asleep.</summary>
    public void Tick()
    {
        if (_sleep.IsAsleep) return;
        _clock.Advance();
        _reads.Tick();
        _compaction.Tick();
        if (_roleState.IsLeader) _leading.Tick();
        else _elections.Tick();
    }

    /// <summary>Returns the work that the host must perform. The result is valid until the next call.</summary>
    /// <param name="mostCommitted">The maximum number of entries to apply, if lower than the configured limit. Later calls return the rest.</param>
    public Ready TakeReady(int mostCommitted = int.MaxValue)
    {
        if (_roleState.IsLeader) _leading.Flush();
        var write = _writes.HandOut();
        if (_writes.BindPromises()) _elections.CountOwnVote();
        return _outbox.HandOut(write, mostCommitted);
    }

    /// <summary>Reports that a write is durable. Must be called for each write, in the order in which the writes were returned.</summary>
    public void Durable(StorageWrite write)
    {
        if (_writes.Finish(write)) _elections.CountOwnVote();
        if (_roleState.IsLeader) _leading.Replication.OwnLogIsDurable();
    }

    /// <summary>Reports that the state machine has applied all entries up to an index.</summary>
    public void Applied(ulong index) => _log.ApplyTo(index);

    /// <summary>Appends a command to the log if this replica is the leader.</summary>
    public ProposalReceipt Propose(ByteString payload) => _leading.Log.Propose(payload);

    /// <summary>
    /// Appends an entry that makes all replicas hash their state. Returns false if this replica is not the leader, is transferring leadership, or has
    /// too many uncommitted bytes.
    /// </summary>
    public bool ProposeCheck(ByteString payload) => _leading.Log.ProposeCheck(payload);

    /// <summary>
    /// Requests an index at which a read is linearizable. The result is returned as a <see cref="FinishedRead"/>. A follower forwards the request to
    /// its leader. Read ids must never be reused.
    /// </summary>
    public void ReadIndex(ulong readId)
    {
        _sleep.StayAwake();
        _reads.Begin(readId);
    }

    /// <summary>Gets the support with which <see cref="ReadConfirmations{TRead}"/> can confirm this leader's reads, or null.</summary>
    internal LeaderSupport? Support => _receivedSupport.Current;

    /// <summary>Returns whether a read that a support has confirmed is linearizable at the current commit index.</summary>
    internal bool LeadsWith(LeaderSupport support) => _receivedSupport.LeadsWith(support);

    /// <summary>Withdraws the support that this replica has given. Call this before another core replaces it in the same process.</summary>
    internal void WithdrawSupport() => _givenSupport.Withdraw();

    /// <summary>Requests a membership change. The request can be repeated at any time, and the latest one wins.</summary>
    /// <param name="voters">The target voters.</param>
    /// <param name="learners">The target learners, which receive the log but do not vote.</param>
    /// <param name="plan">
    /// The sequence number of the decision behind the change. Plan numbers never decrease along the log, so a leader that is unaware of the latest
    /// plan cannot undo it, and <see cref="MembershipChange.Done"/> remains true for a plan until there is a later one.
    /// </param>
    /// <exception cref="ArgumentException">There are no voters, a node is listed twice, or there are too many members.</exception>
    public MembershipChange ChangeMembers(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan = 0) =>
        _leading.Changes.Begin(GroupConfigs.Of(voters, learners, plan));

    /// <summary>
    /// Transfers leadership to a voter, or to the most up-to-date voter if the target is None. Proposals are rejected until the transfer completes or
    /// an election timeout passes. Returns false if this replica is not the leader or no successor is available.
    /// </summary>
    public bool TransferLeadership(NodeUid to) => _leading.HandOver.To(to);

    /// <summary>
    /// Starts an optional leadership transfer, only if the group would not have to wait for the target: it has responded recently and lacks only
    /// in-flight entries. A target with a lower priority is rejected, because it would transfer leadership back.
    /// </summary>
    public bool TransferIfCaughtUp(NodeUid to) => _leading.HandOver.ToCaughtUp(to);

    /// <summary>Changes this replica's leader priority. A node that is about to leave uses the lowest priority.</summary>
    public void ChangePriority(int priority) => ChangePriority(priority, yields: true);

    /// <summary>Changes this replica's leader priority, and whether it transfers leadership to a higher priority without a request.</summary>
    internal void ChangePriority(int priority, bool yields) => _leading.HandOver.ChangePriority(priority, yields);

    /// <summary>Prevents this replica from campaigning. A leader steps down immediately.</summary>
    public void BarFromLeading()
    {
        _eligibility.Bar();
        if (_roleState.IsLeader) _leading.Abdicate();
        else _elections.GiveUp();
    }

    /// <summary>Allows this replica to lead again after its state matches the majority's.</summary>
    public void AllowLeading() => _eligibility.Allow();

    /// <summary>Starts an election as if the election timeout had expired. Intended for a group that has never had a leader.</summary>
    public void StandFirst() => _elections.StandFirst();

    /// <inheritdoc cref="Elections.StandIfAlone"/>
    public void StandIfAlone() => _elections.StandIfAlone();

    /// <summary>
    /// Hints that the connection to the leader broke and an immediate reconnect was refused. The replica ends leader stickiness and starts a pre-vote
    /// when its turn comes, so that replicas that detect the loss at the same time do not split the vote. Followers that are still connected keep
    /// ignoring vote requests, so one follower's broken link does not change the leader.
    /// </summary>
    public void LeaderLost(NodeUid leader) => _elections.LeaderLost(leader);

    /// <summary>
    /// Reports that a member's node has been silent for an election timeout or has restarted. A sleeping leader wakes for any of its members, and a
    /// sleeping follower wakes for its leader.
    /// </summary>
    public void PeerLost(NodeUid peer)
    {
        if (_roleState.IsLeader && _membership.Members.Find(peer) is not null) _sleep.StayAwake();
        else if (Leader == peer) _sleep.WakeWithoutLeader();
    }

    /// <summary>
    /// Wakes the replica if it is asleep. Call this after a long pause of this node, because the group may have continued without it.
    /// </summary>
    public void Wake() => _sleep.StayAwake();

    /// <summary>
    /// Reports that all entries up to <paramref name="index"/> are committed and that the configuration at that index excludes this replica.
    /// </summary>
    public void NoteLeftOut(ulong index)
    {
        _eligibility.LeftOut.Note(index);
        if (_eligibility.LeftOut.IsTold) _elections.GiveUp();
    }

    /// <summary>
    /// Reports that a local snapshot and its marker in the node's log are durable. The log before the snapshot is compacted, except for a tail for
    /// slightly lagging followers, the entries that follow a snapshot that is being sent to a follower, and those that an absent member lacks.
    /// </summary>
    public void SnapshotTaken(SnapshotMeta meta) => _compaction.Take(meta);

    /// <summary>Discards the entries that are kept for absent members, because the node needs their memory.</summary>
    internal void ReleaseKeptEntries() => _compaction.ReleaseKept();

    /// <inheritdoc cref="Compaction.LimitTail"/>
    internal void LimitTail(long bytes) => _compaction.LimitTail(bytes);

    /// <summary>
    /// Reports that a leader's snapshot is complete and durable in the snapshot store. It contains committed state, so it is valid even if its sender
    /// is no longer the leader.
    /// </summary>
    public void SnapshotReceived(SnapshotMeta meta) => _following.TakeSnapshot(meta);

    /// <summary>Returns whether a follower is waiting for a snapshot. If it is not, the host can cancel the transfer.</summary>
    public bool IsSendingSnapshot(NodeUid to) => _leading.Snapshots.IsAwaitedBy(to);

    /// <summary>Reports that a snapshot transfer to a follower has made progress.</summary>
    public void SnapshotProgress(NodeUid to) => _leading.Snapshots.MovedOn(to);

    /// <summary>
    /// Reports that a snapshot transfer is waiting for a slot or for the disk on this node, so that the delay does not count against the follower.
    /// </summary>
    public void SnapshotWaits(NodeUid to) => _leading.Snapshots.Waits(to);

    /// <summary>Reports that a snapshot transfer to a follower has succeeded or was aborted.</summary>
    public void SnapshotSent(NodeUid to, bool delivered) => _leading.Snapshots.Ended(to, delivered);
}
