using System.Collections.Concurrent;
using ActorCluster.Grains.Deployments;
using ActorCluster.Grains.Effects;
using ActorCluster.Grains.Statistics;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// The <c>grains</c> actor, which locates virtual actors and activates those that are not active. This node activates the identities of the
/// partitions that it leads, and forwards other lookups once to the leader's node. An activation ends when the node loses leadership, when it is
/// idle, when a commit was lost, and when the cluster has removed this node (guarantee G8).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GrainHost : IActor, IActivationHost
{
    public const string ActorName = "grains";

    /// <summary>The kind of a partition's own virtual actor. Every key of the partition is an identity of that actor.</summary>
    public const string KvKind = "kv";

    /// <summary>A lookup is rejected before its caller's attempt times out, so that the caller learns the cause.</summary>
    const int MaxWaitsForRoom = 10;

    readonly Shared _shared;
    readonly ActivationTable _table;
    readonly Dictionary<Activation, List<PID>> _waiting = [];
    readonly Dictionary<string, Activation> _plainByPid = new(StringComparer.Ordinal);
    readonly HashSet<Activation> _passivating = [];
    readonly HashSet<string> _singletonRetries = new(StringComparer.Ordinal);
    readonly GrainFinder _finder;
    readonly Evictor _evictor;
    readonly ReplicatedActivator _replicated;
    readonly PlainActivator _plain;
    EventStreamSubscription<object>? _events;
    EventStreamSubscription<object>? _removals;
    Action? _buildsChanged;
    ITimer? _sweep;
    TimeSpan? _shortestIdle;

    GrainHost(ActorSystem system, IContext context, Shared shared)
    {
        _shared = shared;
        _evictor = new Evictor(shared, context);
        _finder = new GrainFinder(system, shared);
        _table = new ActivationTable(shared.Options.MaxActivations);
        _replicated = new ReplicatedActivator(shared, this);
        _plain = new PlainActivator(shared, this);
    }

    /// <summary>The services and settings that the host shares with its activations.</summary>
    /// <param name="State">This node's view of the keyspace.</param>
    /// <param name="Links">The connections to other nodes.</param>
    /// <param name="Kinds">The replicated grain kinds.</param>
    /// <param name="Options">The limits and timeouts.</param>
    /// <param name="Time">The node's clock.</param>
    /// <param name="NodeName">The human-readable name of this node.</param>
    public sealed record Shared(KeyspaceState State, NodeLinks Links, GrainKinds Kinds, GrainOptions Options, TimeProvider Time, string NodeName)
    {
        /// <summary>Gets the client through which grains call other grains.</summary>
        public GrainClient? Grains { get; init; }

        internal ExecutionServices Execution { get; } = new(State, Links.Deadlines, Options, Time, NodeName);

        internal PendingDeactivations PendingDeactivations => Execution.PendingDeactivations;

        internal LocalActivations Active { get; } = new();

        /// <summary>Gets or sets the node's grain transactions. It is set before the first request is served.</summary>
        internal ITransactionHost Transactions { get => field ?? throw new InvalidOperationException("The node has not started."); set; }

        internal NodeLossTokens Lives { get; } = new();

        internal ApplicationLabel Application { get; init; } = ApplicationLabel.None;

        /// <summary>The nodes that have each kind.</summary>
        internal KindHosts Hosts => field ?? Interlocked.CompareExchange(ref field, new KindHosts(this), null) ?? field;

        internal ActivationRejections Rejections { get; } = new(Time);

        internal TopicMonitor Topics { get; } = new(identity => State.Led.Any(led => led.Partition.Id == State.Map?.Find(identity).Id));

        internal GrainPins Pins { get; } = new();

        /// <summary>The number of activations that other leaders have placed on this node.</summary>
        internal int GuestCount { get; set; }

        internal MemoryShare? StateMemory { get; set; }

        /// <summary>Replaces the blocking read of collection rows from a leader, which the one thread of a simulation cannot wait for.</summary>
        internal Func<string, PlacedGrain, PlacedReply>? ReadRemoteRows { get; init; }

        /// <summary>
        /// The remote activations of the partitions that this node leads, by id. Only activations in this map may commit. <see cref="GrainHost"/>
        /// adds them, and removes each one before it begins the next activation of the same grain.
        /// </summary>
        internal ConcurrentDictionary<string, PlacedActivation> Placed { get; } = new(StringComparer.Ordinal);

        /// <summary>The actors of the in-memory grains on this node that a later leader has adopted, by the ID that this leader uses.</summary>
        internal ConcurrentDictionary<string, PID> Adopted { get; } = new(StringComparer.Ordinal);

        /// <summary>Returns whether the grains of a kind outlast their leaders.</summary>
        internal bool KeepsSurvivors(string kind) =>
            Options.KeepsSurvivors && State.Members.Capability >= Capabilities.Survivors && Hosts.IsInMemory(kind);

        /// <summary>Runs application code, which never runs in a mailbox.</summary>
        internal Action<Action> Background => Execution.Scheduler.Schedule;

        internal LiveStateBudget LiveStates { get; } = new(LiveStateBudget.DefaultBytes, Time);

        internal HandlerLog FaultLog => Execution.FaultLog;

        internal GrainStatistics Statistics { get; } = new(Kinds, Time);

        internal CallTimeouts CallTimeouts => Execution.CallTimeouts;

        internal DeadlineTokens Deadlines => Links.Deadlines;

        internal long NowMs => Execution.NowMs;

        internal EffectsScope Effects { get; } = new(
            identity => State.Map!.Find(identity).Root,
            () => State.Members.Capability >= Capabilities.Effects
                ? null
                : $"handlers can send messages and set reminders only after all members are upgraded: "
                    + $"the cluster has capability level {State.Members.Capability}, but level {Capabilities.Effects} is required")
        {
            Level = () => State.Members.Capability,
            ClusterId = () => State.Members.ClusterId,
        };
    }

    /// <summary>The delay before a singleton that ended or failed to activate is activated again.</summary>
    static readonly TimeSpan SingletonPause = TimeSpan.FromSeconds(1);

    internal sealed record StartFailed(Activation Activation, Exception Reason);

    sealed class BuildsChanged : IIgnoreDeadLetterLogging;

    sealed class Sweep
    {
        public static readonly Sweep Instance = new();
    }

    /// <summary>
    /// Starts the host. Call this before <see cref="PartitionHost.Spawn"/>, so that the node leads no partition before the host has subscribed.
    /// </summary>
    public static PID Spawn(ActorSystem system, Shared shared) =>
        system.Root.SpawnNamed(
            Props.Empty.WithProducer((_, context) => new GrainHost(system, context, shared)).FailingTheNode(system, ActorName), ActorName);

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                Start(context);
                break;
            case Locate locate:
                Answer(context, locate);
                break;
            case PartitionLeadership leadership:
                LeadershipChanged(context, leadership);
                break;
            case BuildsChanged:
                ScheduleSweeps();
                foreach (var kind in _shared.Hosts.Singletons) Keep(context, kind);
                break;
            case RejoiningAfterRemoval removal:
                EndAll(context, DeactivationReason.NodeRemoved, $"this node was removed from the cluster: {removal.Reason}");
                break;
            case ActivationEnded { Activation.IsReleased: true } or LeaderMissing { Activation.IsReleased: true }:
                context.Forward(RemoteActivationHost.PidOf(context.System));
                break;
            case ActivationEnded ended:
                _replicated.Ended(ended.Activation, ended.MayLiveOn);
                End(context, ended.Activation, ended.What, ended.Reason);
                break;
            case PlacedGrain { Survey: { } survey }:
                ReleaseSurvivors(context, survey);
                context.Forward(RemoteActivationHost.PidOf(context.System));
                break;
            case ActivationControl.Deactivate deactivate:
                _replicated.Dismiss(deactivate.Kind, deactivate.Identity);
                context.Respond(Deactivate(context, _table.Find(deactivate.Kind, deactivate.Identity)));
                break;
            case ActivationControl.FindInactive find:
                context.Respond(find.Identities.Where(identity => _table.Find(find.Kind, identity) is null).ToArray());
                break;
            case StartFailed failed:
                context.System.Root.Stop(PidOf(context, failed.Activation));
                _shared.FaultLog.Threw(failed.Activation.Kind, failed.Activation.Identity, "its activation", failed.Reason);
                ((IActivationHost)this).Failed(context, failed.Activation, GrainInstanceFactory.FailureOf(failed.Activation, failed.Reason));
                break;
            case Terminated terminated:
                // This system message overtakes the activation's own Ended message, which carries the reason, so queue behind that message.
                if (_plainByPid.TryGetValue(terminated.Who.Id, out var gone))
                {
                    context.Send(context.Self, _passivating.Contains(gone)
                        ? new ActivationEnded(gone, GrainEventKind.Passivated, "idle")
                        : new ActivationEnded(gone, GrainEventKind.Deactivated, "it stopped"));
                }

                break;
            case Evictor.Round:
                _evictor.Run([.. _table.All], (activation, request) => Passivate(context, activation, request));
                break;
            case Sweep:
                Passivate(context);
                break;
            case Stopping:
                return StopAsync(context);
        }

        return Task.CompletedTask;
    }

    void Start(IContext context)
    {
        var (root, self) = (context.System.Root, context.Self);
        _events = context.System.EventStream.Subscribe<PartitionLeadership>(change => root.Send(self, change));
        _removals = context.System.EventStream.Subscribe<RejoiningAfterRemoval>(removal => root.Send(self, removal));
        _sweep = _shared.Time.CreateTimer(_ => root.Send(self, Sweep.Instance), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _shared.Hosts.Changed += _buildsChanged = () =>
        {
            if (_shared.Hosts.Catalog.IsMixed) root.Send(self, new BuildsChanged());
        };
        ScheduleSweeps();
        // Pick up the partitions that this node already leads, because their events are not published again after this actor restarts.
        foreach (var leadership in _shared.State.Led) LeadershipChanged(context, leadership);
    }

    /// <summary>Another node can bring a kind with a shorter idle time.</summary>
    void ScheduleSweeps()
    {
        var idle = _shared.Hosts.ShortestIdle(_shared.Options.Idle);
        if (idle == _shortestIdle) return;
        _shortestIdle = idle;
        var every = TimeSpan.FromMilliseconds(Math.Max(50, GrainOptions.Limited(idle).TotalMilliseconds / 4));
        _sweep?.Change(every, every);
    }

    async Task StopAsync(IContext context)
    {
        _events?.Unsubscribe();
        _removals?.Unsubscribe();
        _shared.Hosts.Changed -= _buildsChanged;
        _sweep?.Dispose();
        _evictor.Dispose();
        var pids = _table.All.Where(a => a.HasDeactivationWork).Select(a => PidOf(context, a)).ToArray();
        EndAll(context, DeactivationReason.NodeStopping, "the node is stopping");
        await _shared.PendingDeactivations.EndedAsync(pids.Select(context.System.Root.StopAsync), _shared.Options.ActivationTimeout, _shared.Time);
    }

    void EndAll(IContext context, DeactivationReason why, string reason)
    {
        foreach (var activation in _table.All.ToArray())
        {
            activation.Reason = why;
            context.System.Root.Stop(PidOf(context, activation));
            End(context, activation, GrainEventKind.Deactivated, reason);
        }
    }

    /// <returns>Whether the grain had an activation.</returns>
    bool Deactivate(IContext context, Activation? activation)
    {
        if (activation is null) return false;
        activation.Reason = DeactivationReason.Operator;
        _replicated.Ended(activation, mayLiveOn: true);
        context.System.Root.Stop(PidOf(context, activation));
        End(context, activation, GrainEventKind.Deactivated, "an operator deactivated or repaired it");
        return true;
    }

    void LeadershipChanged(IContext context, PartitionLeadership change)
    {
        var ended = change.Leads
            ? _table.Led(change.Partition.Id, change.EpochGeneration, change.Term)
            : _table.Lost(change.Partition.Id);
        if (!change.Leads) _replicated.LeadershipEnded(change.Partition.Id);
        foreach (var activation in ended) Release(context, activation);
        if (change.Leads) KeepSingletons(context, change.Partition.Id);
    }

    /// <summary>A later leader's survey can arrive before this node has noticed that it no longer leads.</summary>
    void ReleaseSurvivors(IContext context, SurveySurvivors survey)
    {
        foreach (var activation in _table.All.Where(activation => Orphans.IsSurveyed(survey, activation, activation.Epoch)).ToArray())
        {
            _table.End(activation);
            Release(context, activation);
        }
    }

    /// <summary>Stops an activation whose leadership has ended, or passes it on if it is an in-memory grain on this node.</summary>
    void Release(IContext context, Activation activation)
    {
        if (activation is { Survives: true, PlacedOn: null, Pid: not null })
        {
            activation.IsReleased = true;
            _shared.Active.Remove(activation);
            context.Send(RemoteActivationHost.PidOf(context.System), new RemoteActivationHost.Released(activation));
            return;
        }

        activation.Reason = DeactivationReason.LeadershipLost;
        context.System.Root.Stop(PidOf(context, activation));
        Forget(context, activation, GrainEventKind.Deactivated, $"this node stopped leading partition {activation.Partition}");
    }

    void Answer(IContext context, Locate locate, int waits = 0)
    {
        if (context.Sender is not { } sender) return;
        if (_finder.Check(locate) is { } wrong)
        {
            context.Respond(new Located { Failure = wrong });
            return;
        }

        var map = _shared.State.Map!;
        var partition = map.Find(locate.Identity);
        if (_table.LeaderEpoch(partition.Id) is not { } leaderEpoch) AskLeader(context, sender, locate, partition);
        else if (locate.Kind == KvKind)
        {
            var pid = PID.FromAddress(context.System.Address, KeyspaceState.KvGrainId(partition, leaderEpoch.Term));
            context.Respond(_finder.Found(partition.Id, pid.Id, leaderEpoch with { Generation = partition.Generation }, active: true));
        }
        else Activate(context, sender, locate, partition, waits);
    }

    /// <summary>Activates the singletons of a partition that this node leads.</summary>
    void KeepSingletons(IContext context, uint partition)
    {
        foreach (var kind in _shared.Hosts.Singletons)
        {
            if (_shared.State.Map?.Find(GrainKinds.SingletonIdentity).Id == partition) Keep(context, kind);
        }
    }

    /// <summary>Activates a singleton, and retries until it is active or this node no longer leads its partition.</summary>
    void Keep(IContext context, string kind)
    {
        if (_shared.State.Map?.Find(GrainKinds.SingletonIdentity) is not { } partition || _table.LeaderEpoch(partition.Id) is null) return;
        if (!_shared.Hosts.OptionsOf(kind).IsSingleton) return; // The last node that had the kind is gone.
        var question = new Locate { Kind = kind, Identity = GrainKinds.SingletonIdentity, Forwarded = true };
        context.ReenterAfter(
            context.System.Root.RequestAsync<Located>(context.Self, question, _shared.Deadlines.After(_shared.Options.ActivationTimeout * 2)),
            async answer =>
        {
            if (answer.IsCompletedSuccessfully && (await answer).Failure is null) return;
            KeepLater(context, kind);
        });
    }

    void KeepLater(IContext context, string kind)
    {
        if (!_singletonRetries.Add(kind)) return;
        context.ReenterAfter(Task.Delay(SingletonPause, _shared.Time), () =>
        {
            _singletonRetries.Remove(kind);
            Keep(context, kind);
        });
    }

    void Activate(IContext context, PID sender, Locate locate, PartitionView partition, int waits)
    {
        var activation = _table.Find(locate.Kind, locate.Identity);
        if (activation is { State: ActivationState.Active })
        {
            // Verify a caller's report that the activation is gone, because a broken connection looks the same to the caller.
            var alive = locate.Refused is null || Epoch.From(locate.Refused) < activation.Epoch || IsAlive(context, activation);
            if (alive)
            {
                if (!locate.Peek) activation.Used(_shared.NowMs);
                if (activation.Pid is not null) _shared.Active.Add(activation);
                context.Respond(_finder.Found(activation));
                return;
            }

            End(context, activation, GrainEventKind.Deactivated, "its actor no longer exists");
            activation = null;
        }

        if (locate.Peek)
        {
            context.Respond(_finder.Found(partition.Id, activation?.Address.Id ?? "", activation?.Epoch ?? Epoch.None, active: false));
            return;
        }

        if (activation is null)
        {
            if (_evictor.MakeRoom(_table.Count) is { } full)
            {
                WaitForRoom(context, locate, waits, full);
                return;
            }

            activation = _table.Begin(locate.Kind, locate.Identity, partition.Id, _shared.NowMs);
            _waiting[activation] = [sender];
            if (!_shared.Kinds.Contains(locate.Kind) && _finder.PlainKind(locate.Kind) is { } plain)
                _plain.Begin(context, activation, plain, partition);
            else _replicated.Begin(context, activation, partition, locate.Caller);
            return;
        }

        var waiting = _waiting[activation];
        if (waiting.Count < _shared.Options.MaxWaiting) waiting.Add(sender);
        else
            context.Respond(new Located
            {
                Failure = Failures.NotExecuted(
                    ErrorCode.Overloaded,
                    $"{waiting.Count} requests are already waiting for {activation.Address} to activate; retry later"),
            });
    }

    void WaitForRoom(IContext context, Locate locate, int waits, Failure full)
    {
        if (waits < MaxWaitsForRoom)
        {
            context.ReenterAfter(Task.Delay(Evictor.Pause, _shared.Time), () => Answer(context, locate, waits + 1));
            return;
        }

        _shared.Rejections.Note(full);
        context.Respond(new Located { Failure = full });
    }

    /// <summary>Forwards the lookup to the leader's node.</summary>
    void AskLeader(IContext context, PID sender, Locate locate, PartitionView partition)
    {
        if (_finder.LeaderOf(locate, partition) is { } leader)
            context.ReenterAfter(_finder.AskAsync(leader, locate), async located => context.Send(sender, await located));
        else context.Respond(new Located { Failure = _shared.State.NotLeader(partition) });
    }

    void IActivationHost.Activated(IContext context, Activation activation, PID pid, GrainEventKind what, string reason)
    {
        if (!_table.Activated(activation))
        {
            context.System.Root.Stop(pid);
            return;
        }

        // A remote activation is counted on the node that hosts it.
        activation.IsCounted = activation.PlacedOn is null;
        if (activation.IsCounted) _shared.Statistics.Of(activation.Kind).Activated();
        if (activation.PlacedOn is not null || _shared.Kinds.Contains(activation.Kind))
        {
            activation.Pid = pid;
            _shared.Active.Add(activation);
        }
        else
        {
            // Only plain actors are watched. A watch costs memory, and a replicated grain reports its own end.
            _plainByPid[pid.Id] = activation;
            context.Watch(pid);
        }

        context.System.EventStream.Publish(new GrainEvent(what, activation.Kind, activation.Identity, activation.Epoch, reason));
        if (!_waiting.Remove(activation, out var waiting)) return;
        var found = _finder.Found(activation);
        foreach (var sender in waiting) context.Send(sender, found);
    }

    void IActivationHost.Failed(IContext context, Activation activation, Failure failure)
    {
        if (activation.State != ActivationState.Activating || !_table.End(activation)) return;
        Forget(context, activation, GrainEventKind.ActivationFailed, failure.Message, failure);
    }

    void End(IContext context, Activation activation, GrainEventKind what, string reason)
    {
        if (_table.End(activation)) Forget(context, activation, what, reason);
    }

    void Forget(IContext context, Activation activation, GrainEventKind what, string reason, Failure? failure = null)
    {
        _shared.Active.Remove(activation);
        _replicated.Ended(activation, mayLiveOn: false);
        if (activation.IsCounted) _shared.Statistics.Of(activation.Kind).Deactivated();
        if (activation.PlacedOn is not null) _shared.Placed.TryRemove(activation.Address.Id, out _);
        if (_plainByPid.Count > 0 && _plainByPid.Remove(activation.Address.Id)) _passivating.Remove(activation);
        context.System.EventStream.Publish(new GrainEvent(what, activation.Kind, activation.Identity, activation.Epoch, reason));
        if (what == GrainEventKind.Deactivated && _shared.Hosts.OptionsOf(activation.Kind).IsSingleton) KeepLater(context, activation.Kind);
        if (!_waiting.Remove(activation, out var waiting)) return;
        failure ??= Failures.NotExecuted(ErrorCode.NotLeader, reason);
        foreach (var sender in waiting) context.Send(sender, new Located { Failure = failure });
    }

    void Passivate(IContext context)
    {
        var (divisor, reason) = _table.Count * 10L >= _shared.Options.MaxActivations * 9L ? (8, "idle, and the node is near its activation limit")
            : _shared.Options.IsMemoryShort() ? (8, "idle, and memory is low")
            : (1, "idle");
        var shortestMs = (long)_shared.Hosts.ShortestIdle(_shared.Options.Idle).TotalMilliseconds / divisor;
        foreach (var activation in _table.IdleFor(shortestMs, _shared.NowMs))
        {
            var options = _shared.Hosts.OptionsOf(activation.Kind);
            if (options.IsSingleton) continue;
            var idleMs = (long)options.IdleOr(_shared.Options.Idle).TotalMilliseconds / divisor;
            if (_shared.NowMs - activation.LastUsedMs < idleMs) continue;
            Passivate(context, activation, new Passivate(idleMs, reason));
        }
    }

    void Passivate(IContext context, Activation activation, Passivate request)
    {
        var pid = PidOf(context, activation);
        if (activation.Pid is not null) context.Send(pid, request);
        // A plain actor drains its queue. Its entry stays until it has stopped, so that two instances never run concurrently.
        else if (_passivating.Add(activation)) context.Poison(pid);
    }

    static bool IsAlive(IContext context, Activation activation) =>
        !ReferenceEquals(context.System.ProcessRegistry.Get(PidOf(context, activation)), context.System.DeadLetter);

    static PID PidOf(IContext context, Activation activation) => PID.FromAddress(context.System.Address, activation.Address.Id);
}
