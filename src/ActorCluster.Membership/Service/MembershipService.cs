using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using ActorCluster.Links;
using ActorCluster.Membership.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Remote;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Membership.Actors;

/// <summary>
/// Raised when the cluster removed this node while it was running and the node requests to rejoin with a newer incarnation. Everything that the node
/// hosted is invalid.
/// </summary>
sealed record RejoiningAfterRemoval(string Reason, ulong RemovedIncarnation, ulong Incarnation) : MembershipEvent;

/// <summary>
/// The membership service of one node. It starts the membership actors, holds the latest snapshot for readers, and publishes every
/// <see cref="MembershipEvent"/> on the actor system's event stream. This class is thread-safe.
/// </summary>
public sealed partial class MembershipService : IAsyncDisposable
{
    /// <summary>The name of the membership actor, which also serves <c>GetTopology</c> requests from clients.</summary>
    internal const string ActorName = MembershipActor.Name;

    /// <summary>The name of the actor through which nodes probe each other.</summary>
    internal const string ProbeName = ProbeActor.Name;

    static readonly TimeSpan LeavePause = TimeSpan.FromMilliseconds(100);

    readonly ActorSystem _system;
    readonly NodeIdentityStore _store;
    readonly StartCoordinatorGroup _startGroup;
    readonly Func<Task>? _forgetGroup;
    readonly IReadOnlyList<ICoordinatorPart> _parts;
    readonly TimeProvider _time;
    readonly IRandomSource _random;
    readonly ILogger _logger;
    readonly Lock _gate = new();
    readonly TaskCompletionSource<string> _formed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource<string> _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile MembershipSnapshot _current;
    volatile FormingStatus _forming;
    readonly MembershipMetrics _metrics;
    readonly Action _reviewCallers;
    readonly MonotonicClock _clock;
    volatile IReadOnlyList<QuarantinedNode> _quarantined = [];
    volatile IReplicaGroup? _coordinator;
    ulong _incarnation;
    long _membershipAtMs;
    PID? _pid;
    bool _stopped;

    /// <summary>Creates the membership service without starting it.</summary>
    /// <param name="system">The actor system, with remoting. It must be started before <see cref="Start"/> is called.</param>
    /// <param name="links">The links to other nodes.</param>
    /// <param name="store">The node's identity store.</param>
    /// <param name="options">The node's membership settings.</param>
    /// <param name="startGroup">Starts the coordinator replica on a voter.</param>
    /// <param name="parts">The parts of the coordinator's state machine that other projects contribute.</param>
    /// <param name="time">The source of all timers and clocks.</param>
    /// <param name="random">The source of all randomness: peer selection, backoff and a new cluster's id.</param>
    /// <param name="loggers">The logger factory for state changes.</param>
    /// <param name="directory">The directory in which to record node addresses. If null, the service creates its own.</param>
    /// <param name="forgetGroup">Drops the coordinator replica after its removal from the group. If null, the replica is kept.</param>
    internal MembershipService(
        ActorSystem system,
        NodeLinks links,
        NodeIdentityStore store,
        MembershipOptions options,
        StartCoordinatorGroup startGroup,
        IEnumerable<ICoordinatorPart> parts,
        TimeProvider time,
        IRandomSource random,
        ILoggerFactory loggers,
        NodeDirectory? directory = null,
        Func<Task>? forgetGroup = null)
    {
        _forgetGroup = forgetGroup;
        _system = system;
        _store = store;
        Options = options;
        Directory = directory ?? new NodeDirectory();
        _startGroup = startGroup;
        _parts = [.. parts];
        _time = time;
        _clock = new MonotonicClock(time);
        _random = random;
        _logger = loggers.CreateLogger<MembershipService>();
        Seeds = new SeedList(options.Seeds, time, _logger);
        StopLeave = new StopLeave(this, store, time);
        _incarnation = store.Incarnation;
        _current = MembershipSnapshot.Empty(store.Uid);
        Links = new MembershipLinks(links, system.Root);
        Fitness = new FitnessMonitor(links, () => _current, CheckLog, report => system.Root.Send(_pid!, new FitnessChanged(report)), time);
        var refusal = links.Refusal;
        links.Refusal = caller => system.Remote().BlockList.ReasonOf(caller.SystemId) ?? refusal(caller);
        _reviewCallers = links.ReviewCallers;
        _metrics = new MembershipMetrics(options.Name, store.Uid, () => _current, () => _quarantined.Count);
        _forming = new FormingStatus(store.ClusterId.Length > 0 ? FormingPhase.Formed : FormingPhase.Waiting, options.Expect, [options.Name], [], []);
        var serialization = system.Remote().Config.Serialization;
        serialization.RegisterFileDescriptor(OutcomeReflection.Descriptor);
        serialization.RegisterFileDescriptor(MembershipReflection.Descriptor);
    }

    /// <summary>Gets the options that the service was created with.</summary>
    public MembershipOptions Options { get; }

    internal MembershipLinks Links { get; }

    internal StopLeave StopLeave { get; }

    internal FitnessMonitor Fitness { get; }

    /// <summary>Gets or sets why the last request to join was rejected. It is null once the node has joined.</summary>
    internal string? JoinProblem { get; set; }

    /// <summary>Gets or sets whether the last attempt to save the view found the disk full.</summary>
    internal bool LacksSpaceForView { get; set; }

    /// <summary>Gets why the node has no socket for probes although it should, or null.</summary>
    internal string? UdpProblem { get; private set; }

    /// <summary>Where the cluster is looked for.</summary>
    internal SeedList Seeds { get; }

    /// <summary>Gets the unique id of this node, which is stored in its data directory.</summary>
    public NodeUid Uid => _store.Uid;

    /// <summary>Gets the incarnation of this process. It increases when the node rejoins after a removal.</summary>
    public ulong Incarnation
    {
        get => Volatile.Read(ref _incarnation);
        internal set => Volatile.Write(ref _incarnation, value);
    }

    /// <summary>Gets the cluster id, or an empty string if the node does not belong to a cluster yet.</summary>
    public string ClusterId => _store.ClusterId;

    /// <summary>Gets the latest snapshot of the member table.</summary>
    public MembershipSnapshot Current => _current;

    /// <summary>Gets the status of forming or joining the cluster, including missing nodes and rejections.</summary>
    public FormingStatus Forming
    {
        get => _forming;
        internal set => _forming = value;
    }

    /// <summary>Gets the processes that this node has quarantined, with the reasons.</summary>
    public IReadOnlyList<QuarantinedNode> Quarantined
    {
        get => _quarantined;
        internal set => _quarantined = value;
    }

    /// <summary>Gets the directory of node addresses.</summary>
    internal NodeDirectory Directory { get; }

    /// <summary>Gets this node's replica of the coordinator group, or null if the node is not a voter or the cluster has not formed yet.</summary>
    internal IReplicaGroup? Coordinator
    {
        get => _coordinator;
        set => _coordinator = value;
    }

    /// <summary>Gets a task that completes with the cluster id once the node belongs to a cluster.</summary>
    public Task<string> Formed => _formed.Task;

    /// <summary>Gets a task that completes once this node is Up.</summary>
    public Task Joined => _joined.Task;

    /// <summary>
    /// Gets a task that faults when the node must stop: a write failed, an invariant was violated, or the data directory is a copy.
    /// </summary>
    public Task Failed => _failed.Task;

    /// <summary>
    /// Gets a task that completes when this node has been removed after a leave request from any source. The result is "left", or the reason given by
    /// an operator who removed the node while a group still needed it. The node is then no longer a member and does not rejoin until it restarts.
    /// </summary>
    public Task<string> Left => _left.Task;

    /// <summary>Occurs for every new snapshot, in order, on the membership actor's thread. Handlers must not block.</summary>
    public event Action<MembershipSnapshot>? Changed;

    /// <summary>Starts discovering or forming a cluster and returns immediately. Subsequent calls have no effect.</summary>
    /// <param name="kinds">The cluster kinds that the node hosts.</param>
    /// <exception cref="ArgumentException">The node's self-description exceeds the size limit.</exception>
    internal void Start(IEnumerable<string> kinds)
    {
        lock (_gate)
        {
            if (_pid is not null || _stopped) return;
            var self = new NodeInfo
            {
                Uid = _store.Uid.Value,
                Incarnation = _store.Incarnation,
                Name = Options.Name,
                Address = _system.Address,
                HttpAddress = Options.HttpAddress,
                SystemId = _system.Id,
                Version = Options.Version,
                Zone = Options.Zone,
                Capability = Options.Capability,
                Removal = Options.Removal,
                IsDiskless = Options.IsDiskless,
                HasBackup = Options.HasBackup,
                Access = Options.Access,
            };
            self.Roles.Add(Options.Roles.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
            self.Kinds.Add(kinds.Order(StringComparer.Ordinal));
            if (self.CalculateSize() is > MemberRules.MaxNodeBytesAtStart and var bytes)
            {
                throw new ArgumentException(
                    $"the name, addresses, version, zone, roles and kinds of this node total {bytes} bytes; "
                        + $"the limit is {MemberRules.MaxNodeBytesAtStart}, because every member stores them",
                    nameof(kinds));
            }

            if (Options.UdpProbes) Udp = OpenUdp(_clock);
            if (Udp is not null) self.ProbeKey = Udp.PublicKey;
            var driver = new CoordinatorDriver(this, _startGroup, _forgetGroup, _parts, Options.Policy, _time);
            _pid = _system.Root.SpawnNamed(
                Props.FromProducer(() => new MembershipActor(this, self, _store, _random, _clock, driver)).WithGuardianSupervisorStrategy(
                    new OneForOneStrategy(Supervise, 0, null)),
                MembershipActor.Name);
            StopLeave.Start();
            Fitness.Start();
        }
    }

    /// <summary>
    /// Stops the node on any failure in the actor, which would otherwise leave a node that appears to be a member but does not act as one.
    /// </summary>
    SupervisorDirective Supervise(PID actor, Exception error)
    {
        Fail(error);
        return SupervisorDirective.Stop;
    }

    LogHealth CheckLog() => new(
        StalledMs: (long)(Options.LogStalledFor?.Invoke().TotalMilliseconds ?? 0),
        IsDiskFull: LacksSpaceForView || Options.IsDiskFull?.Invoke() == true);

    /// <summary>Returns the time since the membership actor's last tick.</summary>
    internal uint MembershipIdleMs() => (uint)Math.Clamp(_clock.NowMs - Volatile.Read(ref _membershipAtMs), 0, uint.MaxValue);

    /// <summary>Records a tick of the membership actor.</summary>
    internal void MembershipRuns(long nowMs) => Volatile.Write(ref _membershipAtMs, nowMs);

    /// <summary>Gets the UDP probe socket, or null if it could not be opened. It is set before the actors start.</summary>
    internal UdpProbes? Udp { get; private set; }

    UdpProbes? OpenUdp(MonotonicClock clock)
    {
        var remote = _system.Remote().Config;
        var port = remote.Port != 0
            ? remote.Port
            : int.Parse(_system.Address.AsSpan(_system.Address.LastIndexOf(':') + 1), CultureInfo.InvariantCulture);
        var probe = PID.FromAddress(_system.Address, ProbeActor.Name);
        var host = string.Equals(remote.Host, "localhost", StringComparison.Ordinal) ? IPAddress.Loopback.ToString() : remote.Host.Trim('[', ']');
        if (!IPAddress.TryParse(host, out var at))
        {
            LogNoUdp(null, remote.Host, port);
            return null;
        }

        try
        {
            return UdpProbes.Open(Uid, new IPEndPoint(at, port), () => clock.NowMs, message => _system.Root.Send(probe, new UdpAnswer(message)));
        }
        catch (Exception e) when (e is SocketException or CryptographicException or PlatformNotSupportedException)
        {
            // Datagrams need both the port and ECDH, which some platforms lack. Probes then use the links.
            LogNoUdp(e, remote.Host, port);
            UdpProblem = string.Create(CultureInfo.InvariantCulture, $"{remote.Host}:{port}: {e.Message}");
            return null;
        }
    }

    /// <summary>
    /// Leaves the cluster permanently. The node becomes Leaving, then Removed once no group needs it (see <see cref="LeaveProgress"/>), and must keep
    /// running until then. To return, the node must join again.
    /// </summary>
    /// <returns>The result of <see cref="Left"/>.</returns>
    /// <exception cref="MembershipException">The coordinator rejected the request.</exception>
    public async Task<string> LeaveAsync(CancellationToken ct)
    {
        await DecideLeaveAsync(Uid, stay: false, ct).ConfigureAwait(false);
        return await Left.WaitAsync(ct).ConfigureAwait(false);
    }

    /// <summary>
    /// Leaves the cluster because this process is stopping. Unlike with <see cref="LeaveAsync"/>, the node's next start cancels the leave if it has
    /// not completed.
    /// </summary>
    /// <returns>The result of <see cref="Left"/>.</returns>
    /// <exception cref="MembershipException">The coordinator rejected the leave.</exception>
    /// <exception cref="IOException">The leave cannot be recorded in the data directory, so it was not requested.</exception>
    internal async Task<string> LeaveForStopAsync(CancellationToken ct)
    {
        await StopLeave.BeginAsync(ct).ConfigureAwait(false);
        return await Left.WaitAsync(ct).ConfigureAwait(false);
    }

    /// <summary>
    /// Starts decommissioning a member, or cancels its leave, which is possible until the member is Removed. The request is retried while
    /// the coordinator has no leader.
    /// </summary>
    /// <param name="member">The member, which may be this node.</param>
    /// <param name="stay">True to cancel the leave.</param>
    /// <param name="ct">Cancels the request. The decision may still be committed.</param>
    /// <returns>The view in which the decision was committed.</returns>
    /// <exception cref="MembershipException">The coordinator rejected the request: the node is not a member or has already left.</exception>
    public Task<ulong> DecideLeaveAsync(NodeUid member, bool stay, CancellationToken ct) =>
        RequestLeaveAsync(new LeaveRequest { Uid = member.Value, Stay = stay }, ct);

    internal async Task<ulong> RequestLeaveAsync(LeaveRequest request, CancellationToken ct)
    {
        if (_pid is not { } pid) throw new InvalidOperationException("membership was not started");
        while (true)
        {
            ct.ThrowIfCancellationRequested();
            using var attempt = new CancellationTokenSource(MembershipLinks.Patience, _time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(attempt.Token, ct);
            try
            {
                var reply = await _system.Root.RequestAsync<LeaveReply>(pid, request, either.Token).ConfigureAwait(false);
                if (reply.Failure is not { } failure) return reply.View;
                if (failure.Code is not (ErrorCode.NoQuorum or ErrorCode.NotLeader or ErrorCode.NodeStopping or ErrorCode.DeadlineExceeded))
                    throw new MembershipException(failure);
            }
            catch (Exception e) when (e is OperationCanceledException or TimeoutException or DeadLetterException)
            {
                LogLeaveUnanswered(e.Message); // The leader is gone. The decision is idempotent, so it is safe to retry.
            }

            await Task.Delay(LeavePause, _time, ct).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the time until a quarantine expires, unless it is lifted earlier.</summary>
    public TimeSpan RemainingOf(QuarantinedNode node) => TimeSpan.FromMilliseconds(Math.Max(0, node.UntilMs - _clock.NowMs));

    /// <summary>Lifts this node's quarantine of an address before it expires.</summary>
    /// <returns>True if the address was quarantined.</returns>
    public async Task<bool> LiftQuarantineAsync(string address, CancellationToken ct)
    {
        if (_pid is null) throw new InvalidOperationException("membership was not started");
        return (await _system.Root.RequestAsync<QuarantineLiftResult>(_pid, new QuarantineLift(address), ct).ConfigureAwait(false)).WasThere;
    }

    /// <summary>
    /// Proposes a command for a registered part to the coordinator group. It succeeds only if the local <see cref="Coordinator"/> replica is the
    /// leader.
    /// </summary>
    internal Task<ProposalResult> ProposeAsync(string part, IMessage command, CancellationToken ct)
    {
        if (_coordinator is not { } group) throw new InvalidOperationException("this node is not a voter of the coordinator group");
        var envelope = new CoordinatorCommand
        {
            ClusterId = ClusterId,
            Part = new CoordinatorPartCommand { Part = part, Payload = command.ToByteString() },
        };
        return group.ReplicateAsync(envelope.ToByteString(), ct);
    }

    /// <summary>
    /// Stops the service. If <paramref name="announce"/> is true, the other members are notified and immediately treat the node as Unreachable. The
    /// node remains a member and resumes when it next starts.
    /// </summary>
    public async Task StopAsync(bool announce = true)
    {
        PID? pid;
        lock (_gate)
        {
            if (_stopped) return;
            _stopped = true;
            pid = _pid;
        }

        StopLeave.Dispose();
        Fitness.Dispose();
        if (pid is not null)
        {
            if (announce) await AnnounceAsync(pid).ConfigureAwait(false);
            await _system.Root.StopAsync(pid).ConfigureAwait(false);
            await _system.Root.StopAsync(PID.FromAddress(_system.Address, ProbeActor.Name)).ConfigureAwait(false);
            Udp?.Dispose();
        }

        _metrics.Dispose();

        _formed.TrySetCanceled();
        _joined.TrySetCanceled();
        _left.TrySetCanceled();
    }

    async Task AnnounceAsync(PID pid)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(2), _time);
        try
        {
            await _system.Root.RequestAsync<StopAnnounced>(pid, new AnnounceStop(), patience.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException or DeadLetterException)
        {
            LogNotAnnounced(e); // The other members will detect the stop by probing.
        }
    }

    /// <summary>Stops the service without announcing the shutdown to the other members.</summary>
    public async ValueTask DisposeAsync() => await StopAsync(announce: false).ConfigureAwait(false);

    internal void BelongsTo(string clusterId)
    {
        if (_formed.TrySetResult(clusterId)) LogBelongs(clusterId, Options.Name);
    }

    internal void HasLeft(string reason)
    {
        if (_left.TrySetResult(reason)) LogLeft(Options.Name, reason);
    }

    /// <summary>Publishes a new snapshot to readers.</summary>
    /// <param name="snapshot">The latest snapshot.</param>
    /// <param name="isRecalled">Whether the snapshot was restored from the previous run, in which case it is shown but not acted on.</param>
    internal void Publish(MembershipSnapshot snapshot, bool isRecalled)
    {
        _current = snapshot;
        if (isRecalled) return;
        if (snapshot.Find(Uid) is { State: MemberState.Up }) _joined.TrySetResult();
        Changed?.Invoke(snapshot);
    }

    internal void Publish(MembershipEvent happened)
    {
        Record(happened);
        Announce(happened);
    }

    /// <summary>Counts and logs an event.</summary>
    internal void Record(MembershipEvent happened)
    {
        _metrics.Count(happened);
        switch (happened)
        {
            case MemberStateChanged change:
                LogState(change.Name, change.Previous, change.Current, change.Incarnation, change.View, change.Evidence); break;
            case VotersDecided or CapabilityRaised or RemovalPolicyDecided: LogDecided(happened); break;
            case MemberLeaves leaves: LogLeaves(leaves.Name, leaves.Progress); break;
            case MemberRestarted restarted: LogRestarted(restarted.Name, restarted.PreviousIncarnation, restarted.Incarnation); break;
            case AuthorityConflict conflict: LogConflict(conflict.Requested, conflict.Address, conflict.Reason); break;
            case SelfRefuted refuted: LogRefuted(Directory.NameOf(refuted.Observer), refuted.Evidence); break;
            case NodeQuarantined quarantined: LogQuarantined(quarantined.Address, quarantined.ForMs, quarantined.Reason); break;
            case QuarantineEnded ended: LogQuarantineEnded(ended.Address, ended.Why); break;
            case LogStandsStill stands: LogStalled(stands.Evidence); break;
            case LogGoesOn: LogResumed(); break;
            case ViewConflict or ClusterMismatch or IllegalTransitionRefused or OwnIncarnationDoubted: LogOdd(happened); break;
            default: LogEvent(happened); break;
        }
    }

    /// <summary>Applies an event to the block list, and passes it to the event stream.</summary>
    internal void Announce(MembershipEvent happened)
    {
        switch (happened)
        {
            case NodeQuarantined quarantined:
                _system.Remote().BlockList.Block(
                    quarantined.SystemId, $"in quarantine: {quarantined.Reason}", TimeSpan.FromMilliseconds(quarantined.ForMs));
                _reviewCallers();
                break;
            case QuarantineEnded ended: _system.Remote().BlockList.Unblock(ended.SystemId); break;
        }

        _system.EventStream.Publish(happened);
    }

    internal void Fail(Exception failure)
    {
        LogFailed(failure);
        _failed.TrySetException(failure);
        _joined.TrySetException(failure);
        _formed.TrySetException(failure);
    }
}

/// <summary>The exception that is thrown when a membership request is rejected or its outcome is unknown.</summary>
public sealed class MembershipException(Failure failure) : Exception(failure.Message)
{
    /// <summary>Gets the error code, outcome and message of the failure.</summary>
    public Failure Failure { get; } = failure;
}
