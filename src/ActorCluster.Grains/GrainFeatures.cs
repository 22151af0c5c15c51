using ActorCluster.Calls;
using ActorCluster.Calls.Observers;
using ActorCluster.Calls.Queries;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Features.Applications;
using ActorCluster.Grains.Features.DeadLetters;
using ActorCluster.Grains.Features.Deliveries;
using ActorCluster.Grains.Features.Deployments;
using ActorCluster.Grains.Features.Expiry;
using ActorCluster.Grains.Features.Indexes;
using ActorCluster.Grains.Features.Queries;
using ActorCluster.Grains.Features.Repair;
using ActorCluster.Grains.Features.Transactions;
using ActorCluster.Grains.Features.Transfer;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Membership;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Google.Protobuf;
using Proto;

namespace ActorCluster.Grains;

/// <summary>What differs between the grains of a real node and those of a simulated one.</summary>
/// <param name="Keyspace">The limits and timeouts of the keyspace.</param>
/// <param name="Deliveries">Delivers messages. It has its own in-flight limit, so that they do not compete with the application's calls.</param>
/// <param name="Transactions">Sends the steps of transactions and of deadlock searches.</param>
/// <param name="Observers">The observers of the node's application.</param>
sealed record GrainEnvironment(KeyspaceOptions Keyspace, PartitionCaller Deliveries, PartitionCaller Transactions, ObserverRegistry Observers)
{
    public ApplicationLabel Application { get; init; } = ApplicationLabel.None;

    /// <summary>Gets the function that adds a repair to the audit log.</summary>
    public Action<Protocol.Access.AuditEntry> Audit { get; init; } = static _ => { };

    /// <summary>Gets where the node marks the work in progress, or null if nothing outlives its process.</summary>
    public ICrashRecord? Crashes { get; init; }

    /// <summary>Gets where a member records the builds of application nodes, or null if the node accepts none.</summary>
    public IBuildRegistry? Builds { get; init; }

    /// <summary>Gets how an application node finds its storage nodes, or null for a member.</summary>
    public ApplicationSettings? Attaches { get; init; }

    /// <inheritdoc cref="HostLosses.IsEnabled"/>
    public bool CountsLosses { get; init; } = true;
}

/// <summary>The one list of a node's grain features. Members, application nodes and the simulator all start it.</summary>
sealed class GrainFeatures
{
    /// <summary>The features stop in the reverse order of their start.</summary>
    readonly Stack<Func<Task>> _stops = new();

    readonly ActorSystem _system;
    readonly NodeContext _node;
    readonly ObserverPolls _polls;

    /// <summary>Starts all features, and serves their requests from now on. The node must not lead a partition yet.</summary>
    public GrainFeatures(
        ActorSystem system, NodeContext node, GrainKinds kinds, GrainClient client, ReplicatedIdentityLookup lookup, GrainEnvironment environment)
    {
        _system = system;
        _node = node;
        var handlers = node.Links.Handlers;
        ReportKinds(kinds);
        node.FaultLog.WatchSerializer();
        node.FaultLog.CheckRuntime();

        var hosts = new KindHosts(system, node, kinds, environment.Application);
        var statistics = new GrainStatistics(kinds, node.Time);
        var execution = NewExecution(hosts, statistics, environment);
        Hosting = new GrainHosting(
            system, node, execution, kinds, hosts, statistics, client, lookup, environment.Keyspace, environment.CountsLosses);
        var calls = Hosting.Calls;
        Configure(client, environment);

        var hub = client.Observers = new ObserverHub(environment.Observers);
        hub.Serve(handlers);
        _polls = new ObserverPolls(environment.Observers, node.Links);
        _polls.Start();
        _stops.Push(() => Task.WhenAll(hub.StopAsync(), _polls.DisposeAsync().AsTask()));

        var transactions = new NodeTransactions(node, kinds, hosts, Hosting.Attachments, Hosting.Placed, calls, environment.Transactions)
        {
            Grains = client.Caller,
            Records = new PartitionRecords(node.State, environment.Keyspace, node.Deadlines),
        };
        execution.Transactions = calls.Transactions = transactions;
        var locks = transactions.Keeper;
        LockKeeper = locks;
        _stops.Push(() => calls.DisposeAsync().AsTask());

        // The host starts before the node leads a partition, so that it misses no event.
        var host = Props.FromProducer(() => new HostingActor(Hosting, locks)).FailingTheNode(system, WellKnownNames.HostActor);
        Host = StopLater(system.Root.SpawnNamed(host, WellKnownNames.HostActor));
        var activations = new ActivationControl(system.Root, Host);
        calls.Serve(handlers);
        Hosting.Placed.Serve(handlers);

        var expiry = new ExpirySweeper(node, hosts, activations);
        _stops.Push(() => expiry.DisposeAsync().AsTask());

        LeadershipSubscribers = [Host, StartDeliveries(environment)];
        DeadLetters = new DeadLetterService(node.State, kinds, node.Options, node.Deadlines);
        DeadLetters.Serve(handlers);

        var indexes = new IndexService(node, kinds, hosts);
        IndexBuilders = new IndexBuilders(node, hosts, indexes);
        new QueryService(node, kinds, hosts, Hosting.Directory, locks, indexes).Serve();

        new TransferService(node, kinds, hosts, Hosting.Directory, locks, activations).Serve(handlers);
        var conversions = new StateConversions(node, kinds, hosts);
        var inspector = new GrainInspector(node, kinds, hosts, Hosting.Directory, locks, conversions);
        var erasures = new ErasureService(node, hosts, conversions, activations, environment.Keyspace.BackupRetention);
        new RepairService(node, hosts, locks, conversions, inspector, activations, erasures, environment.Audit).Serve(handlers);
        States = new GrainStateReader(node, kinds, hosts, locks, conversions);
        States.Serve();

        var jsonCalls = new JsonCalls(kinds, client, system);
        NamedCalls = new NamedCalls(node, execution, kinds, hosts, Hosting.Attachments, jsonCalls);
        Deployment = new DeploymentMonitor(node, kinds, hosts, Hosting.Guests, DeadLetters.LocalSummary);
        _stops.Push(Deployment.StopAsync);

        if (environment.Builds is { } registry) Applications = ServeApplications(hub, registry);
        if (environment.Attaches is { } settings) Role = Attach(hub, settings);
        var deployments = new DeploymentService(node, kinds, hosts, Hosting.Placer, calls, NamedCalls, Deployment)
        {
            SetDrainedAsync = Role is null ? null : Role.Storage.SetDrainedAsync,
        };
        deployments.Serve(handlers);
    }

    public GrainHosting Hosting { get; }

    /// <summary>Gets the <see cref="HostingActor"/>.</summary>
    public PID Host { get; }

    /// <summary>Gets the actors that follow <see cref="PartitionLeadership"/> events.</summary>
    public IReadOnlyList<PID> LeadershipSubscribers { get; }

    public KindHosts Hosts => Hosting.Hosts;

    /// <summary>Gets the warnings about indexes, activations, crashes, misuse and topics.</summary>
    public NodeCondition[] Conditions =>
    [
        IndexBuilders.Condition, Hosting.Rejections.Condition, Hosting.Execution.Crashes.Condition, Hosting.Losses.Condition,
        _node.FaultLog.Misuse.Condition, .. Hosting.Topics.Conditions,
    ];

    public IGrainLockKeeper LockKeeper { get; }

    public DeadLetterService DeadLetters { get; }

    public IndexBuilders IndexBuilders { get; }

    public GrainStateReader States { get; }

    public NamedCalls NamedCalls { get; }

    public DeploymentMonitor Deployment { get; }

    /// <summary>Gets the service for application nodes, which only a member has.</summary>
    public ApplicationService? Applications { get; }

    /// <summary>Gets the part that only an application node has. Its caller starts <see cref="ApplicationRole.Storage"/>.</summary>
    public ApplicationRole? Role { get; }

    /// <summary>Applies the membership snapshot of a member.</summary>
    public void Update(MembershipSnapshot members)
    {
        Hosting.Attachments.Update(members);
        PollMembers(members);
        Hosts.Exchange.Update(members);
    }

    public async Task StopAsync()
    {
        IndexBuilders.Dispose();
        while (_stops.TryPop(out var stop)) await stop();

        // The last turns of the activations have needed their attachments.
        Applications?.Dispose();
        Role?.Storage.Dispose();
        Hosting.Execution.Crashes.Stop();
    }

    void PollMembers(MembershipSnapshot members)
    {
        var others = members.Members.Values.Where(member => member.Uid != _node.State.Self && member.State != MemberState.Removed);
        _polls.Update(others.Select(member => member.Address));
    }

    void ReportKinds(GrainKinds kinds)
    {
        foreach (var kind in kinds.Names)
        {
            foreach (var warning in kinds.Find(kind)?.Warnings() ?? []) _node.FaultLog.Ineffective(kind, warning);
        }
    }

    ExecutionServices NewExecution(KindHosts hosts, GrainStatistics statistics, GrainEnvironment environment) => new(_node)
    {
        Crashes = new CrashGuard(_node, environment.Crashes is { } record ? new CrashMarks(record) : null, hosts.Catalog.Own.Build.Id),
        WaitForGraph = new WaitForGraph(environment.Transactions, kind => hosts.OptionsOf(kind).IsWorker),
        ApplicationVersion = ByteString.CopyFromUtf8(environment.Application.Version is [_, ..] version ? version : ChangeNames.Unknown),
        Memory = new ActivationMemory(environment.Keyspace.Memory.Activations),
        HeldRows = new HeldRows(environment.Keyspace.Memory.Activations / 4),
        StatisticsOf = statistics.Of,
    };

    void Configure(GrainClient client, GrainEnvironment environment)
    {
        var (kinds, calls) = (Hosting.Kinds, Hosting.Calls);
        client.Caller.ThrowsOriginalExceptions = _node.Options.OriginalExceptions;
        client.Caller.Contracts.HostedClassOf = kind => kinds.ClassOf(kinds.AliasOf(kind) ?? kind);
        client.Caller.HostedKindOf = kind => (Role?.Storage.KindAliases ?? Hosts.Catalog.Aliases).GetValueOrDefault(kind);
        client.StreamBytes = environment.Keyspace.Memory.Streams;
        if (kinds.HasWorkers) client.UseWorkers(new StatelessWorkers(calls.Workers.Has, calls.CallWorkerAsync));
        _node.State.KindAliases = () => Hosts.Catalog.Aliases;
    }

    PID StartDeliveries(GrainEnvironment environment)
    {
        var options = _node.Options;
        new StartService(_node.State, environment.Keyspace, _node.Deadlines).Serve(_node.Links.Handlers);
        new ChannelService(_node.State, environment.Keyspace, _node.Deadlines).Serve(_node.Links.Handlers);
        var services = new EffectsActor.Services(
            _node.State, environment.Deliveries, Hosting.Calls, Hosts.HandlesUndelivered, options.ToDeliveryLimits(), options,
            _node.Deadlines, _node.Time)
        {
            Memory = environment.Keyspace.Memory,
            Pacers = new BackgroundPacers(_node, Hosts),
        };
        return StopLater(EffectsActor.Spawn(_system, services));
    }

    ApplicationService ServeApplications(ObserverHub hub, IBuildRegistry registry)
    {
        var service = new ApplicationService(_node, Hosts, Hosting.Attachments, hub, Hosting.Losses, new RecordedBuilds(_node, Hosts, registry));
        service.Serve();
        return service;
    }

    ApplicationRole Attach(ObserverHub hub, ApplicationSettings settings)
    {
        var workers = Hosting.Calls.Workers;
        var storage = new StorageNodes(_node, settings, Hosts.Catalog.Own, Hosting.Attachments, () => Hosting.Guests.Count + workers.Count);
        var relay = new NotificationRelay(_node, hub.Local.Log);
        var role = new ApplicationRole(_system.Root, Host, _node, storage, relay, Hosting.Guests);
        hub.Relay = relay;
        _node.FaultLog.OnOutOfMemory = settings.OnOutOfMemory;
        storage.MembersChanged += members =>
        {
            _node.State.Update(members);
            relay.Update(members);
            PollMembers(members);
        };
        storage.Responded += (address, reply) =>
        {
            Hosting.Execution.AreEffectsHeldByStorage = reply.EffectsHeld || storage.AreEffectsHeld;
            relay.Apply(address, reply);
            role.Shed(reply);
        };
        return role;
    }

    PID StopLater(PID actor)
    {
        _stops.Push(() => _system.Root.StopAsync(actor));
        return actor;
    }
}
