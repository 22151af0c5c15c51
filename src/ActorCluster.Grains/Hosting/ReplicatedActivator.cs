using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

/// <summary>Receives the outcome of activation attempts.</summary>
interface IActivationHost
{
    /// <summary>Called when the activation is ready to accept messages.</summary>
    void Activated(IContext context, Activation activation, PID pid, GrainEventKind what, string reason);

    /// <summary>Called when the activation has failed.</summary>
    void Failed(IContext context, Activation activation, Failure failure);
}

/// <summary>
/// Activates replicated grains of the partitions that this node leads, either locally or on the node that <see cref="GrainPlacer"/> chooses.
/// </summary>
sealed class ReplicatedActivator(GrainHost.Shared shared, IActivationHost host)
{
    /// <summary>A dismissal matters only for the moment in which its grain waits for a leader, so old ones can be forgotten.</summary>
    const int MaxDismissed = 4096;

    readonly GrainPlacer _placer = new(shared);
    readonly Dictionary<uint, SurvivorSearch> _searches = [];

    /// <summary>The nodes of the in-memory grains that run elsewhere.</summary>
    readonly Dictionary<Activation, HostingNode> _places = [];

    /// <summary>The in-memory grains that an operator has deactivated, and that their next activation must not continue.</summary>
    readonly HashSet<(string Kind, string Identity)> _dismissed = [];

    public void LeadershipEnded(uint partition)
    {
        _searches.Remove(partition);
        _dismissed.Clear();
    }

    /// <summary>Keeps a grain from being adopted, wherever it waits.</summary>
    public void Dismiss(string kind, string identity)
    {
        if (!shared.KeepsSurvivors(kind)) return;
        if (_dismissed.Count == MaxDismissed) _dismissed.Clear();
        _dismissed.Add((kind, identity));
    }

    /// <param name="activation">An activation that has ended.</param>
    /// <param name="mayLiveOn">Whether its node, if that is another one, may still have it.</param>
    public void Ended(Activation activation, bool mayLiveOn)
    {
        if (!_places.Remove(activation, out var place) || !mayLiveOn) return;
        if (_searches.TryGetValue(activation.Partition, out var search) && search.Leader < activation.Epoch)
            search.NoteUnconfirmed(activation, place.Member);
    }

    /// <param name="context">The host's actor context.</param>
    /// <param name="activation">The activation to start.</param>
    /// <param name="partition">The partition that holds the grain's state.</param>
    /// <param name="caller">The address of the calling node, or empty for a client's call.</param>
    public void Begin(IContext context, Activation activation, PartitionView partition, string caller)
    {
        if (shared.State.Replica(partition.Group) is not { } replica)
        {
            host.Failed(context, activation, NoReplica(shared, partition));
            return;
        }

        activation.Survives = shared.KeepsSurvivors(activation.Kind);
        var deadline = shared.Deadlines.After(shared.Options.ActivationTimeout);
        var read = replica.ReadForUseAsync(
            activation.Kind, activation.Identity, machine => Read(machine.Part<GrainStatePart>(), activation), deadline);
        context.ReenterAfter(read.AsTask(), async done =>
        {
            var ((stored, found), failure) = await done;
            if (activation.State != ActivationState.Activating) return;
            if (found.Locked is { } locked)
            {
                BeginAfter(context, activation, locked, () => Begin(context, activation, partition, caller));
                return;
            }

            var (kind, identity) = (activation.Kind, activation.Identity);
            if (shared.Kinds.Contains(kind)) failure ??= shared.Kinds.CheckStored(kind, identity, stored, found.FormerKind);
            if (failure?.Code == ErrorCode.ActivationFailed) shared.FaultLog.NotActivated(kind, identity, failure);
            var start = new Start(activation, partition.Root, stored, new LocalGrainLog(replica, activation));
            if (failure is not null) host.Failed(context, activation, failure);
            else if (found.Fences is { } fences) Adopt(fences);
            else Create();

            void Adopt(Protocol.Grains.SurvivorFences fences)
            {
                var mayContinue = !_dismissed.Remove((kind, identity));
                Place(context, start, () => SearchOf(activation, replica).AdoptAsync(activation, fences, mayContinue), Create);
            }

            void Create()
            {
                if (_placer.Plan(activation, start.Stored, caller, found.FormerKind) is not { } plan) StartHere(context, start);
                else Place(context, start, () => _placer.PlaceAsync(plan, activation, start.Root, start.Stored), () => StartHere(context, start));
            }
        });
    }

    public static Failure NoReplica(GrainHost.Shared shared, PartitionView partition) =>
        Failures.NotExecuted(ErrorCode.NotLeader, $"node {shared.NodeName} holds no replica of partition {partition.Id}");

    /// <summary>Resolves the lock that an earlier activation has left. No activation begins on a locked grain, whose state is not known.</summary>
    void BeginAfter(IContext context, Activation activation, Protocol.Grains.GrainLock locked, Action begin)
    {
        var settled = shared.Transactions.Locks.SettleAsync([locked], aborts: true, shared.Deadlines.After(shared.Options.ActivationTimeout));
        context.ReenterAfter(settled, async done =>
        {
            if (activation.State != ActivationState.Activating) return;
            if (await done is { } failure) host.Failed(context, activation, failure);
            else begin();
        });
    }

    (StoredGrain, Found) Read(GrainStatePart grains, Activation activation)
    {
        var (kind, identity) = (activation.Kind, activation.Identity);
        var fences = activation.Survives ? grains.SurvivorFences : null;
        return (grains.Open(kind, identity), new Found(grains.Locks.Find(kind, identity), _placer.FormerKind(grains, kind, identity), fences));
    }

    SurvivorSearch SearchOf(Activation activation, PartitionReplica replica)
    {
        var leader = activation.Epoch with { Activation = 0 };
        if (_searches.TryGetValue(activation.Partition, out var known) && known.Leader == leader) return known;
        return _searches[activation.Partition] = new SurvivorSearch(shared, replica, shared.State.HashesOf(replica) ?? replica.Place.Range, leader);
    }

    void StartHere(IContext context, Start start) =>
        context.ReenterAfter(GrainInstanceFactory.MakeAsync(shared, start.Activation, start.Stored, start.Root), async making =>
        {
            var (turns, failure) = await making;
            var activation = start.Activation;
            if (turns is null)
            {
                host.Failed(context, activation, failure!);
            }
            else if (activation.State != ActivationState.Activating)
            {
                GrainInstanceFactory.Discard(turns.Grain);
            }
            else
            {
                var pid = context.System.Root.SpawnNamed(
                    ReplicatedGrainActor.PropsOf(activation, turns, start.Log, shared.Execution, context.Self), activation.Address.Id);
                host.Activated(context, activation, pid, start.Event, "requested");
            }
        });

    /// <summary>Lets a function find the node of an activation, and continues with <paramref name="otherwise"/> if it finds none.</summary>
    void Place(IContext context, Start start, Func<Task<(HostingNode? Place, Failure? Failure)>> find, Action otherwise)
    {
        // Register the activation before another node hosts it, because its first turn may commit before that node's response arrives. The entry is
        // removed when the activation ends.
        var activation = start.Activation;
        activation.PlacedOn = "";
        var collections = start.Stored.Collections?.Source.Rows is { } rows ? new LentCollections(rows, activation, shared) : null;
        var placed = shared.Placed[activation.Address.Id] = new PlacedActivation(start.Log, collections);
        context.ReenterAfter(find(), async finding =>
        {
            var (place, failure) = await finding;
            if (activation.State != ActivationState.Activating) return; // The remote activation finds out that it may not commit.
            if (failure is not null)
            {
                host.Failed(context, activation, failure);
                return;
            }

            if (place is null)
            {
                activation.PlacedOn = null;
                shared.Placed.TryRemove(activation.Address.Id, out _);
                otherwise();
                return;
            }

            activation.PlacedOn = place.Node;
            if (activation.Survives) _places[activation] = place;
            var pid = context.System.Root.SpawnNamed(
                PlacedGrainActor.PropsOf(activation, place, placed, shared, context.Self), activation.Address.Id);
            host.Activated(context, activation, pid, start.Event, place.IsAdopted ? $"it continues on {place.Node}" : $"requested, on {place.Node}");
        });
    }

    /// <summary>What else the partition stores for a grain. Only a grain that can outlast a leader has <paramref name="Fences"/>.</summary>
    readonly record struct Found(Protocol.Grains.GrainLock? Locked, string? FormerKind, Protocol.Grains.SurvivorFences? Fences);

    /// <summary>What an activation begins from, on whichever node. <paramref name="Root"/> is the root of its partition.</summary>
    sealed record Start(Activation Activation, uint Root, StoredGrain Stored, LocalGrainLog Log)
    {
        public GrainEventKind Event => Stored.Version > 0 ? GrainEventKind.Reactivated : GrainEventKind.Activated;
    }
}
