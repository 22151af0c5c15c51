using ActorCluster.Calls;
using ActorCluster.Calls.Observers;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Features.Deliveries;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Raft;
using ActorCluster.Tables.Calls;
using ActorCluster.TableStore;
using Microsoft.Extensions.Logging.Abstractions;
using Proto;
using ClusterIdentity = Proto.Cluster.ClusterIdentity;

namespace ActorCluster.Simulation.Grains;

/// <summary>
/// The grain runtime of a simulated node, for the lifetime of its process. It starts the same <see cref="GrainFeatures"/> as a real node,
/// on one thread and in virtual time. The caller provides the transport, the Raft groups and the partition map.
/// </summary>
sealed class GrainNode : IDisposable
{
    readonly ActorSystem _system;
    readonly KeyspaceState _state;
    readonly KeyspaceOptions _options;
    readonly ClusterTime _time;
    readonly NodeLinks _links;
    readonly ReplicatedIdentityLookup _lookup;
    readonly GrainFeatures _features;
    readonly Dictionary<uint, ulong> _led = [];
    readonly TransactionKeeper _transactions;
    readonly KvRouter _keys;
    readonly PartitionCaller _dataCaller;

    /// <param name="self">The node's uid.</param>
    /// <param name="kinds">The kinds that the node knows.</param>
    /// <param name="options">The limits and timeouts.</param>
    /// <param name="members">The cluster's membership, with its partition map.</param>
    /// <param name="time">The node's clock.</param>
    /// <param name="random">The source of jitter for retry delays.</param>
    /// <param name="soon">Schedules an action as a separate step.</param>
    /// <param name="waits">Is notified of each task that an actor waits for.</param>
    /// <param name="carrier">Delivers requests to nodes, including this one.</param>
    /// <param name="deliveries">The call options for outbox deliveries.</param>
    /// <param name="memory">The budget of the node.</param>
    /// <param name="crashes">The node's crash record, or null.</param>
    /// <param name="role">What the node is in a cluster with application nodes, or null.</param>
    public GrainNode(
        NodeUid self,
        GrainKinds kinds,
        GrainOptions options,
        MembershipSnapshot members,
        SimTime time,
        Xoshiro256 random,
        Action<Action> soon,
        Action<Task> waits,
        Func<string, LinkMessage, TimeSpan, CancellationToken, ValueTask<LinkAnswer>> carrier,
        CallOptions deliveries,
        MemoryBudget memory,
        SimCrashRecord? crashes = null,
        NodeRole? role = null)
    {
        _options = new() { Memory = memory };
        _time = new ClusterTime(time);
        var application = role as NodeRole.Application;
        var name = application?.Name ?? members.Find(self)!.Name;
        _system = SimActors.Make(name, soon, waits);
        _state = new KeyspaceState(self) { Address = application is null ? _system.Address : ApplicationAddress.Of(self) };
        _state.Update(members);
        _links = new NodeLinks(new LinkOptions(), time) { Carrier = carrier };
        if (application is null) _links.IntroduceAs(_system.Address, name);
        else _links.IntroduceAsApplication(application.Secret, name);

        _lookup = new ReplicatedIdentityLookup(_state, options, time);
        _lookup.Use(_system);
        Grains = new GrainClient(SimCaller.Make(_links, _state, new CallOptions(), time, random), OutgoingFilters.Of(kinds.OutgoingFilters));
        options = options with { VerifiesGetters = options.VerifiesGetters ?? true };
        var scheduler = new CodeScheduler(application?.ScheduleCode ?? soon, waits);
        if (application is not null) scheduler = scheduler with { IsBehind = application.IsBehind, PausedMs = application.PausedMs };
        var node = new NodeContext(_state, _links, options, _time, name) { Scheduler = scheduler };
        var caller = SimCaller.Make(_links, _state, new CallOptions(), time, random);
        var observers = new ObserverRegistry(NullLoggerFactory.Instance, time) { Schedule = soon };
        var environment = new GrainEnvironment(_options, SimCaller.Make(_links, _state, deliveries, time, random), caller, observers)
        {
            Crashes = crashes,
            Builds = (role as NodeRole.Storage)?.Builds,
            CountsLosses = role is NodeRole.Storage { CountsLosses: true },
            Attaches = application is null ? null : new(() => Task.FromResult(application.Seeds)) { WhyUnready = application.WhyUnready },
        };
        _features = new GrainFeatures(_system, node, kinds, Grains, _lookup, environment);
        Execution = _features.Hosting.Execution;
        Execution.ReadRemoteRows = (leader, request) =>
            Peers.FirstOrDefault(peer => peer.Address == leader && Reaches(peer))?._features.Hosting.Placed.ReadRows(request)
                ?? new PlacedReply { Failure = Failures.NotExecuted(ErrorCode.NotLeader, $"{leader} is not listening") };
        Execution.ReadFromAnyReplica = (activation, read) => Peers.SelectMany(peer => peer._state.Replicas)
            .Select(replica => replica.Part<GrainStatePart>().Open(activation.Kind, activation.Identity).Collections?.Source.Rows)
            .Select(rows => rows is null ? null : new LentCollections(rows, activation, node).Read(read))
            .FirstOrDefault(reply => reply is { Failure: null });
        if (application is null) _features.Update(members);

        new KvService(_state, _options, _links.Deadlines).Serve(_links.Handlers);
        new TableService(_state, _options, _links.Deadlines).Serve(_links.Handlers);
        _dataCaller = caller;
        ThrowOriginalExceptions(options.OriginalExceptions);
        Tables = new TableCaller(caller);
        _keys = new KvRouter(_state, caller);
        _transactions = new TransactionKeeper(
            _state, new TransactionEnds(Tables, caller), _options, _links.Deadlines, time,
            e => soon(() => throw new InvariantViolationException($"transaction maintenance on {name} failed: {e}")))
        {
            Grains = _features.LockKeeper,
        };
        if (application is null) _transactions.Start();
        _features.Role?.Storage.Start();
        _system.EventStream.Subscribe<HostActorFailed>(
            failed => throw new InvariantViolationException($"the actor '{failed.Actor}' of {name} failed: {failed.Error}"));
    }

    /// <summary>Calls grains as an application on this node does.</summary>
    public GrainClient Grains { get; }

    public ExecutionServices Execution { get; }

    /// <summary>The node's warning about indexes that cannot be completed, or null.</summary>
    public string? IndexWarning => _features.IndexBuilders.Condition.Look(false);

    /// <summary>Calls tables as an application on this node does.</summary>
    public TableCaller Tables { get; }

    /// <summary>Applies <see cref="GrainOptions.OriginalExceptions"/> to grain calls, keys and tables, which share a caller on a real node.</summary>
    public void ThrowOriginalExceptions(bool isEnabled) => Grains.Caller.ThrowsOriginalExceptions = _dataCaller.ThrowsOriginalExceptions = isEnabled;

    /// <summary>Uses keys as an application on this node does.</summary>
    public KvRouter Keys => _keys;

    /// <summary>What this node knows about the code of all nodes.</summary>
    public BuildExchange Builds => _features.Hosts.Exchange;

    /// <summary>The running nodes. Collection rows are read from them directly, because a turn cannot block.</summary>
    public IEnumerable<GrainNode> Peers { get; set; } = [];

    /// <summary>Gets or sets the function that decides whether a read of rows gets through to a node and back.</summary>
    public Func<GrainNode, bool> Reaches { get; set; } = static _ => true;

    public string Address => _state.Address;

    /// <summary>Gets the number of application nodes that this storage node can give activations to.</summary>
    public int AttachedNodes => _features.Hosts.Catalog.Applications.Nodes.Count;

    /// <summary>Gets the number of builds that this storage node knows the coordinator to store.</summary>
    public int RecordedBuilds => _features.Hosts.Catalog.Applications.Recorded.Count;

    /// <summary>Gets whether this application node is attached to all storage nodes.</summary>
    public bool IsAttachedToAll => _state.Map is not null && _state.Members.Members.Values.All(member => member.IsActive);

    /// <summary>Gets the number of activations that run here for other leaders.</summary>
    public int Guests => _features.Hosting.Guests.Count;

    /// <summary>Gets the bytes of collection values that its running turns have reserved.</summary>
    public long HeldRowBytes => Execution.HeldRows.Used;

    /// <summary>The active warnings about load and clocks, each after the name of its condition.</summary>
    public IEnumerable<string> Warnings =>
        from condition in DeliveryConditions.Of(_features.DeadLetters.LocalSummary, _time)
            .Concat(_features.Conditions)
            .Concat(_features.Applications is { } applications ? [applications.Condition] : [])
            .Concat(_state.Clock?.Conditions ?? [])
        let reason = condition.Look(false)
        where reason is not null
        select $"{condition.Name}: {reason}";

    /// <summary>The messages of the latest faults of application code.</summary>
    public IEnumerable<string> Faults => Execution.FaultLog.Recent.Newest(_ => true, count: 20).Select(group => group.Last.Exception.Message);

    public EventStream Events => _system.EventStream;

    /// <summary>The newest partition map that the node knows.</summary>
    public PartitionMapView? Map => _state.Map;

    /// <summary>Starts to serve the checkpoints of a continuous backup.</summary>
    public void ServeBackups() => new CutService(_state, _options with { TracksChanges = true }, _links.Deadlines, _time).Serve(_links.Handlers);

    /// <summary>Starts to compare the node's clock with those of the others.</summary>
    public void CompareClocks()
    {
        var clock = _state.Clock = new ClusterClock(_links, _state, _time);
        clock.Serve();
        _time.CreateTimer(_ => clock.RefreshAsync(), null, TimeSpan.Zero, TimeSpan.FromSeconds(1));
    }

    /// <summary>Applies a membership snapshot with a newer partition map or other builds.</summary>
    public void Hear(MembershipSnapshot members)
    {
        _state.Update(members);
        _features.Update(members);
    }

    /// <summary>Returns the token that is canceled when this node ends its attachment with another, or null if it has none.</summary>
    public CancellationToken? AttachmentLost(string address) => _features.Hosting.Attachments.Find(address)?.Lost;

    /// <summary>Gets why a load balancer should not send requests to this application node, or null.</summary>
    public string? WhyUnready => _features.Role!.Storage.WhyDetached ?? _features.Role.Storage.Fitness.WhyOthersAreBetter;

    /// <summary>Reports to a storage node that the connection of an application node has ended.</summary>
    public void Disconnected(string address) => _features.Applications!.Disconnected(address);

    /// <summary>Ends the activations of an application node gracefully, and detaches it.</summary>
    public async Task DetachAsync(TimeSpan patience)
    {
        await _features.Role!.DrainAsync(patience).ConfigureAwait(false);
        await _features.Role.DetachAsync(patience).ConfigureAwait(false);
    }

    /// <summary>Ends the directory and the activations, as a graceful stop does before it closes the connections.</summary>
    public void StopHosting() => _system.Root.Stop(_features.Host);

    /// <summary>Puts a replica into service.</summary>
    public void Add(PartitionView partition, IReplicaGroup group, PartitionStateMachine machine) => _state.Add(
        new PartitionReplica(partition, group, machine, _options, _time, machine.Observer as KeyFeed)
        {
            Router = _keys,
            Cluster = _state,
            IsSingleThreaded = true,
        }.Renewed());

    /// <summary>Deletes the keys that have expired or whose lease has ended, as a leader does.</summary>
    public void ExpireKeys(GroupId group)
    {
        if (_state.Replica(group) is not { } replica) return;
        if (replica.ClockForEnd?.Ms > 0) _ = replica.ExpireKeysAsync(_links.Deadlines.After(_options.RequestTimeout)).AsTask();
        _ = replica.SweepLeasesAsync();
    }

    /// <summary>Ends the sessions that have been idle for a time, as their timeout or a lack of capacity does.</summary>
    public async Task EndSessionsAsync(GroupId group, TimeSpan idle)
    {
        var replica = _state.Replica(group)!;
        var deadline = _links.Deadlines.After(_options.RequestTimeout);
        var (sessions, _) = await replica.ReadAsync(machine => machine.Sessions.IdleFor(0, machine.TimeMs, int.MaxValue), deadline);
        await replica.ProposeWithIndexAsync(Commands.Expire(sessions!, (ulong)idle.TotalMilliseconds, replica.NowMs), deadline);
    }

    /// <summary>Returns the time and the clock that a leader records with a split or a merge, or null if it must not propose one yet.</summary>
    public (ulong TimeMs, ulong ClockMs)? TimesForEnd(GroupId group) =>
        _state.Replica(group) is { ClockForEnd: { } clock } replica ? (replica.NowMs, clock.Ms) : null;

    /// <summary>Returns whether a replica is in service.</summary>
    public bool Has(GroupId group) => _state.Replica(group) is not null;

    /// <summary>Returns a replica that is in service, or null.</summary>
    public PartitionReplica? Replica(GroupId group) => _state.Replica(group);

    /// <summary>Transfers a leadership as a node does when it balances its load.</summary>
    public void PlanTransfer(GroupId group, NodeUid to)
    {
        if (Replica(group) is { } replica) _ = _state.Handovers.TransferAsync(replica, to, _time);
    }

    /// <summary>Creates the component that decides on this node's planned transfers.</summary>
    public LeaderTransfers NewLeaderTransfers() => new(_state, _options.LeaderBalance, _time);

    /// <summary>Gives the work on this node some time, as a graceful stop does before it transfers the leaderships.</summary>
    public void BeginStop(TimeSpan patience) => _state.Handovers.BeginStop(patience, _time);

    /// <summary>Takes a replica out of service.</summary>
    public void Remove(GroupId group)
    {
        Heard(group, leads: false, 0);
        _state.Remove(group);
    }

    /// <summary>Renews a replica after a split or a merge was applied. A leader restarts its leadership in the next generation.</summary>
    public void Renew(GroupId group)
    {
        if (_state.Replica(group) is not { } replica || replica.Renewed() is var renewed && ReferenceEquals(renewed, replica)) return;
        var leads = _led.TryGetValue(replica.Partition.Id, out var term);
        Heard(group, leads: false, 0);
        _state.Add(renewed);
        if (leads) Heard(group, leads: true, term);
    }

    /// <summary>Reports that a replica has gained or lost leadership.</summary>
    public void Heard(GroupId group, bool leads, ulong term)
    {
        if (_state.Replica(group) is not { } replica) return;
        var partition = replica.Partition;
        leads &= !replica.HasEnded;
        if (_led.TryGetValue(partition.Id, out var before) && !(leads && before == term))
        {
            _led.Remove(partition.Id);
            Lead(new PartitionLeadership(partition, before, Leads: false));
        }

        if (leads && _led.TryAdd(partition.Id, term)) Lead(new PartitionLeadership(partition, term, Leads: true));
    }

    void Lead(PartitionLeadership leadership)
    {
        _state.Set(leadership);
        _features.IndexBuilders.Follow(leadership);
        // Notify the actors in a fixed order, because Proto.Actor notifies its subscribers in hash table order.
        foreach (var actor in _features.LeadershipSubscribers) _system.Root.Send(actor, leadership);
    }

    /// <summary>Serves a request that arrived over the network.</summary>
    public ValueTask<LinkMessage> AnswerAsync(string from, LinkMessage question) =>
        _links.Handlers.AnswerAsync(
            ApplicationAddress.Is(from) ? new LinkPeer("", from, null, null) { Application = from } : new LinkPeer(from, from, null, null), question);

    /// <summary>Sends a plain actor message to the PID of a grain on this node, and returns the response.</summary>
    public async Task<object> RequestAsync(string kind, string identity, object message)
    {
        var deadline = _links.Deadlines.After(_options.RequestTimeout);
        var (pid, failure) = await _lookup.FindAsync(ClusterIdentity.Create(identity, kind), Address, caches: false, deadline);
        if (pid is null) throw new GrainCallException(failure ?? Failures.NotExecuted(ErrorCode.NotLeader, $"{Address} is not the leader"));
        return await _system.Root.RequestAsync<object>(pid, message, deadline);
    }

    public void Dispose()
    {
        _features.IndexBuilders.Dispose();
        _transactions.Dispose();
        _ = _system.ShutdownAsync("the simulated process has ended");
    }
}
