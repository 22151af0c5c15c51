using System.Globalization;
using System.Runtime.CompilerServices;
using ActorCluster.Access;
using ActorCluster.Admin;
using ActorCluster.Calls.Observers;
using ActorCluster.Features;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Features.Applications;
using ActorCluster.Grains.Features.Clocks;
using ActorCluster.Grains.Features.Deployments;
using ActorCluster.Grains.Hosting;
using ActorCluster.Hosting;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Figures;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Typed;
using ActorCluster.Web.Dashboard;
using ActorCluster.Web.Grpc;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Cluster;
using Proto.Remote.GrpcNet;

namespace ActorCluster;

/// <summary>
/// A cluster node. It starts its layers in order and stops them in reverse, and can be started and stopped only once. Each layer has a host that owns
/// its components. Without <see cref="ActorClusterOptions.Storage"/> it is an application node, which has only grains and clients: the members about
/// membership, Raft and Proto.Cluster then throw <see cref="InvalidOperationException"/>.
/// </summary>
public sealed partial class ClusterNode : IAsyncDisposable
{
    readonly ActorClusterOptions _options;
    readonly ClusterNodeSetup _setup;

    /// <summary>The setup of the layers that store dates. The others use the machine's clock.</summary>
    readonly ClusterNodeSetup _dated;
    readonly ILogger _logger;
    readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Lazy<NodeTls?> _tls;
    readonly Lazy<AccessHost> _access;
    readonly Stages _stages;
    readonly MembershipHost _member;
    readonly EngineHost _engine;
    readonly Lazy<ProtoClusterHost> _proto;
    readonly TaskCompletionSource _shutDown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly FeatureContext _features;

    /// <summary>The layers of an application node, which has none of the other hosts.</summary>
    readonly ApplicationHost? _application;
    KeyspaceHost _keyspace = null!;
    NodeRowStores? _rows;
    AdminHost _admin = null!;
    NodeDeparture? _departure;
    BackupHost? _backups;
    readonly CancellationTokenSource _cancelStart = new();
    Task _start = Task.CompletedTask;
    volatile bool _started;
    int _stopping;

    /// <summary>Creates a node. Call <see cref="StartAsync"/> to start it.</summary>
    /// <param name="options">The node's settings; see <see cref="ActorClusterOptionsValidator"/>.</param>
    /// <param name="setup">The application's grain kinds, time provider and logging.</param>
    /// <exception cref="ActorClusterOptionsException">Settings are missing or invalid. The exception lists all of them.</exception>
    public ClusterNode(ActorClusterOptions options, ClusterNodeSetup setup)
    {
        ActorClusterOptionsValidator.ThrowIfWrong(options, setup.Time);
        _options = options;
        var application = new ApplicationLabel(options.Application, options.ApplicationVersion) { ClaimsKinds = options.ClaimsKinds };
        _setup = setup = setup with { Time = CoalescedTimers.For(setup.Time), Application = application };
        _dated = setup.TrustsClock ? setup : setup with { Time = new ClusterTime(setup.Time) };
        _logger = setup.Loggers.CreateLogger<ClusterNode>();
        _tls = new(() => NodeTls.Open(options, setup.Time, setup.Loggers));
        _access = new(() => new AccessHost(options, _tls.Value, _dated.Time, setup.Loggers));
        Observers = new ObserverRegistry(setup.Loggers, setup.Time);
        _stages = new Stages(Name, setup.Time, _logger);
        _engine = new EngineHost(options, setup, _access);
        _proto = new(() => new ProtoClusterHost(System, options, setup, AwaitStartAsync, ShutDownAsync));
        _features = new FeatureContext(this, options, _dated, _cancelStart.Token);
        Memory = setup.Memory ?? MemoryBudget.OfProcess(divisor: options.IsInMemory ? 2 : 1);
        // The in-memory file system fills up before the process runs out of memory. That acts as a full disk, which fails writes but not the process.
        var files = options.IsInMemory ? new InMemoryFileSystem(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2) : setup.Files;
        _member = new MembershipHost(Name, files, options.DataDirectory, setup.Time, setup.Loggers);
        if (!options.Storage) _application = new ApplicationHost(options, _dated, Observers, Memory);
    }

    /// <summary>Gets the name of this node.</summary>
    public string Name => _options.Name;

    /// <summary>Gets the uid of this node's data directory, or of an application node's process. Available after <see cref="StartAsync"/>.</summary>
    public NodeUid Uid => _application?.Runtime.State.Self ?? _member.Identity?.Uid ?? NodeUid.None;

    /// <summary>
    /// Gets the Proto.Cluster instance, for <c>Cluster.RequestAsync&lt;T&gt;(identity, kind, message, ct)</c>. It is available before
    /// <see cref="StartAsync"/>, and its requests wait until the node has joined.
    /// </summary>
    public Cluster Cluster => OfMember(_proto).Value.Cluster;

    /// <summary>Gets a task that completes when the application has stopped the node by shutting its <see cref="Cluster"/> down.</summary>
    internal Task ShutDownByApplication => _shutDown.Task;

    /// <summary>Gets the Proto.Actor actor system. It is available before <see cref="StartAsync"/>, but cannot reach other nodes then.</summary>
    public ActorSystem System => _application?.System ?? _engine.System;

    /// <summary>Gets the key-value API. Available after <see cref="StartAsync"/>.</summary>
    public KvRouter Kv => field ??= WaitingForJoin(StartedRuntime().Kv);

    /// <summary>Gets the client that calls replicated grains with retries and sessions. Available after <see cref="StartAsync"/>.</summary>
    public GrainClient Grains => StartedRuntime().Grains;

    /// <summary>Gets the observers of the application. They are available before the node starts.</summary>
    internal ObserverRegistry Observers { get; }

    /// <summary>Gets the client that inspects and repairs single grains. It is available after <see cref="StartAsync"/>.</summary>
    public GrainRepairClient Repair => StartedRuntime().Repair;

    /// <summary>Gets the client that exports and imports grains. It is available after <see cref="StartAsync"/>.</summary>
    public GrainTransferClient Transfer => StartedRuntime().Transfer;

    /// <summary>Gets the messages and reminders whose handlers kept failing. It is available after <see cref="StartAsync"/>.</summary>
    public DeadLetterClient DeadLetters => StartedRuntime().DeadLetters;

    /// <summary>Gets the dead letters and the delayed deliveries of the partitions that this node leads, without I/O.</summary>
    internal Protocol.Grains.DeliverySummary LocalDeliveries => Runtime.LocalDeliveries;

    /// <summary>Gets the client that calls grains by method name with JSON. Available after <see cref="StartAsync"/>.</summary>
    internal NamedCalls JsonGrains => Runtime.NamedCalls;

    /// <summary>Gets the monitor that reports which node runs what. Available after <see cref="StartAsync"/>.</summary>
    internal DeploymentMonitor Deployment => Runtime.Deployment;

    /// <summary>The kinds of replicated grains that this node hosts.</summary>
    internal GrainKinds Kinds => _setup.Kinds;

    /// <summary>Gets the client for tables whose items are .NET objects. Available after <see cref="StartAsync"/>.</summary>
    public TableClient TableClient => field ??= new TableClient(Tables, _dated.Time);

    /// <summary>Gets the public gRPC API, which the cluster port serves and an application can map.</summary>
    internal GrpcApi GrpcApi => field ??= CreateGrpcApi();

    /// <summary>Gets the low-level table API that the node's protocol endpoints use. Available after <see cref="StartAsync"/>.</summary>
    internal TableCaller Tables => field ??= StartedRuntime() is var runtime && _application is null ? _keyspace.Tables : new(runtime.Caller);

    /// <summary>
    /// Gets the address of the Amazon DynamoDB-compatible endpoint, or null if it is disabled. Available after <see cref="StartAsync"/>.
    /// </summary>
    public Uri? DynamoDb => _features.Endpoints.GetValueOrDefault(nameof(_options.DynamoDb));

    /// <summary>Gets the cluster membership service. Available after <see cref="StartAsync"/>.</summary>
    public MembershipService Membership => OfMember(_member).Membership;

    /// <summary>Gets this node's replicas, including those that are no longer assigned to it. Available after <see cref="StartAsync"/>.</summary>
    internal IReadOnlyList<IReplicaGroup> Groups => OfMember(_member).Raft!.Groups;

    /// <summary>Gets this node's view of the keyspace. Available after <see cref="StartAsync"/>.</summary>
    internal KeyspaceState Keyspace => Runtime.State;

    /// <summary>Gets the service that proposes changes to the partition map. Available after <see cref="StartAsync"/>.</summary>
    internal MapChanges MapChanges => _keyspace.Map;

    /// <summary>Gets the host of this node's Raft groups. Available after <see cref="StartAsync"/>.</summary>
    internal RaftHost Raft => _member.Raft!;

    /// <summary>Gets the memory budget for requests, logs and state.</summary>
    internal MemoryBudget Memory { get; }

    /// <summary>Gets human-readable warnings about this node that need an operator's attention (docs/guides/monitoring.md, warnings).</summary>
    public IReadOnlyList<string> Warnings => (_application?.Warnings ?? _member.Warnings)?.Active ?? [];

    /// <summary>The warnings about dead letters and delayed deliveries that other members have reported.</summary>
    internal IReadOnlyList<NodeWarning> ClusterWarnings => _admin?.ClusterWarnings ?? [];

    /// <summary>
    /// Gets the TLS options for this node's HTTP API, or null if it does not use TLS. They are available before <see cref="StartAsync"/>, so that the
    /// API can report that the node is alive.
    /// </summary>
    public TlsOptions? HttpTls => _tls.Value?.ForHttp(_options.HttpTls);

    /// <summary>
    /// Gets a human-readable reason why this node does not serve requests yet. It is empty once <see cref="StartAsync"/> has completed, and the
    /// members that depend on it can then be used.
    /// </summary>
    public string Starting
    {
        get
        {
            if (_started) return "";
            const long MiB = 1024 * 1024;
            return _member.Reading is { Total: > 0 } log
                ? string.Create(CultureInfo.InvariantCulture, $"{Name} is starting: it has read {log.Read / MiB} of {log.Total / MiB} MiB of its log")
                : $"{Name} is starting";
        }
    }

    /// <summary>Gets this node's access control.</summary>
    internal AccessHost Access => _access.Value;

    /// <summary>
    /// Gets a task that completes when this node is Up in a cluster and accepts requests. Available after <see cref="StartAsync"/>, and at
    /// any time if a host runs the node.
    /// </summary>
    public Task Joined { get => field ?? (Lifetime is null ? null! : JoinedAfterStartAsync()); private set; }

    /// <summary>Gets a task that completes when a started node has logged that it joined, or why it did not. The task never fails.</summary>
    internal Task JoinReported { get; private set; } = Task.CompletedTask;

    /// <summary>
    /// Gets a task that faults when the node must stop, for example after a failed disk write or sync, a violated invariant, or the detection of a
    /// copied data directory. The node acknowledges nothing after that.
    /// </summary>
    public Task Failed => _failed.Task;

    /// <summary>Gets a value that indicates whether this node is preparing to stop. It serves requests until it stops.</summary>
    public bool IsStopping => _departure is { IsPreparing: true } || _application is { IsPreparing: true };

    /// <summary>
    /// Gets a task that completes, with the reason, when this node has permanently left the cluster, regardless of what initiated the leave. The node
    /// should then be stopped; it rejoins when it is started again. It never completes on an application node. Available after
    /// <see cref="StartAsync"/>.
    /// </summary>
    public Task<string> Left => field ??= _application is null ? Membership.Left : new TaskCompletionSource<string>().Task;

    /// <summary>Gets the health of an application node that has started, or null for a member.</summary>
    internal Web.Admin.HealthReport? ApplicationHealth => _application?.Health();

    internal bool IsApplication => _application is not null;

    /// <inheritdoc cref="StorageNodes.CheckReaderAsync"/>
    internal Task<Protocol.Failure?> CheckReaderAsync(string token) => _started
        ? _application!.Storage.CheckReaderAsync(token)
        : Task.FromResult<Protocol.Failure?>(Failures.NotExecuted(ErrorCode.NotAMember, Starting));

    /// <summary>Gets the grains of this node. Available after <see cref="StartAsync"/>.</summary>
    internal GrainRuntime Runtime => _application?.Runtime ?? _keyspace.Runtime;

    /// <summary>Returns this node's view of the cluster's members.</summary>
    public Members Members() => OfMember(_admin).Members();

    /// <summary>Returns the status of the Raft groups that have a replica on this node.</summary>
    public Protocol.Admin.Groups GroupReport() => OfMember(_admin).Groups();

    /// <summary>Returns this node's view of the partitions, with their replicas and leaders.</summary>
    public Partitions Partitions() => OfMember(_admin).Partitions();

    /// <summary>Gets the statistics of each member, for the dashboard. Available after <see cref="StartAsync"/>.</summary>
    internal IMemberFigures? Figures => _admin?.Figures;

    /// <summary>Reads the committed state of a grain for display. Available after <see cref="StartAsync"/>.</summary>
    internal ValueTask<GrainStateTold> ReadGrainAsync(string kind, string identity, CancellationToken ct) =>
        Runtime.ReadStateAsync(kind, identity, ct);

    /// <summary>
    /// Starts decommissioning a member, or cancels its drain. The drain continues in the background: the member table and that node's
    /// <see cref="Left"/> show when it is complete.
    /// </summary>
    /// <param name="node">The name or address of the member, which can be this node or another, or the name of an application node.</param>
    /// <param name="stay">True to cancel the drain, which is possible until the member is Removed.</param>
    /// <param name="ct">Cancels the request.</param>
    /// <exception cref="MembershipException">The member does not exist, or the coordinator rejected the request.</exception>
    public Task<Drained> DecideLeaveAsync(string node, bool stay, CancellationToken ct) => OfMember(_admin).DecideLeaveAsync(node, stay, ct);

    T OfMember<T>(T part, [CallerMemberName] string member = "") => _application is null ? part : throw MemberFeatures.Missing(member);

    Stage[] StagesOf(ApplicationHost application) =>
    [
        new("connections", () => application.OpenLinks(LinkSettings()), application.CloseLinksAsync),
        new("grains", () => StartGrains(application), application.StopGrainsAsync),
    ];

    /// <summary>Returns the startup stages of a member. Shutdown runs them in reverse.</summary>
    Stage[] StartupStages() =>
    [
        new("data directory", _member.OpenDirectory, _member.CloseDirectory),
        new("access", () => Access.Recall(_member.Identity.StoredView()), static () => { }),
        new("log", OpenLog, _member.CloseLog) { KeepsGround = true }, // a hung log may still write, so the directory stays locked
        new("cluster port", OpenPort, _member.ClosePortAsync),
        new("actor system", () => _engine.StartAsync(_member.Port), _engine.StopAsync),
        new("membership", MakeCluster, StopClusterAsync),
        new("tokens", () => Access.Start(System, _member, () => Tables), () => Access.DisposeAsync().AsTask()),
        new("consensus", StartConsensus, _member.StopConsensusAsync),
        new("keys and virtual actors", () => _keyspace.Start(System), () => _keyspace.StopAsync()),
        new("continuous backup", StartBackups, () => _backups?.StopAsync() ?? Task.CompletedTask),
        new("admin actor", StartAdmin, () => _admin?.StopAsync() ?? Task.CompletedTask),
        .. OptionalPackage.InstalledFeatures.SelectMany(feature => feature.Stages(_features)),
    ];

    /// <summary>
    /// Starts the node. It does not wait for the node to be Up, which depends on other nodes; await <see cref="Joined"/> for that. If the data
    /// directory, the log or the address is unavailable, it releases everything that it started and throws.
    /// </summary>
    /// <exception cref="StorageException">The data directory is in use, unreadable or damaged.</exception>
    /// <exception cref="OperationCanceledException">
    /// <see cref="StopAsync"/> was called during startup. A stop does not wait until a large log has been read.
    /// </exception>
    public Task StartAsync() => _start = StartStagesAsync();

    /// <summary>Cancels a startup in progress, which then rolls itself back.</summary>
    internal void CancelStart() => _cancelStart.Cancel();

    async Task StartStagesAsync()
    {
        if (_options.Storage && _options.IsInMemory) LogInMemory(Name);
        if (!TimeZoneInfo.TryFindSystemTimeZoneById("America/New_York", out _)) LogNoTimeZones(Name);
        Watch(_member.Failed);
        try
        {
            await _stages.StartAsync(_application is null ? StartupStages() : StagesOf(_application), _cancelStart.Token).ConfigureAwait(false);
        }
        catch
        {
            await StopStagesAsync().ConfigureAwait(false);
            throw;
        }

        _started = true;
        System.Shutdown.Register(() => Fail(new InvalidOperationException(
            $"The application has shut down the node's actor system ({System.StoppedReason}). Stop the host or the node instead.")));
        if (_application is null) LogStarted(Name, Uid, Membership.Incarnation, System.Address);
        else LogStartedAsApplication(Name, string.Join(", ", _options.Seeds));
        JoinReported = JoinAsync();
    }

    /// <summary>
    /// Prepares the node to stop while it continues to serve requests. It leaves the cluster if <see cref="ActorClusterOptions.OnStop"/> requires it,
    /// transfers its leaderships, and gives load balancers time to react. An application node moves its grains to others. Running handlers and
    /// workflow steps get <see cref="ActorClusterOptions.ShutdownTimeout"/> to finish. Call <see cref="StopAsync"/> next.
    /// </summary>
    /// <param name="ct">Ends the preparation early, without loss of data.</param>
    public Task PrepareStopAsync(CancellationToken ct = default) =>
        _application?.PrepareStopAsync(ct) ?? _departure?.PrepareAsync(ct) ?? Task.CompletedTask;

    /// <summary>
    /// Stops the node. It transfers its leaderships unless <see cref="PrepareStopAsync"/> has done so, stops what it hosts, notifies the other nodes,
    /// and closes the log last. It always completes, and takes at most <see cref="ActorClusterOptions.ShutdownTimeout"/>. Both calls together take at
    /// most <see cref="ActorClusterOptions.LongestStop"/>.
    /// </summary>
    public async Task StopAsync()
    {
        await _cancelStart.CancelAsync().ConfigureAwait(false);
        // A canceled startup rolls itself back. A hung startup cannot be rolled back, so the process has to exit.
        await _start.WaitAsync(_options.ShutdownTimeout, _setup.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_start.IsCompleted) return;
        await StopStagesAsync().ConfigureAwait(false);
    }

    async Task StopStagesAsync()
    {
        if (Interlocked.Exchange(ref _stopping, 1) != 0) return;
        var (began, longest) = (_setup.Time.GetTimestamp(), _departure?.Left ?? _options.ShutdownTimeout);
        // One-way calls that are in flight may need this node's partitions.
        if (_started && !Failed.IsCompleted)
            await Grains.DrainAsync().WaitAsync(longest / 4, _setup.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_departure is not null) await _departure.FinishAsync().ConfigureAwait(false);
        if (_application is not null && !Failed.IsCompleted)
            await _application.DetachAsync(longest / 2).WaitAsync(longest * 0.6, _setup.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _stages.StopAsync(longest - _setup.Time.GetElapsedTime(began)).ConfigureAwait(false);
        if (_tls.IsValueCreated) _tls.Value?.Dispose();
        LogStopped(Name);
    }

    /// <summary>Stops the node, as <see cref="StopAsync"/> does.</summary>
    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);

    void OpenLog() =>
        _member.OpenLog(
            _options.Log, new LogWriterOptions(MaxBatchBytes: Memory.LogBatch) { SyncInterval = _options.SyncInterval }, _cancelStart.Token);

    LinkOptions LinkSettings() => _setup.ConfigureLinks(new()
    {
        Tls = Access.PortTls?.ForCalls(_setup.Time),
        PeerName = Access.PortTls?.PeerName,
        AllowsPlain = Access.PortTls?.AllowsPlain,
        Questions = Memory.Questions,
        Responses = Memory.Responses,
        MaxWaitingBytes = Memory.WaitingOnLink,
    });

    void StartGrains(ApplicationHost application)
    {
        application.StartGrains(Fail);
        Watch(application.Storage.Failed);
        WatchConditions(application.Warnings!);
        JsonGrains.IsStopping = () => Volatile.Read(ref _stopping) != 0;
        Joined = application.Storage.Joined;
    }

    void OpenPort()
    {
        _member.OpenPort(LinkSettings(), Access.Refusal);
        Access.Stand(_member.Links);
        _member.Port.Origins = Access.EnforcedOrigins;
        _member.Port.Map(GrpcApi.MapLater, GrpcApi.AddTo);
    }

    GrpcApi CreateGrpcApi()
    {
        var operations = new NodeOperations(this);
        var settings = new GrpcApiSettings(Name, _options.RequestTimeout, Memory, Access.Guard) { Origins = Access.Origins };
        return new GrpcApi(settings, operations, operations, _setup.Time, _setup.Loggers);
    }

    void MakeCluster()
    {
        var forming = _options.Membership.Forming;
        var settings = _options.Membership with
        {
            HttpAddress = _options.AdvertisedHttp,
            Version = typeof(ClusterNode).Assembly.GetName().Version?.ToString(3) ?? "",
            MeasureLoad = new LoadMeter(System, () => Groups, _setup.Time).Measure,
            LogStalledFor = () => _member.LogStalledFor,
            IsDiskless = _options.IsInMemory,
            Access = Access.Mode,
            HasBackup = !string.IsNullOrEmpty(_options.BackupTo),
            Forming = forming with { FormsAtOnce = forming.FormsAtOnce || _setup.FormsAtOnce || _setup.IsDevelopment },
        };
        _member.MakeMembership(System, settings, [KeyspaceHost.CoordinatorPart(), Access.Part, new ArchivePart(), new ApplicationBuildsPart()]);
        _rows = new NodeRowStores(_options, _setup, Memory, _member, Fail);
        var keyspace = _options.Keyspace with { Memory = Memory };
        if (!string.IsNullOrEmpty(_options.BackupTo)) keyspace = keyspace with { TracksChanges = true, BackupRetention = _options.BackupRetention };
        var directory = _options.IsInMemory || !_setup.Files.IsOfSystem ? null : _options.DataDirectory;
        var builds = new BuildRegistry(_member, _setup.Time);
        _keyspace = new KeyspaceHost(Name, Observers, _dated, keyspace, _options.Grains, _rows, _member, builds, directory, Fail);
        _proto.Value.Attach(_member.Provider, Runtime);
        Runtime.Audit = Access.Audit;
    }

    async Task StopClusterAsync()
    {
        if (_proto.IsValueCreated) await _proto.Value.StopAsync().ConfigureAwait(false);
        _rows?.Dispose();
    }

    async Task ShutDownAsync()
    {
        await PrepareStopAsync().ConfigureAwait(false);
        await StopAsync().ConfigureAwait(false);
        _shutDown.TrySetResult();
    }

    void StartConsensus()
    {
        var groups = Math.Max(_options.Partitions, _member.Recovered.Count);
        _member.StartConsensus(System, _options.Raft with
        {
            KeepTailBytes = Math.Min(_options.Raft.KeepTailBytes, Memory.TailOf(groups)),
            KeepForAbsentBytes = _options.Raft.KeepForAbsentBytes, // Setting the tail would change the default.
            MaxInflightBytes = Math.Min(_options.Raft.MaxInflightBytes, Memory.InflightOf(groups)),
        });
        _departure = new NodeDeparture(_options, _member, _keyspace.State, Failed, _setup.Time, _logger);
        Membership.Changed += _departure.Follow;
        _member.Warnings!.Watch(_rows!.LibraryMissing);
        if (Access.Issuer is { } issuer) _member.Warnings.Watch(new NodeCondition("issuer_unreachable", _ => issuer.CheckKeys()));
        _member.Warnings.Watch(_engine.Condition);
        WatchConditions(_member.Warnings);
    }

    void WatchConditions(NodeWarnings warnings)
    {
        warnings.Watch(new OpenFilesWatch(NodeReports.OpenFiles, _setup.Time).Condition);
        if (_tls.Value is { } tls) warnings.Watch(tls.Conditions);
        warnings.Watch(AccessWarnings.Of(_options, Access.Guard));
        if (_setup.IgnoredProtection is { } ignored) warnings.Watch(new NodeCondition("protection_ignored", _ => ignored));
        foreach (var own in _setup.Warnings()) warnings.Watch(new NodeCondition(own.Name, _ => own.Problem));
        warnings.Look(); // What is wrong from the start is logged before the node serves.
    }

    void StartBackups()
    {
        if (string.IsNullOrEmpty(_options.BackupTo)) return;
        _backups = new BackupHost(_options, _member, _keyspace.State, NewCaller(), _keyspace.ApplicationVersions, _keyspace.SchemasAfter, _logger);
    }

    /// <inheritdoc cref="KeyspaceHost.NewCaller"/>
    internal Calls.PartitionCaller NewCaller() => _keyspace.NewCaller();

    void StartAdmin()
    {
        _admin = new AdminHost(Name, _member, _keyspace.State, MapChanges, _keyspace.Loads, () => IsStopping, Access.Audit)
        {
            Deployment = Deployment.ReportAsync,
            Applications = Runtime.Applications!,
            Backups = _backups?.Monitor,
            SplitBytes = _options.Keyspace.Splits.Bytes,
            Space = _keyspace.ReportSpaceAsync,
            ResetTime = ct => TimeReset.RunAsync(_keyspace.State, _keyspace.Clock, ct),
            Tls = () => (_tls.Value?.ValidUntil, HttpTls is not null),
        };
        _admin.Start(System, Access.Actors, Runtime.Statistics.ReportAsync, _setup.Time);
        JsonGrains.IsStopping = () => IsStopping || Volatile.Read(ref _stopping) != 0;
        Joined = UpAsync();
    }

    async Task JoinAsync()
    {
        try
        {
            await (_application is null ? _proto.Value.StartAsync(Joined) : Joined).ConfigureAwait(false);
            LogJoined(Name, Keyspace.Members.ClusterId);
        }
        catch (OperationCanceledException) when (Volatile.Read(ref _stopping) != 0)
        {
            LogNeverJoined(Name);
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    async Task UpAsync()
    {
        await Membership.Joined.ConfigureAwait(false);
        await _keyspace.State.MapKnown.ConfigureAwait(false);
    }

    void Watch(Task task) => _ = task.ContinueWith(
        failed => Fail(failed.Exception!.GetBaseException()), CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    void Fail(Exception error)
    {
        if (Volatile.Read(ref _stopping) == 0 && _failed.TrySetException(error)) LogFailed(error, Name);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} started: uid {Uid}, incarnation {Incarnation}, at {Address}")]
    partial void LogStarted(string name, NodeUid uid, ulong incarnation, string address);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} started as an application node, and looks for storage nodes at {Seeds}")]
    partial void LogStartedAsApplication(string name, string seeds);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Name} keeps its data in memory: NOTHING SURVIVES THIS PROCESS. After a restart it is a new node with a new uid, "
            + "and data is lost when a majority of such nodes stop")]
    partial void LogInMemory(string name);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name} has no IANA time zones. Calendar reminders with a time zone cannot be set here, and "
        + "wait while this node leads their partition. Install tzdata, or ICU on Windows")]
    partial void LogNoTimeZones(string name);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} is Up in cluster {ClusterId}")]
    partial void LogJoined(string name, string clusterId);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} is stopping before it was Up in a cluster")]
    partial void LogNeverJoined(string name);

    [LoggerMessage(Level = LogLevel.Critical, Message = "{Name} must stop and no longer acknowledges requests")]
    partial void LogFailed(Exception error, string name);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} stopped")]
    partial void LogStopped(string name);
}
