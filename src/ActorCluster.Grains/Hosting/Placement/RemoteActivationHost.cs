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
/// when the leader unloads it, when the leader is lost, and when this node stops.
/// </summary>
sealed class RemoteActivationHost(GrainHost.Shared shared) : IActor
{
    public const string ActorName = "guests";

    readonly Dictionary<string, Guest> _guests = new(StringComparer.Ordinal);
    EventStreamSubscription<object>? _removals;
    ITimer? _sweep;
    Evictor? _evictor;

    /// <summary>Ends a guest activation.</summary>
    internal sealed record Unload(string Id, DeactivationReason Reason, string Text);

    sealed record Guest(Activation Activation, PID Pid, string Leader, IGrainLog Log)
    {
        public CancellationTokenRegistration LeaderLife { get; set; }
    }

    sealed class Sweep
    {
        public static readonly Sweep Instance = new();
    }

    public static PID Spawn(ActorSystem system, GrainHost.Shared shared) =>
        system.Root.SpawnNamed(Props.FromProducer(() => new RemoteActivationHost(shared)).FailingTheNode(system, ActorName), ActorName);

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                Start(context);
                break;
            case PlacedGrain { Host: not null } request:
                Take(context, request);
                break;
            case ActivationEnded ended:
                if (Forget(context, ended.Activation, ended.What, ended.Reason) is { } over) NotifyLeader(over, ended.What, ended.Reason);
                break;
            case Unload unload:
                if (_guests.TryGetValue(unload.Id, out var guest)) End(context, guest, unload.Reason, unload.Text);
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
        _evictor = new Evictor(shared, context);
        _sweep = shared.Time.CreateTimer(_ => root.Send(self, Sweep.Instance), null, shared.Options.Idle, shared.Options.Idle);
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

        var activation = new Activation(state.Kind, state.Identity, host.Partition, Epoch.From(state.Epoch), shared.NowMs);
        var stored = new StoredGrain(state.State, activation.Epoch, state.Version)
        {
            StateVersion = state.StateVersion,
            Reminders = Effects.ReminderSet.Of(state.Reminders),
        };
        if (shared.Kinds.CheckStored(state.Kind, state.Identity, stored, host.FormerKind.Length > 0 ? host.FormerKind : null) is { } foreign)
        {
            shared.FaultLog.NotActivated(state.Kind, state.Identity, foreign);
            context.Respond(new PlacedReply { Failure = foreign });
            return;
        }

        var (log, root, pid) = (new RemoteGrainLog(shared, host.Leader, id), context.System.Root, PID.FromAddress(context.System.Address, id));
        if (host.HasRowsHeader)
            stored = stored with { Collections = log.OpenCollections(activation, host.RowsHeader, StopOf(root, pid)) };
        context.ReenterAfter(GrainInstanceFactory.MakeAsync(shared, activation, stored, host.Partition), async making =>
        {
            var (turns, failure) = await making;
            failure ??= shared.State.Fence;
            if (failure is not null || _guests.ContainsKey(id)) GrainInstanceFactory.Discard(turns?.Grain);
            else Spawn(context, id, host, activation, turns!, log);
            context.Respond(new PlacedReply { Failure = failure });
        });
    }

    /// <summary>This is a separate method, so that the activation does not keep the variables of <see cref="Take"/> alive.</summary>
    static Action StopOf(IRootContext root, PID pid) => () => root.Stop(pid);

    Failure? CheckAdmission(GrainState state)
    {
        if (shared.State.Fence is { } fence) return fence;
        if (!shared.Kinds.Contains(state.Kind))
            return DeploymentFailures.Of(ErrorCode.UnknownKind, $"kind '{state.Kind}' is not registered on node {shared.NodeName}");
        return _evictor?.MakeRoom(_guests.Count);
    }

    void Spawn(IContext context, string id, HostGrain host, Activation activation, GrainTurns turns, IGrainLog log)
    {
        var (root, self) = (context.System.Root, context.Self);
        var pid = root.SpawnNamed(ReplicatedGrainActor.PropsOf(activation, turns, log, shared.Execution, self), id);
        var guest = new Guest(activation, pid, host.Leader, log);
        _guests.Add(id, guest);
        shared.GuestCount = _guests.Count;
        activation.State = ActivationState.Active;
        if (shared.State.Members.FindByAddress(host.Leader) is { } leader)
            guest.LeaderLife = shared.Lives.Of(leader).UnsafeRegister(
                _ => root.Send(self, new Unload(id, DeactivationReason.LeadershipLost, $"its partition's leader, {leader.Name}, was lost")),
                null);
        shared.Statistics.Of(activation.Kind).Activated();
        var what = host.State.Version > 0 ? GrainEventKind.Reactivated : GrainEventKind.Activated;
        context.System.EventStream.Publish(
            new GrainEvent(what, activation.Kind, activation.Identity, activation.Epoch, $"placed here by {host.Leader}"));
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
        shared.GuestCount = _guests.Count;
        guest.LeaderLife.Unregister();
        shared.Statistics.Of(activation.Kind).Deactivated();
        context.System.EventStream.Publish(new GrainEvent(what, activation.Kind, activation.Identity, activation.Epoch, reason));
        return guest;
    }

    /// <summary>Notifies the leader that a guest has ended. If the notification is lost, the leader finds out with the next call.</summary>
    void NotifyLeader(Guest guest, GrainEventKind what, string reason)
    {
        var ended =
            new PlacedGrain { Id = guest.Activation.Address.Id, Ended = new GrainEnded { Text = reason, Idle = what == GrainEventKind.Passivated } };
        _ = shared.Links.AskAsync(guest.Leader, new LinkMessage { PlacedGrain = ended }, shared.Options.ActivationTimeout, CancellationToken.None)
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
            var idle = shared.Kinds.OptionsOf(guest.Activation.Kind).Idle ?? shared.Options.Idle;
            if (shared.NowMs - guest.Activation.LastUsedMs < 2 * idle.TotalMilliseconds) continue;
            context.ReenterAfter(guest.Log.ReadVersionAsync(null, 0, shared.Deadlines.After(shared.Options.RequestTimeout)).AsTask(), async looked =>
            {
                if ((await looked).Failure is { } failure) End(context, guest, DeactivationReason.LeadershipLost, failure.Message);
                else guest.Activation.Used(shared.NowMs);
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
        await shared.PendingDeactivations.EndedAsync(pids.Select(context.System.Root.StopAsync), shared.Options.ActivationTimeout, shared.Time);
    }
}
