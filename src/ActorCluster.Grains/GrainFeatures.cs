using ActorCluster.Calls;
using ActorCluster.Calls.Observers;
using ActorCluster.Calls.Queries;
using ActorCluster.Grains.Deployments;
using ActorCluster.Grains.Indexes;
using ActorCluster.Grains.Observers;
using ActorCluster.Grains.Queries;
using ActorCluster.Grains.Transactions;
using ActorCluster.Grains.Transfer;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Membership;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft.Actors;
using Google.Protobuf;
using Proto;

namespace ActorCluster.Grains.Actors;

/// <summary>What differs between the grains of a real node and those of a simulated one.</summary>
/// <param name="Keyspace">The limits and timeouts of the keyspace.</param>
/// <param name="Deliveries">Delivers messages. It has its own in-flight limit, so that they do not compete with the application's calls.</param>
/// <param name="Transactions">Sends the steps of transactions and of deadlock searches.</param>
/// <param name="Observers">The observers of the node's application.</param>
sealed record GrainEnvironment(KeyspaceOptions Keyspace, PartitionCaller Deliveries, PartitionCaller Transactions, ObserverRegistry Observers)
{
    /// <summary>Gets the function that adds a repair to the audit log.</summary>
    public Action<Protocol.Access.AuditEntry> Audit { get; init; } = static _ => { };

    /// <summary>Gets where the node marks the work in progress, or null if nothing outlives its process.</summary>
    public ICrashRecord? Crashes { get; init; }
}

/// <summary>The one list of a node's grain features. Real nodes and the simulator both start it.</summary>
sealed class GrainFeatures
{
    /// <summary>The features stop in the reverse order of their start.</summary>
    readonly Stack<Func<Task>> _stops = new();

    readonly ActorSystem _system;
    readonly GrainHost.Shared _shared;
    readonly ObserverPolls _polls;

    /// <summary>Starts all features, and serves their requests from now on. The node must not lead a partition yet.</summary>
    public GrainFeatures(ActorSystem system, GrainHost.Shared shared, ReplicatedIdentityLookup lookup, GrainEnvironment environment)
    {
        _system = system;
        _shared = shared;
        var client = shared.Grains ?? throw new ArgumentException("The node has no grain client.", nameof(shared));
        var handlers = shared.Links.Handlers;
        ReportKinds();
        shared.FaultLog.WatchSerializer();

        var marks = environment.Crashes is { } record ? new CrashMarks(record) : null;
        shared.Execution.Crashes = new CrashGuard(marks, shared.FaultLog, () => shared.NowMs);

        var hub = client.Observers = new ObserverHub(environment.Observers);
        hub.Serve(handlers);
        _polls = new ObserverPolls(environment.Observers, shared.Links);
        _polls.Start();
        _stops.Push(() => Task.WhenAll(hub.StopAsync(), _polls.DisposeAsync().AsTask()));

        var calls = new GrainService(system, shared, lookup);
        var transactions = new NodeTransactions(shared, calls, environment.Transactions);
        LockKeeper = transactions.Keeper;
        shared.Execution.Transactions = shared.Transactions = transactions;
        shared.Execution.WaitForGraph = new WaitForGraph(environment.Transactions, kind => shared.Hosts.OptionsOf(kind).Workers > 0);
        shared.Execution.ApplicationVersion = ByteString.CopyFromUtf8(shared.Application.Version is [_, ..] version ? version : ChangeNames.Unknown);
        shared.Execution.Memory = new ActivationMemory(environment.Keyspace.Memory.Activations);
        shared.StateMemory = environment.Keyspace.Memory.State;
        client.Caller.ThrowsOriginalExceptions = shared.Options.OriginalExceptions;
        client.Caller.Contracts.HostedClassOf = kind => shared.Kinds.ClassOf(shared.Kinds.AliasOf(kind) ?? kind);
        client.Caller.HostedKindOf = kind => shared.Hosts.Catalog.Aliases.GetValueOrDefault(kind);
        shared.State.KindAliases = () => shared.Hosts.Catalog.Aliases;
        client.StreamBytes = environment.Keyspace.Memory.Streams;
        shared.Execution.StatisticsOf = shared.Statistics.Of;
        if (shared.Kinds.HasWorkers) client.UseWorkers(new StatelessWorkers(calls.Workers.Has, calls.CallWorkerAsync));
        _stops.Push(() => calls.DisposeAsync().AsTask());

        var host = StopLater(GrainHost.Spawn(system, shared));
        var activations = new ActivationControl(system.Root, host);
        calls.Serve(handlers);

        StopLater(RemoteActivationHost.Spawn(system, shared));
        Placed = new PlacedGrainService(system, shared);
        Placed.Serve(handlers);

        var expiry = new ExpirySweeper(shared, activations);
        _stops.Push(() => expiry.DisposeAsync().AsTask());

        LeadershipSubscribers = [host, StartDeliveries(calls, environment)];
        DeadLetters = new DeadLetterService(shared.State, shared.Kinds, shared.Options, shared.Deadlines);
        DeadLetters.Serve(handlers);

        var indexes = new IndexService(shared);
        IndexBuilders = new IndexBuilders(shared, indexes);
        new QueryService(shared, indexes).Serve();

        new TransferService(shared, activations).Serve(handlers);
        new RepairService(shared, activations, environment.Audit).Serve(handlers);
        States = new GrainStateReader(shared);
        States.Serve();

        NamedCalls = new NamedCalls(shared, new JsonCalls(shared.Kinds, client, system));
        Deployment = new DeploymentMonitor(shared, DeadLetters.LocalSummary);
        new DeploymentService(shared, calls, NamedCalls, Deployment).Serve(handlers);
        _stops.Push(Deployment.StopAsync);
    }

    /// <summary>Gets the actors that follow <see cref="PartitionLeadership"/> events.</summary>
    public IReadOnlyList<PID> LeadershipSubscribers { get; }

    public KindHosts Hosts => _shared.Hosts;

    public NodeCondition ActivationsFull => _shared.Rejections.Condition;

    public NodeCondition CrashCondition => _shared.Execution.Crashes.Condition;

    public TopicMonitor Topics => _shared.Topics;

    public IGrainLockKeeper LockKeeper { get; }

    public PlacedGrainService Placed { get; }

    public DeadLetterService DeadLetters { get; }

    public IndexBuilders IndexBuilders { get; }

    public GrainStateReader States { get; }

    public NamedCalls NamedCalls { get; }

    public DeploymentMonitor Deployment { get; }

    public void Update(MembershipSnapshot members)
    {
        _shared.Lives.Update(members);
        var others = members.Members.Values.Where(member => member.Uid != _shared.State.Self && member.State != MemberState.Removed);
        _polls.Update(others.Select(member => member.Address));
        Hosts.Exchange.Update(members);
    }

    public async Task StopAsync()
    {
        IndexBuilders.Dispose();
        while (_stops.TryPop(out var stop)) await stop();
        _shared.Execution.Crashes.Stop();
    }

    void ReportKinds()
    {
        foreach (var kind in _shared.Kinds.Names)
        {
            foreach (var warning in _shared.Kinds.Find(kind)?.Warnings() ?? []) _shared.FaultLog.Ineffective(kind, warning);
        }
    }

    PID StartDeliveries(GrainService calls, GrainEnvironment environment)
    {
        var (state, links, _, options, time, _) = _shared;
        new ChannelService(state, environment.Keyspace, links.Deadlines).Serve(links.Handlers);
        var services = new EffectsActor.Services(
            state, environment.Deliveries, calls, Hosts.HandlesUndelivered, options.ToDeliveryLimits(), options, links.Deadlines, time)
        {
            Memory = environment.Keyspace.Memory,
            Pacer = new BackgroundPacer(_shared.Background, time),
        };
        return StopLater(EffectsActor.Spawn(_system, services));
    }

    PID StopLater(PID actor)
    {
        _stops.Push(() => _system.Root.StopAsync(actor));
        return actor;
    }
}
