using ActorCluster.Keyspace;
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
    readonly GrainPlacer _placer = new(shared);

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

        var (kind, identity) = (activation.Kind, activation.Identity);
        var read = replica.ReadForUseAsync(
            kind,
            identity,
            m => (
                m.Part<GrainStatePart>().Open(kind, identity),
                (m.Part<GrainStatePart>().Locks.Find(kind, identity), _placer.FormerKind(m.Part<GrainStatePart>(), kind, identity))),
            shared.Deadlines.After(shared.Options.ActivationTimeout));
        context.ReenterAfter(read.AsTask(), async done =>
        {
            var ((stored, (locked, formerKind)), failure) = await done;
            if (activation.State != ActivationState.Activating) return;
            if (locked is not null)
            {
                BeginAfter(context, activation, locked, () => Begin(context, activation, partition, caller));
                return;
            }

            if (shared.Kinds.Contains(kind)) failure ??= shared.Kinds.CheckStored(kind, identity, stored, formerKind);
            if (failure?.Code == ErrorCode.ActivationFailed) shared.FaultLog.NotActivated(kind, identity, failure);
            var log = new LocalGrainLog(replica, activation);
            if (failure is not null) host.Failed(context, activation, failure);
            else if (_placer.Plan(activation, stored, caller, formerKind) is { } plan) Place(context, activation, partition.Root, stored, log, plan);
            else StartHere(context, activation, partition.Root, stored, log);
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

    void StartHere(IContext context, Activation activation, uint root, StoredGrain stored, LocalGrainLog log) =>
        context.ReenterAfter(GrainInstanceFactory.MakeAsync(shared, activation, stored, root), async making =>
        {
            var (turns, failure) = await making;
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
                    ReplicatedGrainActor.PropsOf(activation, turns, log, shared.Execution, context.Self), activation.Address.Id);
                host.Activated(context, activation, pid, stored.Version > 0 ? GrainEventKind.Reactivated : GrainEventKind.Activated, "requested");
            }
        });

    void Place(IContext context, Activation activation, uint root, StoredGrain stored, LocalGrainLog log, PlacementPlan plan)
    {
        // Register the activation before another node hosts it, because its first turn may commit before that node's response arrives. The entry is
        // removed when the activation ends.
        activation.PlacedOn = "";
        var collections = stored.Collections?.Source.Rows is { } rows ? new LentCollections(rows, activation, shared) : null;
        shared.Placed[activation.Address.Id] = new PlacedActivation(log, collections);
        context.ReenterAfter(_placer.PlaceAsync(plan, activation, root, stored), async placing =>
        {
            var (place, failure) = await placing;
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
                StartHere(context, activation, root, stored, log);
                return;
            }

            activation.PlacedOn = place.Node;
            var self = context.Self;
            var pid = context.System.Root.SpawnNamed(
                Props.FromProducer(() => new PlacedGrainActor(activation, place, shared, self)),
                activation.Address.Id);
            host.Activated(
                context, activation, pid, stored.Version > 0 ? GrainEventKind.Reactivated : GrainEventKind.Activated, $"requested, on {place.Node}");
        });
    }
}
