using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Core;
using ActorCluster.Raft.Support;
using Google.Protobuf;
using Proto;

namespace ActorCluster.Raft;

/// <summary>
/// The handle through which callers reach a group actor. Requests go through a separate queue, and a single mailbox message wakes the actor for all
/// of them. This batches the requests, and it lets the handle complete those that are still queued when the actor stops.
/// </summary>
sealed class ReplicaGroup(GroupId id, IRootContext root, RaftOptions options, SupportService confirmations, GroupStatus initial) : IReplicaGroup
{
    readonly ConcurrentQueue<Pending> _submitted = new();

    /// <summary>The few membership change requests that the actor has not replied to yet. They are completed when the actor stops.</summary>
    readonly ConcurrentDictionary<TaskCompletionSource<MembershipChange>, bool> _changes = new();

    volatile GroupStatus _status = initial;
    volatile LeaderSupport? _support;
    volatile NamedSupport? _named;
    volatile string? _closed;
    volatile bool _asleep;
    volatile bool _needsTicks;
    volatile NodeUid[] _peers = [];
    volatile bool _isPreferred;
    volatile int _stride = 1;

    /// <summary>The number of the node's ticks. It starts at the group's ID, so that slowed groups use different ticks.</summary>
    ulong _nodeTicks = id.Value;

    /// <summary>The number of consecutive ticks at which a sleeping leader was busy. Used only by the tick callback.</summary>
    int _ticksBusy;

    /// <summary>The number of ticks skipped while the replica is asleep. Used only by the tick callback.</summary>
    int _ticksSlept;
    long _uncheckedSinceTicks = -1;
    int _wakeUpSent;
    int _tickSent;
    int _proposals;
    int _reads;

    public GroupId Id => id;

    public PID? Pid { get; set; }

    /// <summary>Gets or sets the lock of the replica, which exists once its actor does.</summary>
    public ReplicaLock? Lock { get; set; }

    /// <inheritdoc cref="RaftNode.Support"/>
    public LeaderSupport? Support
    {
        get => _support;
        set => _support = value;
    }

    /// <inheritdoc cref="Checking.UncheckedChanges.Since"/>
    public TimeSpan? UncheckedSince
    {
        get => Volatile.Read(ref _uncheckedSinceTicks) is >= 0 and var ticks ? new TimeSpan(ticks) : null;
        set => Volatile.Write(ref _uncheckedSinceTicks, value?.Ticks ?? -1);
    }

    /// <summary>The configuration that the replica was created with.</summary>
    public required GroupConfig FirstConfig { get; init; }

    /// <summary>Gets the node's log, or null if the group has none.</summary>
    public Storage.ILogWriter? Log { get; init; }

    bool IReplicaGroup.IsDiskFull => Log is { IsShortOfSpace: true };

    public GroupStatus Status
    {
        get => _status;
        set => _status = value;
    }

    public Task<ProposalResult> ReplicateAsync(ByteString command, CancellationToken ct) => ProposeAsync(new PendingProposal(command), ct);

    public Task<ProposalResult> ReplicateInTermAsync(ByteString command, ulong term, CancellationToken ct) =>
        ProposeAsync(new PendingProposal(command) { RequiredTerm = term }, ct);

    Task<ProposalResult> ProposeAsync(PendingProposal proposal, CancellationToken ct)
    {
        if (Interlocked.Increment(ref _proposals) > options.MaxPendingProposals)
        {
            Interlocked.Decrement(ref _proposals);
            proposal.Refuse(
                ErrorCode.Overloaded, NodeUid.None, $"group {id} has reached its limit of {options.MaxPendingProposals} pending proposals");
            return proposal.Outcome;
        }

        proposal.Observe(ct);
        Submit(proposal);
        return proposal.Outcome;
    }

    public Task<ReadResult<T>> ReadAsync<T>(Func<IStateMachine, T> read, CancellationToken ct)
    {
        var pending = new PendingRead<T>(read);
        Read(pending, ct);
        return pending.Outcome;
    }

    /// <summary>Starts a linearizable read.</summary>
    public void Read(PendingRead read, CancellationToken ct)
    {
        if (Interlocked.Increment(ref _reads) > options.MaxPendingReads)
        {
            Release(read);
            read.Refuse(ErrorCode.Overloaded, NodeUid.None, $"group {id} has reached its limit of {options.MaxPendingReads} pending reads");
            return;
        }

        read.Observe(ct);
        read.Condition = null;
        if (_support is not { } support) Submit(read);
        else if (NeedsNoPing(read, support)) Continue(read, support);
        else confirmations.Confirm(this, read, support);
    }

    /// <summary>Runs a read on this thread if it is confirmed and the replica is idle, and otherwise passes it to the actor.</summary>
    public void Continue(PendingRead read, LeaderSupport? confirmation)
    {
        if (confirmation is not null && read.IsShort && Lock?.TryRun(read, confirmation) == true)
        {
            Release(read);
            read.Resume(mayRunInline: true);
            return;
        }

        read.Confirmation = confirmation;
        Submit(read);
    }

    public IDisposable? TryBeginRead(PendingRead read)
    {
        if (options.LeaseReads) return Lock?.TryBeginRead(confirmation: null);
        return _support is { } support && NeedsNoPing(read, support) ? Lock?.TryBeginRead(support) : null;
    }

    public Task<MembershipChange> ChangeMembersAsync(IReadOnlyCollection<NodeUid> voters, IReadOnlyCollection<NodeUid> learners, ulong plan)
    {
        GroupConfigs.Of(voters, learners); // validate on the caller's thread, so that the actor does not throw
        if (_closed is not null) return Task.FromResult(MembershipChange.NotLeader);
        var answer = new TaskCompletionSource<MembershipChange>(TaskCreationOptions.RunContinuationsAsynchronously);
        _changes[answer] = true;
        root.Send(Pid!, new ChangeMembers(voters, learners, plan, answer));
        if (_closed is not null) EndChanges();
        return answer.Task;
    }

    /// <summary>Stops tracking a membership change request that the actor is replying to.</summary>
    public void Answered(TaskCompletionSource<MembershipChange> answer) => _changes.TryRemove(answer, out _);

    /// <summary>Removes a finished request from the count of pending proposals or reads.</summary>
    public void Release(Pending pending) => Interlocked.Decrement(ref pending is PendingProposal ? ref _proposals : ref _reads);

    /// <summary>Dequeues the next submitted request. Called by the actor.</summary>
    public bool TryTake(out Pending? pending) => _submitted.TryDequeue(out pending);

    /// <summary>Makes the next submission send a wake-up message again. Called before the queue is drained.</summary>
    public void BeginTaking() => Interlocked.Exchange(ref _wakeUpSent, 0);

    /// <summary>Gets or sets the other members of the group, as known to this replica.</summary>
    public NodeUid[] Peers
    {
        get => _peers;
        set => _peers = value;
    }

    /// <summary>Gets whether the replica starts its group's first election (see <see cref="Replicas.FirstElection"/>).</summary>
    public bool GoesFirst => _isPreferred && _stride > 1;

    void IReplicaGroup.Prefer() => _isPreferred = true;

    /// <summary>Updates the stride, unless the replica needs no ticks. Called before each tick.</summary>
    public void Pace(TickPace pace)
    {
        if (!_asleep || _needsTicks) _stride = pace.StrideWith(_peers);
    }

    /// <summary>Records whether the core is asleep and whether other work still needs ticks. Called by the actor.</summary>
    public void SetAsleep(bool asleep, bool needsTicks) => (_asleep, _needsTicks) = (asleep, needsTicks);

    /// <summary>
    /// Wakes the replica if it is asleep and the lost peer is its leader or, on a leader, any member (see <see cref="RaftNode.PeerLost"/>).
    /// </summary>
    public void WakeForLost(NodeUid peer)
    {
        if (!_asleep) return;
        var status = _status;
        if (status.Role == RaftRole.Leader ? !_peers.AsSpan().Contains(peer) : status.Leader != peer) return;
        _asleep = false; // notify only once; the actor sets the flag again if it stays asleep
        root.Send(Pid!, new PeerSilent(peer));
    }

    /// <summary>
    /// Notifies the replica that a member has restarted. A replica that is asleep or about to sleep must not rely on that member's earlier responses.
    /// </summary>
    public void NoteRestarted(NodeUid peer)
    {
        if (_peers.AsSpan().Contains(peer)) root.Send(Pid!, new PeerSilent(peer));
    }

    /// <summary>Wakes the replica if it is asleep.</summary>
    public void WakeUp()
    {
        if (_asleep) root.Send(Pid!, Raft.WakeUp.Instance);
    }

    /// <summary>Returns true once per election timeout for which this sleeping leader has been busy at every tick. Call it on each tick.</summary>
    public bool IsBlockedInSleep()
    {
        var isBusy = _asleep && _status.Role == RaftRole.Leader && Lock?.IsHeld() == true;
        _ticksBusy = isBusy ? _ticksBusy + 1 : 0;
        return isBusy && _ticksBusy % options.ElectionTicks == 0;
    }

    /// <summary>
    /// Sends a tick to the actor, unless the replica is asleep. The mailbox holds at most one tick, so ticks missed during a pause are not made up.
    /// </summary>
    public void SendTick()
    {
        if (_asleep && !_needsTicks)
        {
            // Stagger the wake-ups of different groups.
            if (++_ticksSlept < options.SleepAtMostTicks + (int)(id.Value % (ulong)options.SleepAtMostTicks)) return;
            WakeUp();
        }

        _ticksSlept = 0;
        if (++_nodeTicks % (ulong)_stride != 0) return;
        if (Interlocked.Exchange(ref _tickSent, 1) == 0) root.Send(Pid!, TickPassed.Instance);
    }

    public Task<LogPicture?> DescribeLogAsync()
    {
        if (_closed is not null) return Task.FromResult<LogPicture?>(null);
        var answer = new TaskCompletionSource<LogPicture?>(TaskCreationOptions.RunContinuationsAsynchronously);
        root.Send(Pid!, new DescribeLog(answer));
        return answer.Task;
    }

    public void NoteLeftOut(ulong index) => root.Send(Pid!, new NoteLeftOut(index));

    public void StandFirst() => root.Send(Pid!, Raft.StandFirst.Instance);

    public void HandLeadershipTo(NodeUid voter) => _ = TransferLeadershipAsync(voter);

    public Task TransferLeadershipAsync(NodeUid voter) => voter.IsNone ? Task.CompletedTask : HandOverAsync(voter);

    /// <summary>Sends a <see cref="HandoverRequest"/>. The task never completes if the actor stops before it receives that.</summary>
    public Task HandOverAsync(NodeUid to)
    {
        if (IsClosed) return Task.CompletedTask;
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        root.Send(Pid!, new HandoverRequest(to, done));
        return done.Task;
    }

    public void TickTaken() => Interlocked.Exchange(ref _tickSent, 0);

    /// <summary>
    /// Gets a value that indicates whether the handle is closed. It is set before the actor stops, so a caller that sends a request and then reads
    /// false is guaranteed a reply.
    /// </summary>
    public bool IsClosed => _closed is not null;

    /// <summary>Stops accepting requests and rejects the queued ones, none of which has reached a log.</summary>
    public void Close(string reason)
    {
        _closed ??= reason;

        // A concurrent submission that does not see _closed must be visible to this drain.
        Interlocked.MemoryBarrier();
        while (_submitted.TryDequeue(out var pending)) Turn(pending);
        EndChanges();
    }

    /// <summary>Returns whether a read needs no ping from this node, and sets its condition.</summary>
    bool NeedsNoPing(PendingRead read, LeaderSupport support)
    {
        if (support.Needed == 0) return true;
        if (read.Proof == default) return false;

        var named = _named = confirmations.Name(support, _named);
        var needsNoPing = named.NeedsNoPing(read.Proof, out var condition);
        read.Condition = condition;
        return needsNoPing;
    }

    void EndChanges()
    {
        foreach (var answer in _changes.Keys) answer.TrySetResult(MembershipChange.NotLeader);
        _changes.Clear();
    }

    void Submit(Pending pending)
    {
        _submitted.Enqueue(pending);
        if (_closed is { } reason)
        {
            Close(reason);
            return;
        }

        if (Interlocked.Exchange(ref _wakeUpSent, 1) == 0) root.Send(Pid!, WorkSubmitted.Instance);
    }

    void Turn(Pending pending)
    {
        Release(pending);
        pending.Refuse(ErrorCode.NodeStopping, NodeUid.None, _closed!);
    }
}
