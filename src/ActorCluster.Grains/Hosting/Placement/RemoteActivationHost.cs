using ActorCluster.Keyspace.Actors;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// The <c>guests</c> actor, which hosts the activations that the leaders of partitions on other nodes have placed on this node
/// (<see cref="GrainPlacer"/>). Such a guest activation receives its messages from its leader and commits its turns there. It ends
/// when the leader unloads it, when the leader is lost, and when this node stops. An in-memory grain instead outlasts its leader, also if that was
/// this node: it waits among the <see cref="Orphans"/> until the next leader adopts it.
/// </summary>
sealed class RemoteActivationHost : IActor
{
    public const string ActorName = "guests";

    readonly GrainHost.Shared _shared;
    readonly Orphans _orphans;

    /// <summary>The guests by the names of their actors.</summary>
    readonly Dictionary<string, Guest> _guests = new(StringComparer.Ordinal);

    /// <summary>The guests that outlast their leaders.</summary>
    readonly Dictionary<(string Kind, string Identity), Guest> _survivors = [];

    EventStreamSubscription<object>? _removals;
    ITimer? _sweep;
    Evictor? _evictor;

    RemoteActivationHost(GrainHost.Shared shared, IContext context)
    {
        _shared = shared;
        _orphans = new Orphans(shared, context, (guest, reason) => End(context, guest, DeactivationReason.LeadershipLost, reason));
    }

    /// <summary>Ends a guest activation, which is named by the ID that its leader uses.</summary>
    internal sealed record Unload(string Id, DeactivationReason Reason, string Text);

    /// <summary>Passes on an in-memory grain of a partition that this node has stopped leading.</summary>
    internal sealed record Released(Activation Activation) : IIgnoreDeadLetterLogging;

    sealed class Sweep
    {
        public static readonly Sweep Instance = new();
    }

    public static PID Spawn(ActorSystem system, GrainHost.Shared shared) =>
        system.Root.SpawnNamed(
            Props.Empty.WithProducer((_, context) => new RemoteActivationHost(shared, context)).FailingTheNode(system, ActorName), ActorName);

    public static PID PidOf(ActorSystem system) => PID.FromAddress(system.Address, ActorName);

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                Start(context);
                break;
            case PlacedGrain { Survey: { } survey }:
                context.Respond(Survey(survey));
                break;
            case PlacedGrain { Host.AdoptsFrom: not null } request:
                context.Respond(Adopt(context, request.Id, request.Host));
                break;
            case LeaderMissing { Activation: var waiting } when _guests.ContainsKey(waiting.Address.Id):
                var lookup = new Locate { Kind = waiting.Kind, Identity = waiting.Identity };
                context.Request(PID.FromAddress(context.System.Address, GrainHost.ActorName), lookup);
                break;
            case Released released:
                TakeOver(context, released.Activation);
                break;
            case PlacedGrain { Host: not null } request:
                Take(context, request);
                break;
            case ActivationEnded ended:
                if (Forget(context, ended.Activation, ended.What, ended.Reason) is { } over) NotifyLeader(over, ended.What, ended.Reason);
                break;
            case Unload unload:
                UnloadGuest(context, unload);
                break;
            case RejoiningAfterRemoval removal:
                EndAll(context, DeactivationReason.NodeRemoved, $"this node was removed from the cluster: {removal.Reason}");
                break;
            case Evictor.Round:
                _evictor?.Run([.. _guests.Values.Select(g => g.Activation)], (idle, request) => context.Send(_guests[idle.Address.Id].Pid, request));
                break;
            case Sweep:
                VerifyIdleActivations(context);
                break;
            case Stopping:
                return StopAsync(context);
        }

        return Task.CompletedTask;
    }

    void Start(IContext context)
    {
        var (root, self) = (context.System.Root, context.Self);
        _removals = context.System.EventStream.Subscribe<RejoiningAfterRemoval>(removal => root.Send(self, removal));
        _evictor = new Evictor(_shared, context);
        var every = GrainOptions.Limited(_shared.Options.Idle);
        _sweep = _shared.Time.CreateTimer(_ => root.Send(self, Sweep.Instance), null, every, every);
    }

    void Take(IContext context, PlacedGrain request)
    {
        var (id, host, state) = (request.Id, request.Host, request.Host.State);
        var rejection = _guests.ContainsKey(id) ? null : CheckAdmission(state);
        if (rejection is not null || _guests.ContainsKey(id))
        {
            context.Respond(new PlacedReply { Failure = rejection });
            return;
        }

        var activation = new Activation(state.Kind, state.Identity, host.Partition, Epoch.From(state.Epoch), _shared.NowMs);
        activation.Survives = _shared.KeepsSurvivors(state.Kind);
        var stored = new StoredGrain(state.State, activation.Epoch, state.Version)
        {
            StateVersion = state.StateVersion,
            Reminders = Effects.ReminderSet.Of(state.Reminders),
        };
        if (_shared.Kinds.CheckStored(state.Kind, state.Identity, stored, host.FormerKind.Length > 0 ? host.FormerKind : null) is { } foreign)
        {
            _shared.FaultLog.NotActivated(state.Kind, state.Identity, foreign);
            context.Respond(new PlacedReply { Failure = foreign });
            return;
        }

        var (log, root, pid) = (new RemoteGrainLog(_shared, host.Leader, id), context.System.Root, PID.FromAddress(context.System.Address, id));
        if (host.HasRowsHeader)
            stored = stored with { Collections = log.OpenCollections(activation, host.RowsHeader, StopOf(root, pid)) };
        context.ReenterAfter(GrainInstanceFactory.MakeAsync(_shared, activation, stored, host.Partition), async making =>
        {
            var (turns, failure) = await making;
            failure ??= _shared.State.Fence;
            if (failure is not null || _guests.ContainsKey(id)) GrainInstanceFactory.Discard(turns?.Grain);
            else Spawn(context, id, host, activation, turns!, log);
            context.Respond(new PlacedReply { Failure = failure });
        });
    }

    /// <summary>This is a separate method, so that the activation does not keep the variables of <see cref="Take"/> alive.</summary>
    static Action StopOf(IRootContext root, PID pid) => () => root.Stop(pid);

    Failure? CheckAdmission(GrainState state)
    {
        if (_shared.State.Fence is { } fence) return fence;
        if (!_shared.Kinds.Contains(state.Kind))
            return DeploymentFailures.Of(ErrorCode.UnknownKind, $"kind '{state.Kind}' is not registered on node {_shared.NodeName}");
        return _evictor?.MakeRoom(_guests.Count);
    }

    void Spawn(IContext context, string id, HostGrain host, Activation activation, GrainTurns turns, IGrainLog log)
    {
        var (root, self) = (context.System.Root, context.Self);
        var pid = root.SpawnNamed(ReplicatedGrainActor.PropsOf(activation, turns, log, _shared.Execution, self), id);
        Attach(context, Add(context, activation, pid), host.Leader, id, log);
        _shared.Statistics.Of(activation.Kind).Activated();
        var what = host.State.Version > 0 ? GrainEventKind.Reactivated : GrainEventKind.Activated;
        context.System.EventStream.Publish(
            new GrainEvent(what, activation.Kind, activation.Identity, activation.Epoch, $"placed here by {host.Leader}"));
    }

    Guest Add(IContext context, Activation activation, PID pid)
    {
        var guest = new Guest(activation, pid);
        _guests.Add(pid.Id, guest);
        _shared.GuestCount = _guests.Count;
        activation.State = ActivationState.Active;
        if (!activation.Survives) return guest;
        if (_survivors.TryGetValue((activation.Kind, activation.Identity), out var older))
            End(context, older, DeactivationReason.LeadershipLost, "another activation has replaced it");
        return _survivors[(activation.Kind, activation.Identity)] = guest;
    }

    void Attach(IContext context, Guest guest, string address, string id, IGrainLog log)
    {
        var (root, self) = (context.System.Root, context.Self);
        var lost = new Unload(id, DeactivationReason.LeadershipLost, $"its partition's leader at {address} was lost");
        var life = _shared.State.Members.FindByAddress(address) is { } leader ? _shared.Lives.Of(leader) : default;
        guest.Leader = new GuestLeader(address, id, log, life.UnsafeRegister(_ => root.Send(self, lost), null));
    }

    void Detach(Guest guest)
    {
        if (guest.Leader is not { } leader) return;
        leader.Life.Unregister();
        _shared.Adopted.TryRemove(leader.Id, out _);
    }

    void Orphan(Guest guest)
    {
        Detach(guest);
        guest.Leader = null;
        _orphans.Add(guest);
    }

    void TakeOver(IContext context, Activation released) =>
        Orphan(Add(context, released, PID.FromAddress(context.System.Address, released.Address.Id)));

    PlacedReply Survey(SurveySurvivors survey)
    {
        _orphans.NoteLeader(survey);
        var surveyed = _survivors.Values.Where(guest => Orphans.IsSurveyed(survey, guest.Activation, guest.Epoch)).ToList();
        surveyed.ForEach(Orphan);
        return new PlacedReply { HasSurvivors = surveyed.Count > 0 };
    }

    PlacedReply Adopt(IContext context, string id, HostGrain host)
    {
        var epoch = Epoch.From(host.State.Epoch);
        var guest = _survivors.GetValueOrDefault((host.State.Kind, host.State.Identity));
        if (_orphans.IsSuperseded(host.State.Identity, epoch) || guest?.Epoch >= epoch)
            return new PlacedReply { Failure = Failures.NotExecuted(ErrorCode.StaleEpoch, $"{id} has a later leader") };
        var isOutdated = guest?.Epoch < Epoch.From(host.AdoptsFrom);
        if (guest is null || isOutdated)
        {
            if (guest is not null) End(context, guest, DeactivationReason.LeadershipLost, "another activation may have replaced it");
            return new PlacedReply { Failure = Failures.NotExecuted(ErrorCode.NotFound, $"{id} is not here"), HasSurvivors = _orphans.Count > 0 };
        }

        var log = new RemoteGrainLog(_shared, host.Leader, id);
        Detach(guest);
        Attach(context, guest, host.Leader, id, log);
        guest.Epoch = epoch;
        _orphans.Remove(guest);
        context.Send(guest.Pid, new Adopted(id, epoch, log));
        _shared.Adopted[id] = guest.Pid;
        return new PlacedReply();
    }

    void UnloadGuest(IContext context, Unload unload)
    {
        var name = _shared.Adopted.GetValueOrDefault(unload.Id)?.Id ?? unload.Id;
        if (!_guests.TryGetValue(name, out var guest) || guest.Leader?.Id != unload.Id) return;
        if (guest.Activation.Survives && unload.Reason == DeactivationReason.LeadershipLost) Orphan(guest);
        else End(context, guest, unload.Reason, unload.Text);
    }

    void End(IContext context, Guest guest, DeactivationReason why, string reason)
    {
        guest.Activation.Reason = why;
        context.System.Root.Stop(guest.Pid);
        Forget(context, guest.Activation, GrainEventKind.Deactivated, reason);
    }

    void EndAll(IContext context, DeactivationReason why, string reason)
    {
        foreach (var guest in _guests.Values.ToArray())
        {
            End(context, guest, why, reason);
            NotifyLeader(guest, GrainEventKind.Deactivated, reason);
        }
    }

    /// <returns>The removed guest, or null if this node did not host it.</returns>
    Guest? Forget(IContext context, Activation activation, GrainEventKind what, string reason)
    {
        if (!_guests.Remove(activation.Address.Id, out var guest)) return null;
        _shared.GuestCount = _guests.Count;
        if (activation.Survives) _survivors.Remove((activation.Kind, activation.Identity));
        _orphans.Remove(guest);
        Detach(guest);
        _shared.Statistics.Of(activation.Kind).Deactivated();
        context.System.EventStream.Publish(new GrainEvent(what, activation.Kind, activation.Identity, activation.Epoch, reason));
        return guest;
    }

    /// <summary>Notifies the leader that a guest has ended. If the notification is lost, the leader finds out with the next call.</summary>
    void NotifyLeader(Guest guest, GrainEventKind what, string reason)
    {
        if (guest.Leader is not { } leader) return;
        var ended = new PlacedGrain { Id = leader.Id, Ended = new GrainEnded { Text = reason, Idle = what == GrainEventKind.Passivated } };
        _ = _shared.Links.AskAsync(leader.Address, new LinkMessage { PlacedGrain = ended }, _shared.Options.ActivationTimeout, CancellationToken.None)
            .AsTask();
    }

    /// <summary>
    /// Checks long-idle guests with their leader. The leader normally unloads idle activations. If it has not done so for a long time, it may have
    /// dropped the activation, and its unload request may have been lost.
    /// </summary>
    void VerifyIdleActivations(IContext context)
    {
        foreach (var guest in _guests.Values.ToArray())
        {
            var idle = _shared.Kinds.OptionsOf(guest.Activation.Kind).Idle ?? _shared.Options.Idle;
            if (guest.Leader is not { } leader || _shared.NowMs - guest.Activation.LastUsedMs < 2 * idle.TotalMilliseconds) continue;
            var read = leader.Log.ReadVersionAsync(null, 0, _shared.Deadlines.After(_shared.Options.RequestTimeout));
            context.ReenterAfter(read.AsTask(), async looked =>
            {
                if ((await looked).Failure is { } failure)
                    UnloadGuest(context, new Unload(leader.Id, DeactivationReason.LeadershipLost, failure.Message));
                else guest.Activation.Used(_shared.NowMs);
            });
        }
    }

    async Task StopAsync(IContext context)
    {
        _removals?.Unsubscribe();
        _sweep?.Dispose();
        _evictor?.Dispose();
        var pids = _guests.Values.Where(g => g.Activation.HasDeactivationWork).Select(g => g.Pid).ToArray();
        EndAll(context, DeactivationReason.NodeStopping, "the node is stopping");
        await _shared.PendingDeactivations.EndedAsync(pids.Select(context.System.Root.StopAsync), _shared.Options.ActivationTimeout, _shared.Time);
    }
}
