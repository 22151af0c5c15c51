using System.Buffers.Binary;
using System.Security.Cryptography;
using ActorCluster.Links;
using ActorCluster.Membership.Actors;
using ActorCluster.Membership.Storage;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Snapshots.Http;
using ActorCluster.Raft.Storage;
using Microsoft.Extensions.Logging;
using Proto;

namespace ActorCluster.Membership;

/// <summary>
/// Owns the components that make a process a member: the data directory with the identity and log, the port on which members call each other,
/// membership, and consensus. Its methods start and stop <see cref="Stage"/>s, in the order in which they are declared. Between opening the port and
/// creating membership, the owner starts the actor system with <see cref="Port"/> on its remote.
/// </summary>
/// <param name="name">The node's human-readable name.</param>
/// <param name="files">The file system.</param>
/// <param name="directory">The data directory, exclusive to this node.</param>
/// <param name="time">The source of all timers and clocks.</param>
/// <param name="loggers">The logger factory for the components.</param>
sealed partial class MembershipHost(string name, IFileSystem files, string directory, TimeProvider time, ILoggerFactory loggers)
{
    readonly ILogger _logger = loggers.CreateLogger<MembershipHost>();
    readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly NodeDirectory _nodes = new();
    readonly DiskReserve _reserve = new(files, directory, time);
    ReadingLog? _reading;
    TimedLog? _log;
    LogWriter? _writer;
    NodeStorage _storage = null!;
    HttpSnapshotTransport? _snapshots;
    long _logLimit;

    /// <summary>
    /// Gets a task that faults when the node must stop: its disk failed, an invariant was violated, or its data directory was copied.
    /// </summary>
    public Task Failed => _failed.Task;

    /// <summary>Gets the progress of reading the log, in bytes, or null if reading has not started.</summary>
    public (long Read, long Total)? Reading => _reading?.Progress;

    /// <summary>Gets the node's identity store. Available after <see cref="OpenDirectory"/>.</summary>
    public NodeIdentityStore Identity { get; private set; } = null!;

    /// <summary>Gets the groups that were recovered from the log at startup. Available after <see cref="OpenLog"/>.</summary>
    public IReadOnlyList<RecoveredGroup> Recovered => _storage.Groups;

    /// <summary>Gets the snapshot store. Available after <see cref="OpenLog"/>.</summary>
    public SnapshotStore Snapshots => _storage.Snapshots;

    /// <summary>
    /// Gets how long writes have been waiting for the log (<see cref="ILogWriter.StalledFor"/>). Available after <see cref="OpenLog"/>.
    /// </summary>
    public TimeSpan LogStalledFor => _writer!.StalledFor;

    /// <summary>Gets how long a sync of the log takes (<see cref="TimedLog.SyncTime"/>). Available after <see cref="OpenLog"/>.</summary>
    public TimeSpan SyncTime => _log!.SyncTime;

    /// <summary>Gets the size of the log's files. Available after <see cref="OpenLog"/>.</summary>
    internal long LogBytes => _log!.SizeBytes;

    /// <summary>Gets the cluster port, for use in the remote's configuration. Available after <see cref="OpenPort"/>.</summary>
    public ClusterPort Port { get; private set; } = null!;

    /// <summary>Gets the links to other nodes. Available after <see cref="OpenPort"/>.</summary>
    public NodeLinks Links { get; private set; } = null!;

    /// <summary>Gets the membership service. Available after <see cref="MakeMembership"/>.</summary>
    public MembershipService Membership { get; private set; } = null!;

    /// <summary>Gets the provider through which Proto.Cluster starts and stops membership. Available after <see cref="MakeMembership"/>.</summary>
    public ActorClusterProvider Provider { get; private set; } = null!;

    /// <summary>Gets the host of this node's Raft groups, or null before <see cref="StartConsensus"/>.</summary>
    public RaftHost? Raft { get; private set; }

    /// <summary>
    /// Gets the node's health warnings, to which other layers add their own conditions. Available after <see cref="StartConsensus"/>.
    /// </summary>
    public NodeWarnings? Warnings { get; private set; }

    /// <summary>Opens and locks the data directory.</summary>
    /// <exception cref="StorageException">The directory is in use or corrupt.</exception>
    public void OpenDirectory()
    {
        Identity = NodeIdentityStore.Open(new EssentialFiles(files, _reserve, static _ => true), directory, Chance());
        if (files.IsOfSystem && DataDirectoryRights.Restrict(directory) is { } path) LogOpenToOthers(name, path);
    }

    public void CloseDirectory()
    {
        _reserve.Dispose();
        Identity?.Dispose();
    }

    /// <summary>Opens and reads the log, which can take minutes if the log is large.</summary>
    /// <exception cref="StorageException">The log is missing or too corrupt to use.</exception>
    /// <exception cref="OperationCanceledException">The operation was canceled.</exception>
    public void OpenLog(NodeLogOptions options, LogWriterOptions writing, CancellationToken giveUp = default)
    {
        // A node joins a cluster only after creating its log. If a member's log is missing, it was lost, along with its replicas' promises.
        _reading = new ReadingLog(new EssentialFiles(files, _reserve, NodeStorage.IsEssential), directory, giveUp);
        _storage = NodeStorage.Open(_reading, directory, options, ranBefore: Identity.ClusterId.Length > 0, verify: false);
        foreach (var damage in _storage.Damages) LogDamaged(name, damage);
        _storage.Snapshots.Reserve = _reserve;
        _reserve.Start(error => _failed.TrySetException(error));
        _logLimit = options.LimitBytes;
        _log = new TimedLog(_storage.Log, time);
        _writer = new LogWriter(_log, writing, time);
    }

    /// <summary>Makes queued writes durable and closes the log.</summary>
    public void CloseLog()
    {
        if (_writer is null) _storage?.Dispose();
        else _writer.Dispose(); // This also closes the log.
    }

    /// <summary>Creates the links and the cluster port.</summary>
    /// <param name="options">Options for connections to other nodes.</param>
    /// <param name="refusal">Returns the reason for rejecting a caller. If null, every caller that can reach the port is accepted.</param>
    public void OpenPort(LinkOptions options, Func<LinkPeer, string?>? refusal)
    {
        Links = new NodeLinks(options, time);
        if (refusal is not null) Links.Refusal = refusal;
        Links.Changed += LogLink;
        Port = new ClusterPort(Links, options, time, loggers);
        _snapshots = new HttpSnapshotTransport(Port);
    }

    public async Task ClosePortAsync()
    {
        if (_snapshots is not null) await _snapshots.DisposeAsync().ConfigureAwait(false);
        if (Port is not null) await Port.DisposeAsync().ConfigureAwait(false);
        if (Links is not null) await Links.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Creates the membership service. It starts when Proto.Cluster starts the <see cref="Provider"/> and stops with the provider.</summary>
    /// <param name="system">The actor system, with its remote already started.</param>
    /// <param name="options">The node's membership options.</param>
    /// <param name="parts">The parts of the coordinator's state machine that other layers contribute.</param>
    public void MakeMembership(ActorSystem system, MembershipOptions options, IEnumerable<ICoordinatorPart> parts)
    {
        Links.IntroduceAs(system.Address, system.Id);
        options = options with { IsDiskFull = () => _writer!.IsShortOfSpace || _reserve.IsShort };
        Membership = new MembershipService(
            system, Links, Identity, options, StartCoordinator, parts, time, Chance(), loggers, _nodes, () => Raft!.ForgetAsync(GroupId.Coordinator));
        Watch(Membership.Failed);
        Membership.Changed += members =>
        {
            // Behind the upgrade gate, the directory can still return to release 0.7.0 or earlier, which would leave the file outdated.
            if (members.Capability >= Capabilities.Oldest) _storage.Log.KeepEndFile();
        };
        Provider = new ActorClusterProvider(Membership, time, loggers);
    }

    /// <summary>Starts the Raft host, after which groups can be started. Snapshots in transit are assembled in the data directory.</summary>
    public void StartConsensus(ActorSystem system, RaftOptions options)
    {
        var snapshots = options.Snapshots with { ScratchFiles = files, ScratchDirectory = Path.Combine(directory, "scratch") };
        Raft = new RaftHost(
            system, Links, Identity.Uid, Identity.Incarnation, _writer!, _storage.Snapshots, _snapshots!, _nodes,
            options with { Snapshots = snapshots }, time, Chance(), loggers)
        {
            Reserve = _reserve,
        };
        Watch(Raft.Failed);
        Membership.Changed += members => Raft.SetImpaired(members.Find(members.Self) is { IsImpaired: true });
        Warnings = new NodeWarnings(name, time, _logger);
        Warnings.Watch(FitnessConditions.Of(Membership, Links));
        Warnings.Watch(
            DiskConditions.Slow(() => _log!.SyncTime),
            DiskConditions.LongLog(() => _log!.SizeBytes, _logLimit));
        Warnings.Watch(ReplicaConditions.Of(Raft));
        Warnings.Watch(MembershipConditions.Of(Membership));
    }

    /// <summary>Transfers leadership of the groups that this node leads, then stops its groups.</summary>
    public async Task StopConsensusAsync()
    {
        Warnings?.Dispose();
        if (Raft is not null) await Raft.StopAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Creates a random number generator for one component, seeded by the operating system. This is where randomness enters a node.
    /// </summary>
    public static Xoshiro256 Chance() => new(BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(ulong))));

    void Watch(Task task) => _ = task.ContinueWith(
        failed => _failed.TrySetException(failed.Exception!.GetBaseException()),
        CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    /// <summary>Starts the coordinator replica. Membership is created before consensus but does not call this method until it is started.</summary>
    IReplicaGroup? StartCoordinator(IStateMachine machine, IReadOnlyList<NodeUid> voters, bool mustExist) =>
        CoordinatorGroup.On(Raft!, Recovered)(machine, voters, mustExist);

    /// <summary>Logs a link's state change. This is the only place that reports why a node cannot reach a peer or has lost one.</summary>
    void LogLink(LinkChange change)
    {
        if (change.IsUp) LogLinkIsUp(change.Address);
        else LogLinkIsDown(change.Address, change.Reason);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Connected to {Address}")]
    partial void LogLinkIsUp(string address);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Address}: {Why}")]
    partial void LogLinkIsDown(string address, string why);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Name}: its disk lost durable data: {Damage}")]
    partial void LogDamaged(string name, LogDamage damage);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Name} cannot remove the rights of other users from {Path}. Make its account the owner, or change the options of the mount")]
    partial void LogOpenToOthers(string name, string path);
}
