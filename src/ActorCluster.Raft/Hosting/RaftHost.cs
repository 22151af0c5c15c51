using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.CompilerServices;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Replicas;
using ActorCluster.Raft.Snapshots;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Support;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Mailbox;

namespace ActorCluster.Raft;

/// <summary>Published on the event stream when consensus on this node has failed. Nothing further is acknowledged, and the node must stop.</summary>
sealed record RaftHostFailed(Exception Error, string Where);

/// <summary>
/// Hosts all Raft groups of a node: starts their actors, drives them with one clock, and shuts them down in order. The caller keeps ownership of the
/// log writer and the snapshot store.
/// </summary>
sealed partial class RaftHost : IAsyncDisposable
{
    /// <summary>How long shutdown waits for background disk work. A hung disk must not block shutdown.</summary>
    static readonly TimeSpan BlockingTimeout = TimeSpan.FromSeconds(5);

    readonly ActorSystem _system;
    readonly TimeProvider _time;
    readonly IRandomSource _random;
    readonly ILoggerFactory _loggers;
    readonly ILogger _logger;
    readonly Lock _gate = new();
    readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly SnapshotOutbox _outbox;
    readonly SnapshotIntake _intake;
    readonly ITimer _ticker;
    readonly HashSet<GroupId> _starting = [];

    /// <summary>The background tasks that block on disk I/O.</summary>
    readonly ConcurrentDictionary<Task, bool> _blocking = new();
    volatile ReplicaGroup[] _groups = [];

    /// <summary>The groups that keep their priority although the node has resigned.</summary>
    HashSet<GroupId> _exempt = [];
    readonly long _clockStart;
    long _tailBytes;
    int _ticking;
    int _snapshotsBeingWritten;
    int _priority;
    bool _isImpaired;
    bool _stopping;

    /// <param name="system">The node's actor system, with its address set.</param>
    /// <param name="links">The node's connections to other nodes.</param>
    /// <param name="self">The node's uid.</param>
    /// <param name="incarnation">A number that increases with every start of the node.</param>
    /// <param name="log">The node-wide log.</param>
    /// <param name="snapshots">The node's snapshot store.</param>
    /// <param name="transport">Transfers snapshots between nodes.</param>
    /// <param name="directory">Resolves the addresses of other nodes.</param>
    /// <param name="options">The settings shared by all groups.</param>
    /// <param name="time">Drives the ticks.</param>
    /// <param name="random">Seeds the groups' random number generators.</param>
    /// <param name="loggers">Creates the loggers for state changes and for applied entries.</param>
    public RaftHost(
        ActorSystem system,
        NodeLinks links,
        NodeUid self,
        ulong incarnation,
        ILogWriter log,
        ISnapshotStore snapshots,
        ISnapshotTransport transport,
        INodeDirectory directory,
        RaftOptions options,
        TimeProvider time,
        IRandomSource random,
        ILoggerFactory loggers)
    {
        RuntimeHelpers.RunClassConstructor(typeof(RaftMetrics).TypeHandle); // create the counters before the first event
        _system = system;
        Self = self;
        Incarnation = incarnation;
        Log = log;
        Snapshots = snapshots;
        Directory = directory;
        Options = options;
        _time = time;
        _clockStart = time.GetTimestamp();
        _random = random;
        _loggers = loggers;
        _logger = loggers.CreateLogger<RaftHost>();
        _priority = options.LeaderPriority;
        _tailBytes = options.KeepTailBytes;
        _ = log.Failed.ContinueWith(
            failed => Fail(failed.Exception!.GetBaseException(), "the node's log"),
            CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        _ = _failed.Task.ContinueWith(
            static task => _ = task.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        _checkRate = new SnapshotThrottle(options.ReplicaCheckBytesPerSecond, time);
        CheckTurns = new CheckTurns(GroupOf, system.Root);
        Watch = new PeerWatch(this, time);
        Support = new SupportService(this, random.NextUInt64() >> 1);
        Links = new RaftLinks(this, links, system.Root, time);
        log.SnapshotWanted += AskForSnapshot;
        PartialSnapshot.RemoveLeftovers(options.Snapshots.ScratchFiles, options.Snapshots.ScratchDirectory, self);
        _outbox = new SnapshotOutbox(self, options.Snapshots, snapshots, directory, transport, options.BlockingWork, time, _logger);
        _intake = new SnapshotIntake(self, options.Snapshots, new SnapshotGroups(this, system.Root), options.BlockingWork, time, _logger);
        transport.Serve(_intake.ReceiveAsync);
        RaftMetrics.Hosts.Add(this, this);
        _ticker = time.CreateTimer(static host => ((RaftHost)host!).Tick(), this, options.Tick, options.Tick);
    }

    public NodeUid Self { get; }
    public ulong Incarnation { get; }
    public RaftOptions Options { get; }

    /// <summary>Gets a task that faults with the cause when the log, a snapshot or a group fails. The node must then stop.</summary>
    public Task Failed => _failed.Task;

    /// <summary>Gets the groups that have a replica on this node, ordered by id.</summary>
    public IReadOnlyList<IReplicaGroup> Groups => _groups;

    /// <summary>Gets a value that indicates whether the disk is full, so that the node accepts no writes that store more.</summary>
    public bool IsDiskFull => Log.IsShortOfSpace;

    /// <summary>
    /// Returns how long another node has been silent, accurate to one tick, or null if nothing was ever received from it or it shares no group with
    /// this node.
    /// </summary>
    public TimeSpan? SilentFor(NodeUid peer) => Watch.SilentFor(peer);

    /// <summary>Gets the space for the first snapshot of a group on a full disk, or null if there is none.</summary>
    internal DiskReserve? Reserve { get; init; }

    internal ILogWriter Log { get; }
    internal ISnapshotStore Snapshots { get; }
    internal INodeDirectory Directory { get; }
    internal RaftLinks Links { get; }
    internal PeerWatch Watch { get; }
    internal SupportService Support { get; }

    /// <summary>Gets whether all replicas have stopped. The node must then be silent, because only that wakes the groups that it led.</summary>
    internal bool HasFailed => _failed.Task.IsFaulted;

    internal SnapshotFailures SnapshotFailures => _outbox.Failures;

    /// <summary>The node's monotonic clock in microseconds, never 0.</summary>
    internal long ClockMicros => 1 + (_time.GetElapsedTime(_clockStart).Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>The prefix of the names of all group actors.</summary>
    public const string ActorPrefix = "raft/";

    /// <summary>Returns the name of a group's actor, which is the same on every node that has a replica.</summary>
    public static string ActorName(GroupId group) => ActorPrefix + group.Value.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the local replica of a group, or null if there is none.</summary>
    public IReplicaGroup? Find(GroupId id) => GroupOf(id);

    /// <summary>Creates this node's first replica of a new group. All members must use the same configuration.</summary>
    public IReplicaGroup Start(GroupId id, GroupConfig config, Func<IStateMachine> stateMachine)
    {
        RecoveredGroup? left;
        lock (_gate) _forgotten.TryGetValue(id, out left);
        if (left is not null) return Start(left, stateMachine);

        // Writes of one group keep their order, so the configuration precedes everything else that the group writes.
        Log.Submit(new LogWrite(id, null, [], Config: config), static () => { });
        return Start(new RecoveredGroup(id, default, config, null, []), stateMachine);
    }

    /// <summary>
    /// Returns whether this node has any record of a replica of the group, either a running one or one that was removed from the group.
    /// </summary>
    public bool IsKnown(GroupId id)
    {
        lock (_gate) return _forgotten.ContainsKey(id) || _starting.Contains(id) || Find(id) is not null;
    }

    /// <summary>
    /// Creates this node's first replica of a group that starts with an initial state, as if every member of its configuration had applied the same
    /// entries up to that point. Every initial member must therefore provide the same state, and a node without that state must not start as one of
    /// them. The group must be unknown to this node.
    /// </summary>
    /// <param name="id">The id of the group.</param>
    /// <param name="first">The snapshot metadata of the initial state, including the initial configuration.</param>
    /// <param name="content">Writes the initial state.</param>
    /// <param name="stateMachine">Creates the state machine that reads the initial state.</param>
    /// <exception cref="DiskFullException">There is no space for the initial state. Nothing was changed.</exception>
    public IReplicaGroup Found(GroupId id, SnapshotMeta first, Action<Stream> content, Func<IStateMachine> stateMachine) =>
        FoundWith(id, first, () => Snapshots.Save(id, first, content), stateMachine);

    /// <summary>Creates the first replica of a group whose initial state has files.</summary>
    internal IReplicaGroup FoundInFiles(GroupId id, SnapshotMeta first, IStateInFiles state, Func<IStateMachine> stateMachine) =>
        FoundWith(id, first, () => Snapshots.Save(id, first, state), stateMachine);

    IReplicaGroup FoundWith(GroupId id, SnapshotMeta first, Func<SnapshotMeta> save, Func<IStateMachine> stateMachine)
    {
        Invariant.Check(!IsKnown(id), $"cannot create group {id}: this node already has state for it");
        // The snapshot must be durable before the log refers to the group. A crash in between leaves a file that the next start removes.
        // Requests wait for this group, but the next start needs some of the reserve too.
        var saved = Reserve is { } reserve ? reserve.Use(save, keptBytes: DiskReserve.UsualBytes / 2) : save();
        var state = new HardState(first.Term, NodeUid.None, first.Index);
        Log.Submit(new LogWrite(id, state, [], Snapshot: saved, Config: first.Config), static () => { });
        return Start(new RecoveredGroup(id, state, first.Config, saved, []), stateMachine);
    }

    /// <summary>
    /// Starts a replica from the state recovered from the node's log and snapshots (see <see cref="NodeStorage.Groups"/>). The snapshot is read
    /// first, which takes seconds if the state is large.
    /// </summary>
    public IReplicaGroup Start(RecoveredGroup recovered, Func<IStateMachine> stateMachine)
    {
        lock (_gate)
        {
            CheckRuns();
            if (_forgotten.Remove(recovered.Group, out var left)) recovered = left; // the replica was deleted after the node recovered it
            if (Find(recovered.Group) is not null || !_starting.Add(recovered.Group))
                throw new InvalidOperationException($"this node already has a replica of group {recovered.Group}");
        }

        try
        {
            // Restore outside the lock, which the running groups also take.
            var machine = stateMachine();
            if (recovered.Snapshot is not { } snapshot) return Start(recovered, machine);
            if (snapshot.IsDiverged && Snapshots.IsMarkedDiverged(recovered.Group))
                return Start(WithoutSnapshot(recovered, $"snapshot {snapshot.Index} holds a state that has diverged"), machine);
            try
            {
                Snapshots.Prepare(recovered.Group, snapshot, machine)();
            }
            catch (SnapshotDamagedException e)
            {
                return Start(WithoutSnapshot(recovered, e.Message), stateMachine());
            }

            Invariant.Check(
                machine.AppliedIndex == snapshot.Index,
                $"the state restored from snapshot {snapshot.Index} is at index {machine.AppliedIndex}");
            return Start(recovered, machine);
        }
        finally
        {
            lock (_gate) _starting.Remove(recovered.Group);
        }
    }

    /// <summary>
    /// Discards an unusable snapshot and the log entries that follow it. The replica keeps only its term and vote, and a leader must repair it.
    /// </summary>
    RecoveredGroup WithoutSnapshot(RecoveredGroup recovered, string reason)
    {
        if (reason.Length > Suspicion.MaxReasonChars) reason = reason[..Suspicion.MaxReasonChars];
        Snapshots.PutAside(recovered.Group);
        Log.Submit(new LogWrite(recovered.Group, null, [], SnapshotLost: reason), static () => { });
        return recovered with
        {
            HardState = recovered.HardState with { Commit = 0 },
            Snapshot = null,
            Entries = [],
            Suspicion = recovered.Suspicion is { TermIsLost: true } before ? before : new Suspicion(reason),
        };
    }

    IReplicaGroup Start(RecoveredGroup recovered, IStateMachine machine)
    {
        lock (_gate)
        {
            CheckRuns();
            var core = new RaftNode(CoreConfig(recovered.Group), recovered, machine.AppliedIndex, new Xoshiro256(_random.NextUInt64()));
            recovered.HandOver();
            var group = new ReplicaGroup(recovered.Group, _system.Root, Options, Support, Picture(core))
            {
                FirstConfig = recovered.InitialConfig,
                Peers = PeersIn(core),
                Log = Log,
            };
            var firstReadId = _random.NextUInt64();
            var mailbox = new UnboundedMailboxQueue();
            var props = Props.FromProducer(() => new RaftGroupActor(this, core, machine, group, mailbox, _loggers, firstReadId))
                .WithMailbox(() => new DefaultMailbox(new UnboundedMailboxQueue(), mailbox));
            group.Pid = _system.Root.SpawnNamed(props, ActorName(recovered.Group));
            _groups = [.. _groups.Append(group).OrderBy(g => g.Id)];
            if (_isImpaired) NotifyPriority([group]);
            return group;
        }
    }

    void CheckRuns()
    {
        if (_stopping) throw new InvalidOperationException("the host is stopping");
    }

    /// <summary>
    /// Prepares for the node to leave: transfers leadership of its groups, and from then on leads only the groups that no other node can lead. The
    /// replicas otherwise keep running. The task completes when other nodes lead and all local proposals have an outcome, or after two election
    /// timeouts at most.
    /// </summary>
    public Task ResignAsync() => ResignAsync(except: []);

    /// <summary>Resigns from all groups but some, which keep their priority until <see cref="ResignAsync(GroupId)"/>.</summary>
    internal Task ResignAsync(HashSet<GroupId> except)
    {
        var resigned = Array.FindAll(_groups, group => !except.Contains(group.Id));
        Watch.Expect(_groups.Length);
        ChangePriority(0, except);
        return HandOverAsync(resigned);
    }

    internal Task ResignAsync(GroupId group)
    {
        lock (_gate)
        {
            if (_exempt.Remove(group) && !_stopping) NotifyPriority(GroupsWith(group));
        }

        return HandOverAsync(GroupsWith(group));
    }

    /// <summary>Restores the leader priority from before <see cref="ResignAsync()"/>, for a node that is not leaving after all.</summary>
    public void Return() => ChangePriority(Options.LeaderPriority, exempt: []);

    void ChangePriority(int priority, HashSet<GroupId> exempt)
    {
        lock (_gate)
        {
            if (_stopping || _priority == priority) return;
            (_priority, _exempt) = (priority, exempt);
            NotifyPriority(_groups);
        }
    }

    /// <summary>
    /// Gives an impaired node the lowest priority, or restores its priority. The owner of a partition then transfers its leadership, because only the
    /// owner can let its calls finish first.
    /// </summary>
    internal void SetImpaired(bool isImpaired)
    {
        lock (_gate)
        {
            if (_stopping || _isImpaired == isImpaired) return;
            _isImpaired = isImpaired;
            NotifyPriority(_groups);
        }
    }

    int Priority => _isImpaired ? 0 : _priority;

    ReplicaGroup[] GroupsWith(GroupId id) => Array.FindAll(_groups, group => group.Id == id);

    void NotifyPriority(ReplicaGroup[] groups)
    {
        foreach (var group in groups)
        {
            var priority = _exempt.Contains(group.Id) ? Options.LeaderPriority : _priority;
            var waitsForOwner = _isImpaired && priority > 0 && group.Id != GroupId.Coordinator;
            _system.Root.Send(group.Pid!, new ChangePriority(_isImpaired ? 0 : priority, Yields: !waitsForOwner));
        }
    }

    async Task HandOverAsync(ReplicaGroup[] groups)
    {
        var handedOver = groups.Select(group => group.HandOverAsync(NodeUid.None)).ToList();

        // A group that cannot reply because its actor is stopping must not block the others.
        var bound = Options.Tick * (2 * Options.ElectionTicks * Math.Max(1, Watch.AnnouncedStride));
        await Task.WhenAny(Task.WhenAll(handedOver), Task.Delay(bound, _time)).ConfigureAwait(false);
    }

    /// <summary>
    /// Transfers leadership where a successor is available, and then stops the groups. Pending proposals complete as NotExecuted or Unknown. Writes
    /// already submitted to the log are left to the log's owner.
    /// </summary>
    public async Task StopAsync()
    {
        lock (_gate)
        {
            if (_stopping) return;
            _stopping = true;
            _stopped.TrySetResult();
        }

        await HandOverAsync(_groups).ConfigureAwait(false);
        await _ticker.DisposeAsync().ConfigureAwait(false);
        Log.SnapshotWanted -= AskForSnapshot;
        RaftMetrics.Hosts.Remove(this);
        await Task.WhenAll(_groups.Select(group => _system.Root.StopAsync(group.Pid!))).ConfigureAwait(false);
        foreach (var group in _groups) group.Close("the node is stopping");
        Support.Close();

        // A snapshot write must not overlap with the node's next incarnation, which may start in this process.
        await Task.WhenAny(Task.WhenAll(_blocking.Keys), Task.Delay(BlockingTimeout, _time)).ConfigureAwait(false);
        await _intake.DisposeAsync().ConfigureAwait(false);
        Links.Dispose();
    }

    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);

    /// <summary>Stops all groups without acknowledging anything further.</summary>
    internal void Fail(Exception error, string where)
    {
        if (!_failed.TrySetException(error)) return;
        RaftLogging.Failed(_logger, error, where);
        foreach (var group in _groups) _system.Root.Send(group.Pid!, new HostFailed($"consensus on this node failed: {where}: {error.Message}"));
        _system.EventStream.Publish(new RaftHostFailed(error, where));
    }

    internal TimeProvider Time => _time;

    /// <summary>Returns whether the log takes no more commands of a group. Its last space is for elections and for replacing nodes.</summary>
    internal bool HasNoSpaceFor(GroupId group) => Log.IsNearlyOutOfSpace && group != GroupId.Coordinator;

    /// <summary>Runs work on a dedicated thread, so that blocking disk I/O does not take thread pool threads away from the actors.</summary>
    internal void RunBlocking(Action work)
    {
        var running = Task.Factory.StartNew(
            work, CancellationToken.None, TaskCreationOptions.DenyChildAttach | TaskCreationOptions.LongRunning, Options.BlockingWork);
        _blocking[running] = true;
        _ = running.ContinueWith(
            ended => _blocking.TryRemove(ended, out _), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    /// <summary>
    /// Tries to acquire one of the node's slots for writing a snapshot. On success, the caller must call <see cref="EndSnapshot"/> later. The limit
    /// exists because evenly loaded groups all become due at the same time. A group that gets no slot retries when it applies more entries.
    /// </summary>
    internal bool TryBeginSnapshot()
    {
        if (Interlocked.Increment(ref _snapshotsBeingWritten) <= Options.MaxSnapshotsWritten) return true;
        EndSnapshot();
        return false;
    }

    /// <summary>
    /// Acquires a snapshot slot regardless of the limit, for a snapshot that the log requested. The log requests these from only a few groups at a
    /// time, and they benefit all groups.
    /// </summary>
    internal void BeginSnapshot() => Interlocked.Increment(ref _snapshotsBeingWritten);

    /// <summary>Releases the slot of a snapshot that was written or abandoned.</summary>
    internal void EndSnapshot() => Interlocked.Decrement(ref _snapshotsBeingWritten);

    /// <summary>Sends a snapshot and reports the result to the group's actor.</summary>
    internal void Send(OutgoingSnapshot sending, PID reportTo) => _ = SendAsync(sending, reportTo);

    async Task SendAsync(OutgoingSnapshot sending, PID reportTo)
    {
        object report;
        try
        {
            report = new SnapshotSendEnded(sending, await _outbox.SendAsync(sending).ConfigureAwait(false));
        }
        catch (Exception e)
        {
            report = new WorkFailed(e);
        }

        _system.Root.Send(reportTo, report);
    }

    RaftConfig CoreConfig(GroupId group) => new(group, Self)
    {
        HeartbeatTicks = Options.HeartbeatTicks,
        ElectionTicks = Options.ElectionTicks,
        SleepAfterTicks = Options.SleepAfterTicks,
        LeaseReads = Options.LeaseReads && group.Value >= GroupId.FirstPartition,
        MaxClockDrift = Options.MaxClockDrift,
        Priority = Priority,
        TickMicros = (long)Options.Tick.TotalMicroseconds,
        StalledWriteTicks = 2 * Options.ElectionTicks,
        ForwardedReadTicks = 2 * Options.ElectionTicks,
        MaxUncommittedBytes = Options.MaxUncommittedBytes,
        MaxInflightBytes = Options.MaxInflightBytes,
        MaxPendingReads = Options.MaxPendingReads,
        KeepTailEntries = Options.KeepTailEntries,
        KeepTailBytes = _tailBytes,
        KeepForAbsentBytes = Options.KeepForAbsentBytes,
        SupportEpochs = Support,
    };

    internal ReplicaGroup? GroupOf(GroupId id)
    {
        var groups = _groups;
        var (low, high) = (0, groups.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = groups[middle].Id.CompareTo(id);
            if (order == 0) return groups[middle];
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }

        return null;
    }

    static GroupStatus Picture(RaftNode core) => new(
        core.Group, core.Role, core.Term, core.Leader, core.CommitIndex, core.AppliedIndex, core.FirstIndex, core.LastIndex, core.LogBytes,
        core.Snapshot?.Index ?? 0, SnapshotGrowth.BytesOf(core.Snapshot),
        core.Voters, AppliedEntries: 0, LeaderReady: false, core.IsNeeded, core.IsLeftOut, core.Config.Forced, core.Suspicion);

    /// <summary>Returns the other members of a group's latest configuration, both voters and learners.</summary>
    internal static NodeUid[] PeersIn(RaftNode core)
    {
        var config = core.Config;
        return [.. config.Voters.Concat(config.OutgoingVoters).Concat(config.Learners).Distinct().Select(uid => new NodeUid(uid)).Where(
            uid => uid != core.Self)];
    }

    /// <summary>
    /// Delivers a tick to all groups. A timer does not wait for its callback, so on an overloaded machine the next tick can fire while this one is
    /// still running. That tick is skipped and is not made up later.
    /// </summary>
    void Tick()
    {
        if (Interlocked.Exchange(ref _ticking, 1) != 0) return;
        try
        {
            var groups = _groups;
            if (Options.SleepAfterTicks > 0 && !HasFailed) Watch.Tick(groups);
            Support.Tick();
            CheckTurns.Advance();
            foreach (var group in groups) group.SendTick();
        }
        catch (Exception e)
        {
            // Without ticks, no group can detect a timeout.
            Fail(e, "the tick timer of its groups");
        }
        finally
        {
            Volatile.Write(ref _ticking, 0);
        }
    }

    internal void NoteRestarted(NodeUid peer)
    {
        foreach (var group in _groups) group.NoteRestarted(peer);
    }

    /// <summary>
    /// Requests an immediate snapshot from a group if it has applied anything since its last one. Used when the group's log takes too much of the
    /// node's disk or memory.
    /// </summary>
    public void AskForSnapshot(GroupId id)
    {
        if (Find(id) is ReplicaGroup { Pid: { } pid }) _system.Root.Send(pid, SnapshotWanted.Instance);
    }

    /// <summary>Makes a group discard the entries that it keeps for absent members (see <see cref="GroupStatus.KeptLogBytes"/>).</summary>
    public void ReleaseKeptEntries(GroupId id)
    {
        if (Find(id) is ReplicaGroup { Pid: { } pid }) _system.Root.Send(pid, KeptEntriesUnwanted.Instance);
    }

    /// <summary>
    /// Lowers <see cref="RaftOptions.KeepTailBytes"/> for all groups. It ignores a change of less than a fifth, so a caller may report each new
    /// group.
    /// </summary>
    public void LimitTails(long bytes)
    {
        lock (_gate)
        {
            if (_stopping || bytes >= _tailBytes - (_tailBytes / 5)) return;
            _tailBytes = bytes;
            foreach (var group in _groups) _system.Root.Send(group.Pid!, new TailLimited(bytes));
        }
    }

    /// <summary>Notifies all groups that the node at an address is unreachable.</summary>
    internal void LosePeer(string address)
    {
        foreach (var group in _groups) _system.Root.Send(group.Pid!, new PeerLost(address));
    }
}
