using ActorCluster.Calls;
using ActorCluster.Calls.Observers;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Features.Applications;
using ActorCluster.Grains.Features.DeadLetters;
using ActorCluster.Grains.Features.Deployments;
using ActorCluster.Grains.Features.Expiry;
using ActorCluster.Grains.Features.Indexes;
using ActorCluster.Grains.Features.Statistics;
using ActorCluster.Grains.Features.Transfer;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Statistics;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Grains;

/// <summary>
/// Assembles the keyspace and the virtual actors of one node. Use it in this order: create it; pass <see cref="Files"/> to the remote,
/// <see cref="Lookup"/> and <see cref="ClusterKinds"/> to the cluster's configuration, and a <see cref="PartitionMapPart"/> to the coordinator; call
/// <see cref="Start"/> once the actor system has its address; then call <see cref="Update"/> with every membership snapshot.
/// </summary>
sealed partial class GrainRuntime
{
    readonly string _nodeName;
    readonly GrainKinds _kinds;
    readonly KeyspaceOptions _keyspace;
    readonly GrainOptions _grains;
    readonly TimeProvider _time;
    readonly IRandomSource _random;
    ActorSystem? _system;
    GrainFeatures? _features;
    PID? _partitionHost;
    CutService? _cuts;
    CrashFile? _crashes;
    EarlierTopics? _earlierTopics;

    /// <param name="self">This node's uid.</param>
    /// <param name="nodeName">The human-readable name of this node.</param>
    /// <param name="kinds">The replicated grain kinds of this node.</param>
    /// <param name="keyspace">The limits and timeouts of the keyspace.</param>
    /// <param name="grains">The limits and timeouts of the virtual actors.</param>
    /// <param name="time">The node's clock.</param>
    /// <param name="random">The source of jitter for retry delays.</param>
    public GrainRuntime(
        NodeUid self, string nodeName, GrainKinds kinds, KeyspaceOptions keyspace, GrainOptions grains, TimeProvider time, IRandomSource random)
    {
        (_nodeName, _kinds, _grains, _time, _random) = (nodeName, kinds, grains, time, random);
        _keyspace = keyspace with { History = new PartitionHistory(time) };
        State = new KeyspaceState(self);
        Lookup = new ReplicatedIdentityLookup(State, grains, time);
    }

    /// <summary>Gets this node's view of the keyspace.</summary>
    public KeyspaceState State { get; }

    /// <summary>Gets the name and the version that this node advertises.</summary>
    internal ApplicationLabel Application { get; init; } = ApplicationLabel.None;

    /// <summary>Gets the real directory in which the node marks its work in progress, or null if it keeps no marks.</summary>
    internal string? CrashDirectory { get; init; }

    /// <summary>Gets the observers of this node's application, which may create them before the node starts.</summary>
    internal ObserverRegistry Observers { get => field ??= new(Log.GetLoggerFactory(), _time); init; }

    /// <summary>Gets the nodes that have each kind. It is available after <see cref="Start"/>.</summary>
    internal KindHosts Hosts => Features.Hosts;

    /// <summary>Gets the client that calls grains by method name. It is available after <see cref="Start"/>.</summary>
    internal NamedCalls NamedCalls => Features.NamedCalls;

    /// <summary>Gets the monitor of the deployed versions. It is available after <see cref="Start"/>.</summary>
    internal DeploymentMonitor Deployment => Features.Deployment;

    /// <summary>Gets the identity lookup for the cluster's configuration.</summary>
    public ReplicatedIdentityLookup Lookup { get; }

    /// <summary>Gets the builders of the grains' indexes. It is available after <see cref="Start"/>.</summary>
    internal IndexBuilders IndexBuilders => Features.IndexBuilders;

    /// <summary>Gets this node's key-value API. It is available after <see cref="Start"/>.</summary>
    public KvRouter Kv { get; private set; } = null!;

    /// <summary>Gets the client that calls replicated grains from this node. It is available after <see cref="Start"/>.</summary>
    public GrainClient Grains { get; private set; } = null!;

    /// <summary>Gets the dead letters of the cluster. It is available after <see cref="Start"/>.</summary>
    public DeadLetterClient DeadLetters { get; private set; } = null!;

    /// <summary>Gets the dead letters and the delayed deliveries of the partitions that this node leads, without I/O.</summary>
    internal DeliverySummary LocalDeliveries => _features?.DeadLetters.LocalSummary() ?? new DeliverySummary();

    /// <summary>Gets the client that inspects and repairs grains. It is available after <see cref="Start"/>.</summary>
    internal GrainRepairClient Repair { get; private set; } = null!;

    /// <summary>Gets or sets the function that adds a repair to the audit log. Set it before <see cref="Start"/>.</summary>
    internal Action<Protocol.Access.AuditEntry> Audit { get; set; } = static _ => { };

    /// <summary>Gets the caller through which this node calls partitions. It is available after <see cref="Start"/>.</summary>
    public PartitionCaller Caller { get; private set; } = null!;

    /// <summary>Gets the client that exports and imports grains. It is available after <see cref="Start"/>.</summary>
    internal GrainTransferClient Transfer => field ??= TransferService.ClientOf(Caller);

    /// <summary>Gets this node's statistics. They are available after <see cref="Start"/>.</summary>
    internal StatisticsReporter Statistics { get; private set; } = null!;

    /// <summary>Gets the keeper of the grains that transactions have locked. It is available after <see cref="Start"/>.</summary>
    internal IGrainLockKeeper? LockKeeper => _features?.LockKeeper;

    /// <summary>Gets the number of activations that run here for other leaders, which on an application node are all.</summary>
    internal int Activations => Features.Hosting.Guests.Count;

    /// <inheritdoc cref="GrainEnvironment.Builds"/>
    internal IBuildRegistry? Builds { get; init; }

    /// <inheritdoc cref="GrainFeatures.Applications"/>
    internal ApplicationService? Applications => Features.Applications;

    /// <summary>Gets the application versions that the members and the attached application nodes run, in order.</summary>
    internal IEnumerable<string> ApplicationVersions => Hosts.Catalog.RunningBuilds
        .Select(build => build.Manifest.Version).Where(name => name.Length > 0).Distinct().Order(StringComparer.Ordinal);

    /// <inheritdoc cref="KindSchemas.Select" path="/summary"/>
    internal List<KindSchema> SchemasAfter(IEnumerable<KindSchema> previous) => KindSchemas.Select(Hosts.Catalog, previous);

    /// <inheritdoc cref="GrainFeatures.Conditions"/>
    internal NodeCondition[] Conditions => Features.Conditions;

    GrainFeatures Features => _features ?? throw new InvalidOperationException("The node has not started.");

    /// <summary>Gets the factory for the parts of a partition's state machine other than grains. It must be the same on every node.</summary>
    public Func<PartitionView, IReadOnlyList<IPartitionPart>> OtherParts { get; init; } = static _ => [];

    /// <summary>Gets the factory for the store of a partition's keys. If the factory returns null, the keys are kept in memory.</summary>
    public Func<PartitionView, IRowStore?> KeyRows { get; init; } = static _ => null;

    /// <summary>Gets the factory for the store of a partition's grains.</summary>
    public Func<PartitionView, IRowStore> GrainRows { get; init; } = static _ => new MemoryRowStore();

    /// <summary>Gets the protobuf files that must be registered with the remote's serializer.</summary>
    public IEnumerable<FileDescriptor> Files => _kinds.Files
        .Concat([KeyspaceReflection.Descriptor, GrainsReflection.Descriptor, GrainTypesReflection.Descriptor, EmptyReflection.Descriptor]).Distinct();

    /// <summary>
    /// Gets the kinds that this node hosts in addition to plain ones. The cluster's configuration needs them because members advertise the kinds that
    /// they host. The identity lookup activates these kinds; their props are never used.
    /// </summary>
    public ClusterKind[] ClusterKinds => [.. _kinds.Names.Append(WellKnownNames.KvKind).Select(kind => new ClusterKind(kind, NeverSpawned(kind)))];

    /// <summary>Starts the <c>grains</c> and <c>partitions</c> actors.</summary>
    /// <param name="system">The node's actor system, with its address set.</param>
    /// <param name="links">The connections to other nodes. Their partition and grain requests are served from now on.</param>
    /// <param name="replicas">Opens and releases the replicas that the partition map assigns to this node.</param>
    /// <param name="report">Notifies the coordinator's leader that a partition has the replicas that the map specifies.</param>
    public void Start(ActorSystem system, NodeLinks links, ReplicaStore replicas, Action<ReplicasSettled> report)
    {
        State.Address = system.Address;
        var keys = new KvService(State, _keyspace, links.Deadlines);
        StartGrains(system, links, keys, attaches: null);
        system.EventStream.Subscribe<PartitionLeadership>(IndexBuilders.Follow);
        ApplicationMetrics.Watch(Deployment, Hosts);
        _partitionHost = PartitionHost.Spawn(
            system, new PartitionHost.Services(State, replicas, report, keys, Kv, PartsOf, _keyspace, _time) { KeyRows = KeyRows });
        keys.Serve(links.Handlers);
        _cuts = new CutService(State, _keyspace, links.Deadlines, _time);
        _cuts.Serve(links.Handlers);
    }

    /// <summary>Starts the grains of an application node, which has no partitions and gets no membership snapshots.</summary>
    internal ApplicationRole StartApplication(ActorSystem system, NodeLinks links, ApplicationSettings settings)
    {
        State.Address = ApplicationAddress.Of(State.Self);
        Lookup.Use(system);
        StartGrains(system, links, keys: null, settings);
        return Features.Role!;
    }

    void StartGrains(ActorSystem system, NodeLinks links, KvService? keys, ApplicationSettings? attaches)
    {
        _system = system;
        foreach (var kind in _kinds.Names) GrainMetrics.Of(kind); // Report 0 until the kind is used.
        Caller = NewCaller(CallSettings());
        Kv = new KvRouter(State, Caller, NewCaller(CallSettings() with { RequestTimeout = KeyOperations.WaitingTimeout }), keys);
        Grains = new GrainClient(Caller, OutgoingFilters.Of(_kinds.OutgoingFilters));
        DeadLetters = DeadLetterService.ClientOf(Caller);
        Repair = new GrainRepairClient(Caller, static failure => new GrainCallException(failure));

        var node = new NodeContext(State, links, _grains, _time, _nodeName);
        var environment = new GrainEnvironment(_keyspace, NewCaller(CallSettings()), NewCaller(CallSettings()), Observers)
        {
            Application = Application,
            Audit = Audit,
            Crashes = _crashes = OpenCrashFile(),
            Builds = Builds,
            Attaches = attaches,
        };
        _features = new GrainFeatures(system, node, _kinds, Grains, Lookup, environment);
        if (attaches is null) _earlierTopics = new EarlierTopics(node, Hosts, environment.Deliveries);
        GrainMetrics.Watch(this, _features.DeadLetters.LocalSummary, _features.Hosting.Topics);
        Statistics = new StatisticsReporter(node, Hosts, _features.Hosting.Statistics, _keyspace.History!);

        PartitionCaller NewCaller(CallOptions options) => new(links, State, options, _time, NextRandomDouble);
    }

    /// <summary>A node must start on a full disk too, so that data can be deleted.</summary>
    CrashFile? OpenCrashFile()
    {
        try
        {
            return CrashDirectory is null ? null : new CrashFile(CrashDirectory);
        }
        catch (IOException e)
        {
            LogNoCrashFile(Log.CreateLogger("ActorCluster.Grains"), e, _nodeName);
            return null;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name} cannot record which grains run, so it will not recognize one that crashes it")]
    static partial void LogNoCrashFile(ILogger logger, Exception error, string name);

    IReadOnlyList<IPartitionPart> PartsOf(PartitionView partition) => [new GrainStatePart(GrainRows(partition)), .. OtherParts(partition)];

    /// <summary>Reads the committed state of a grain in human-readable form. This method is available after <see cref="Start"/>.</summary>
    public ValueTask<GrainStateTold> ReadStateAsync(string kind, string identity, CancellationToken ct) =>
        Features.States.ReadAsync(kind, identity, ct);

    CallOptions CallSettings() => new()
    {
        MaxInFlight = _keyspace.MaxInFlight,
        Reads = _keyspace.Memory.Reads,
        AttemptTimeout = _keyspace.AttemptTimeout,
        RequestTimeout = _keyspace.RequestTimeout,
        MinRetryPause = _keyspace.MinRetryPause,
        MaxRetryPause = _keyspace.MaxRetryPause,
        Owner = State.Self.Value,
        Label = $"node {State.Self}",
    };

    double NextRandomDouble()
    {
        lock (_random) return (_random.NextUInt64() >> 11) * (1.0 / (1UL << 53));
    }

    /// <summary>Applies a membership snapshot, which contains the members and, once it exists, the partition map.</summary>
    public void Update(MembershipSnapshot members)
    {
        Lookup.Update(members);
        _features?.Update(members);
        if (_partitionHost is { } host) _system!.Root.Send(host, members);
    }

    /// <summary>Stops the activations and the KV grains. Call this before consensus stops.</summary>
    public async Task StopAsync()
    {
        if (_system is not { } system) return;
        _cuts?.Dispose();
        GrainMetrics.Forget(this);
        ApplicationMetrics.Forget(Deployment);
        if (_earlierTopics is { } topics) await topics.DisposeAsync();
        await Features.StopAsync();
        _crashes?.Dispose();
        if (_partitionHost is { } host) await system.Root.StopAsync(host);
    }

    static Props NeverSpawned(string kind) => Props.FromProducer(
        IActor () => throw new InvalidOperationException($"kind '{kind}' is activated by the actor 'grains' of its partition's leader"));
}
