using ActorCluster.Calls;
using ActorCluster.Calls.Observers;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Features.Deliveries;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Space;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;
using ActorCluster.Protocol.Space;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using ActorCluster.Space;
using ActorCluster.Tables.Calls;
using ActorCluster.TableStore;
using Microsoft.Extensions.Logging;
using Proto;
using Content = ActorCluster.Protocol.Links.LinkMessage.ContentOneofCase;

namespace ActorCluster;

/// <summary>
/// Owns a node's keys and virtual actors: its partition replicas, their placement, and their measurements. It is created as soon as the node's uid is
/// known, because Proto.Cluster uses it to locate virtual actors.
/// </summary>
/// <param name="name">The name of the node.</param>
/// <param name="observers">The observers of the node's application.</param>
/// <param name="setup">The kinds of virtual actors.</param>
/// <param name="options">The keyspace options, including the node's memory budget.</param>
/// <param name="grains">The options for virtual actors.</param>
/// <param name="rows">The row stores of the partitions.</param>
/// <param name="member">The underlying membership and Raft layer.</param>
/// <param name="builds">Records the builds of application nodes.</param>
/// <param name="dataDirectory">The node's directory in the real file system, or null.</param>
/// <param name="fail">Called when the node must stop.</param>
sealed class KeyspaceHost(
    string name, ObserverRegistry observers, ClusterNodeSetup setup, KeyspaceOptions options, GrainOptions grains, NodeRowStores rows,
    MembershipHost member, BuildRegistry builds, string? dataDirectory, Action<Exception> fail)
{
    readonly GrainRuntime _runtime = new(member.Identity.Uid, name, setup.Kinds, options, grains, setup.Time, MembershipHost.Chance())
    {
        Application = setup.Application,
        CrashDirectory = setup.IsDevelopment ? null : dataDirectory,
        Observers = observers,
        OtherParts = partition => rows.Parts(partition.Group),
        KeyRows = partition => rows.Keys(partition.Group),
        GrainRows = partition => rows.Grains(partition.Group),
        Builds = builds,
    };

    readonly SpaceBook _spaceBook = new();

    MemoryWatch? _memory;
    SpaceReclaimer? _reclaimer;
    ErasureCleanup? _cleanup;
    SpaceMonitor? _space;
    ActorSystem? _system;
    PID? _chores;
    PID? _placement;
    TransactionKeeper? _transactions;
    SplitPlanner? _splits;
    LoadReports? _loads;

    public GrainRuntime Runtime => _runtime;

    public ClusterClock Clock => field ??= new ClusterClock(member.Links, State, setup.Time);

    /// <summary>Creates a caller with its own limit of requests in flight, which the application's load cannot exhaust.</summary>
    public PartitionCaller NewCaller() => new(
        member.Links,
        State,
        new CallOptions { AttemptTimeout = options.AttemptTimeout, RequestTimeout = options.RequestTimeout },
        setup.Time,
        Random.Shared.NextDouble);

    /// <summary>Gets the caller for table requests.</summary>
    public TableCaller Tables => field ??= new TableCaller(_runtime.Caller);

    /// <summary>Gets the service that proposes changes to the partition map.</summary>
    public MapChanges Map => field ??= new MapChanges(member.Membership, member.Links, setup.Time) { Prepare = NewGroups.RunAsync };

    /// <summary>Gets the load reports of the partitions.</summary>
    public LoadReports Loads => _loads ??= new LoadReports(State, member.Links, options, setup.Time);

    /// <summary>Gets the node's view of the partitions and their leaders.</summary>
    public KeyspaceState State => _runtime.State;

    NodeWarnings Warnings => member.Warnings!;

    CoordinatorLeader Coordinator => field ??= new(member.Membership, member.Links, setup.Time);

    NewGroupPreparation NewGroups => field ??= new(State, member.Links, () => member.Raft!, options.RequestTimeout / 2, setup.Time);

    /// <inheritdoc cref="GrainRuntime.ApplicationVersions"/>
    public IEnumerable<string> ApplicationVersions() => _runtime.ApplicationVersions;

    /// <inheritdoc cref="GrainRuntime.SchemasAfter"/>
    public List<KindSchema> SchemasAfter(IEnumerable<KindSchema> previous) => _runtime.SchemasAfter(previous);

    /// <summary>Creates the coordinator part that stores this layer's state.</summary>
    public static ICoordinatorPart CoordinatorPart() => new PartitionMapPart();

    /// <summary>Starts opening this node's replicas as the partition map assigns them.</summary>
    public void Start(ActorSystem system)
    {
        _system = system;
        Subscribe(system.EventStream);
        StartServices(system);
        StartMaintenance(system);
        WatchPartitions();
        WatchGrains(system);

        // Replicas open with the first snapshot, so everything that they use has started by now.
        member.Membership.Changed += _runtime.Update;
        StartPlacement(system);
        WatchSpace();
    }

    /// <summary>Reports what uses this node's memory and disk.</summary>
    public async Task<SpaceReport> ReportSpaceAsync()
    {
        var log = new Footprint(options.Memory.Logs.Used, member.LogBytes);
        var report = await SpaceUsage.MeasureAsync(State.Replicas, log, member.Links.Deadlines.After(options.RequestTimeout));
        (report.Node, report.Memory, report.Disk) = (name, _space!.Own.Memory, _space.Own.Disk);
        return report;
    }

    void Subscribe(EventStream events)
    {
        var lookup = _runtime.Lookup;
        events.Subscribe<HostActorFailed>(failed => Fail(failed.Error));
        events.Subscribe<NodeQuarantined>(node => lookup.Quarantine(node.Address, node.Reason, TimeSpan.FromMilliseconds(node.ForMs)));
        events.Subscribe<QuarantineEnded>(node => lookup.EndQuarantine(node.Address, node.Why));
    }

    /// <summary>Starts responding to the requests of clients and other nodes.</summary>
    void StartServices(ActorSystem system)
    {
        State.Clock = Clock;
        Clock.Serve();
        _runtime.Start(system, member.Links, Replicas(), ReportSettled);
        new TableService(State, options, member.Links.Deadlines) { CommitTimes = new CommitTimes(Tables) }.Serve(member.Links.Handlers);
        Map.Serve();
        NewGroups.Serve();
        builds.Serve();
    }

    /// <summary>Starts the periodic work on the local replicas.</summary>
    void StartMaintenance(ActorSystem system)
    {
        var deadlines = member.Links.Deadlines;
        _chores = TableMaintenanceActor.Spawn(system, new(State, Clock, deadlines, options.RequestTimeout, setup.Time));
        _transactions = new TransactionKeeper(State, new TransactionEnds(Tables, _runtime.Caller), options, deadlines, setup.Time, Fail)
        {
            Grains = _runtime.LockKeeper,
        };
        _transactions.Start();
        _splits = new SplitPlanner(State, Map, options, deadlines, setup.Time);
        _splits.Start();
        Loads.Start();
        _reclaimer = new SpaceReclaimer(member.Raft!, State, rows, setup.Time);
        var record = dataDirectory is null ? null : new AtomicFile(setup.Files, Path.Combine(dataDirectory, ErasureCleanup.FileName));
        _cleanup = new ErasureCleanup(member.Raft!, member.Snapshots, State, rows, record, setup.Time, setup.Loggers.CreateLogger<ClusterNode>());
        _cleanup.Start();
        Warnings.Watch(_cleanup.Condition);
        _memory = new MemoryWatch(options.Memory, rows.MostRecentBytes, member.Raft!, State, setup.Time);
    }

    /// <summary>Starts the placement actor, and passes it the reports and the requests of other nodes.</summary>
    void StartPlacement(ActorSystem system)
    {
        var placement = system.Root.SpawnNamed(Props.FromProducer(() => new PlacementActor(PlacementServices())), PlacementActor.ActorName);
        _placement = placement;
        var handlers = member.Links.Handlers;
        handlers.Take(Content.ReplicasSettled, (_, message) => system.Root.Send(placement, message.ReplicasSettled));
        handlers.Take(Content.PartitionLoads, (_, message) => system.Root.Send(placement, message.PartitionLoads));
        handlers.Answer(Content.AskLoads, (_, question) => AskLoadsAsync(system, placement, question));
        handlers.Take(Content.NodeSpace, (_, message) => system.Root.Send(placement, message.NodeSpace));
    }

    void WatchPartitions() => Warnings.Watch(
        PartitionConditions.Full(Sizes, options.MaxPartitionBytes),
        PartitionConditions.NearlyFull(Sizes, options.MaxPartitionBytes, options.Memory.State),
        PartitionConditions.MemoryFull(options.Memory.State),
        PartitionConditions.RestoreAbandoned(State),
        PartitionConditions.DisklessMajority(State));

    void WatchGrains(ActorSystem system)
    {
        Warnings.Watch(_runtime.Conditions);
        Warnings.Watch(DeliveryConditions.Of(() => _runtime.LocalDeliveries, setup.Time, () => State.Replicas.Any(replica => replica.IsRestoring)));
        Warnings.Watch(HeldThreads.Condition(HeldThreads.Limit));
        Warnings.Watch(Clock.Conditions);
        var unserved = _runtime.Deployment.Start(system);
        Warnings.Watch(unserved, _runtime.Deployment.ContestedKinds, _runtime.Applications!.Condition);
    }

    void WatchSpace()
    {
        _space = new SpaceMonitor(
            name, State, member.Links, options, rows, () => dataDirectory is null ? null : setup.FreeDiskBytes(dataDirectory), setup.Time);
        var splits = new SplitConditions(
            () => State.Replicas.Where(r => r.Group.Status.Role == RaftRole.Leader).Select(r => (r.Partition.Id, r.DataBytes)), options);
        Warnings.Watch(_space.DiskNearlyFull, splits.Large, splits.Ending(() => State.Map?.Partitions.Count ?? 0));
        Warnings.Watch(_spaceBook.Conditions);
        Warnings.Watch(RowConditions.Many(() => State.Replicas.Sum(replica => replica.ResidentRows)));
        Warnings.Watch(new NodeCondition("connections_nearly_full", member.Links.Connections.Check));
    }

    async ValueTask<LinkMessage> AskLoadsAsync(ActorSystem system, PID placement, LinkMessage question)
    {
        var deadline = member.Links.Deadlines.After(TimeSpan.FromMilliseconds(question.TimeLeftMs));
        try
        {
            return new LinkMessage { PartitionLoads = await system.Root.RequestAsync<PartitionLoads>(placement, question.AskLoads, deadline) };
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException or DeadLetterException)
        {
            return new LinkMessage { Failure = Failures.NotExecuted(ErrorCode.DeadlineExceeded, "the placement actor did not respond in time") };
        }
    }

    public async Task StopAsync()
    {
        _memory?.Dispose();
        if (_cleanup is not null) await _cleanup.DisposeAsync();
        _reclaimer?.Dispose();
        _space?.Dispose();
        _transactions?.Dispose();
        _splits?.Dispose();
        _loads?.Dispose();
        if (_placement is { } placement) await _system!.Root.StopAsync(placement);
        if (_chores is { } chores) await _system!.Root.StopAsync(chores);
        await _runtime.StopAsync();
    }

    IEnumerable<(uint Partition, long Bytes)> Sizes() => State.Replicas.Select(replica => (replica.Partition.Id, replica.LimitedBytes));

    void Fail(Exception error) => fail(error);

    PlacementActor.Services PlacementServices() => new(
        () => member.Membership.Current,
        () => Coordinator.IsHere,
        (command, ct) => member.Membership.ProposeAsync(PartitionMapPart.PartName, command, ct),
        new PlacementOptions { GrowsWithNodes = true },
        options.PlacementInterval,
        setup.Time)
    {
        Merges = options.Merges.IdleMs > 0 ? new MergePolicy(options.Merges, options.Merges.MostBytes(options.Splits)) : null,
        Space = _spaceBook,
    };

    /// <summary>Sends the report to every possible leader of the coordinator group. Only the actual leader acts on it.</summary>
    void ReportSettled(ReplicasSettled settled)
    {
        var members = member.Membership.Current;
        foreach (var voter in members.CoordinatorVoters)
        {
            if (members.Find(voter) is { State: MemberState.Up or MemberState.Leaving } leader)
                member.Links.Send(leader.Address, new LinkMessage { ReplicasSettled = settled }, LinkLane.Urgent);
        }
    }

    /// <summary>Returns the replica store. A group that is in the log is recovered; any other group is new on this node.</summary>
    ReplicaStore Replicas()
    {
        var replicas = ReplicaStore.Of(member.Raft!, member.Recovered);
        return replicas with
        {
            Open = (group, voters, machine) => Try(() => replicas.Open(group, voters, machine)),
            Found = (state, machine) => Try(() => replicas.Found(state, machine)),
            TryReserveForMergeAsync = async lower => await NewGroups.RunAsync(lower, mergesNext: true, CancellationToken.None) is null,
        };
    }

    IReplicaGroup Try(Func<IReplicaGroup> open)
    {
        try
        {
            return open();
        }
        catch (Exception e) when (e is not DiskFullException
            && e is StorageException or IOException or InvalidDataException or InvariantViolationException)
        {
            Fail(e);
            throw;
        }
    }
}
