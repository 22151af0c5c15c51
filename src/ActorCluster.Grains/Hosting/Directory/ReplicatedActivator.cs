using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using Proto;
using ActivatedClusterKind = Proto.Cluster.ActivatedClusterKind;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>Receives the outcome of activation attempts.</summary>
interface IActivationOutcomes
{
    /// <summary>Called when the activation is ready to accept messages.</summary>
    void Activated(Activation activation, PID pid, GrainEventKind what, string reason);

    /// <summary>Called when the activation has failed.</summary>
    void Failed(Activation activation, Failure failure);
}

/// <summary>
/// Activates the virtual actors of the partitions that this node leads. It reads the grain, finds its node, and has the
/// <see cref="ActivationHost"/> there start it: on this node with a method call, and on any other through an <see cref="Attachment"/>.
/// </summary>
sealed class ReplicatedActivator(
    IContext context, NodeContext node, ExecutionServices execution, GrainKinds kinds, KindHosts hosts, ActivationHost host, GrainPlacer placer,
    SurvivorSearches survivors, DirectoryIndex directory, HostLosses losses, IGrainLocks locks, PlainActors plain)
{
    public static Failure NoReplica(NodeContext node, PartitionView partition) =>
        Failures.NotExecuted(ErrorCode.NotLeader, $"node {node.Name} holds no replica of partition {partition.Id}");

    /// <param name="activation">The activation to start.</param>
    /// <param name="partition">The partition that holds the grain's state.</param>
    /// <param name="caller">The address of the calling node, or empty for a client's call.</param>
    /// <param name="outcomes">Receives the result.</param>
    public void Begin(Activation activation, PartitionView partition, string caller, IActivationOutcomes outcomes)
    {
        if (node.State.Replica(partition.Group) is not { } replica)
        {
            outcomes.Failed(activation, NoReplica(node, partition));
            return;
        }

        var (kind, identity) = (activation.Kind, activation.Identity);
        activation.Survives = hosts.KeepsSurvivors(kind);
        var deadline = node.Deadlines.After(node.Options.ActivationTimeout);
        var read = replica.ReadForUseAsync(kind, identity, machine => Read(machine, activation), deadline);
        context.ReenterAfter(read.AsTask(), async done =>
        {
            var ((stored, found), failure) = await done;
            if (activation.State != ActivationState.Activating) return;
            if (found.Locked is { } locked)
            {
                BeginAfter(activation, locked, outcomes, () => Begin(activation, partition, caller, outcomes));
                return;
            }

            if (hosts.HasCode(kind)) failure ??= kinds.CheckStored(kind, identity, stored, found.FormerKind);
            if (failure?.Code == ErrorCode.ActivationFailed) node.FaultLog.NotActivated(kind, identity, failure);
            var log = new LocalGrainLog(replica, activation, stored.ConfirmedVersion, found.AppliedIndex);
            var start = new Start(activation, partition.Root, stored, log, caller, found.FormerKind, outcomes);
            if (failure is not null) outcomes.Failed(activation, failure);
            else if (found.Fences is { } fences) Place(start, placed => survivors.AdoptAsync(placed, fences), otherwise: () => Create(start));
            else Create(start);
        });
    }

    /// <summary>Adopts the plain virtual actor that an earlier leader has left on any node, or starts a new one.</summary>
    /// <param name="activation">The activation.</param>
    /// <param name="partition">Its partition.</param>
    /// <param name="kind">Its kind, or null if only other nodes have that.</param>
    /// <param name="outcomes">Receives the result.</param>
    public void BeginPlain(Activation activation, PartitionView partition, ActivatedClusterKind? kind, IActivationOutcomes outcomes)
    {
        if (node.State.Replica(partition.Group) is not { } replica)
        {
            outcomes.Failed(activation, NoReplica(node, partition));
            return;
        }

        activation.Survives = hosts.KeepsPlainSurvivors;
        var start = new Start(activation, partition.Root, StoredGrain.New, new LocalGrainLog(replica, activation), "", null, outcomes);
        if (!activation.Survives)
        {
            CreatePlain(start, partition, kind);
            return;
        }

        var deadline = node.Deadlines.After(node.Options.ActivationTimeout);
        var read = replica.ReadAsync(activation.Identity, static machine => machine.Part<GrainStatePart>().SurvivorFences, deadline);
        context.ReenterAfter(read.AsTask(), async done =>
        {
            var (fences, failure) = await done;
            if (activation.State != ActivationState.Activating) return;
            if (failure is not null) outcomes.Failed(activation, failure);
            else Place(start, placed => survivors.AdoptAsync(placed, fences!), otherwise: () => CreatePlain(start, partition, kind));
        });
    }

    /// <summary>
    /// Starts a new plain actor. It stays on its node for life, so it starts on the one that is meant to lead its partition. Otherwise, the first
    /// leaders after a cold start would keep most actors.
    /// </summary>
    void CreatePlain(Start start, PartitionView partition, ActivatedClusterKind? kind)
    {
        var activation = start.Activation;
        var candidates = hosts.PlainHosts(activation.Kind);
        if (kind is not null)
        {
            candidates.RemoveAll(member =>
                member.Uid != partition.PreferredLeader || member is not { State: MemberState.Up, IsImpaired: false }
                || survivors.IsFenced(activation, member));
        }

        if (kind is not null && candidates.Count == 0) StartPlainHere();
        else Place(start, placed => placer.PlacePlainAsync(candidates, placed, start.Root, mayRunHere: kind is not null), StartPlainHere);

        void StartPlainHere() => plain.Start(activation, kind!, new PlainReplyGate(activation, start.Log.Replica, node), start.Report);
    }

    /// <summary>Resolves the lock that an earlier activation has left. No activation begins on a locked grain, whose state is not known.</summary>
    void BeginAfter(Activation activation, Protocol.Grains.GrainLock locked, IActivationOutcomes outcomes, Action begin)
    {
        var settled = locks.SettleAsync([locked], aborts: true, node.Deadlines.After(node.Options.ActivationTimeout));
        context.ReenterAfter(settled, async done =>
        {
            if (activation.State != ActivationState.Activating) return;
            if (await done is { } failure) outcomes.Failed(activation, failure);
            else begin();
        });
    }

    (StoredGrain, Found) Read(PartitionStateMachine machine, Activation activation)
    {
        var (grains, kind, identity) = (machine.Part<GrainStatePart>(), activation.Kind, activation.Identity);
        var fences = activation.Survives ? grains.SurvivorFences : null;
        var found = new Found(grains.Locks.Find(kind, identity), placer.FormerKind(grains, kind, identity), fences, machine.AppliedIndex);
        return (grains.Open(kind, identity), found);
    }

    /// <summary>Starts a new instance of the grain.</summary>
    void Create(Start start)
    {
        var activation = start.Activation;
        if (placer.Plan(activation, start.Stored, start.Caller, start.FormerKind) is not { } plan)
        {
            StartHere(start);
            return;
        }

        // The first application node may have attached just now. A later leader would not know that it must be fenced.
        if (activation.Survives && !survivors.HasFencedApplications(activation))
            plan.Candidates.RemoveAll(candidate => ApplicationAddress.Is(candidate.Address));
        Place(start, placed => placer.PlaceAsync(plan, placed, start.Root, start.Stored), otherwise: () => StartHere(start));
    }

    void StartHere(Start start)
    {
        var activation = start.Activation;
        host.Add(activation, runsHere: true);
        host.Start(activation, start.Stored, start.Root, start.Log, start.Report);
    }

    /// <summary>Lets a function find the node of an activation, and continues with <paramref name="otherwise"/> if it finds none.</summary>
    void Place(Start start, Func<PlacedActivation, Task<(Member? Host, Failure? Failure)>> find, Action otherwise)
    {
        // Register the activation before another node hosts it, because its first turn may commit before that node's response arrives. The entry is
        // removed when the activation ends.
        var activation = start.Activation;
        activation.PlacedOn = "";
        var collections = start.Stored.Collections?.Source.Rows is { } rows ? new LentCollections(rows, activation, node) : null;
        var placed = directory.Placed[activation.Address.Id] = new PlacedActivation(activation, start.Log, collections);
        context.ReenterAfter(find(placed), async finding =>
        {
            var (member, failure) = await finding;
            if (activation.State != ActivationState.Activating) return; // The remote activation finds out that it may not commit.
            if (failure is not null)
            {
                start.Outcomes.Failed(activation, failure);
            }
            else if (member is null)
            {
                activation.PlacedOn = null;
                directory.Placed.TryRemove(activation.Address.Id, out _);
                otherwise();
            }
            else
            {
                var reason = placed.IsAdopted ? $"it continues on {member.Name}" : $"requested, on {member.Name}";
                start.Outcomes.Activated(activation, SpawnProxy(placed, member), start.Event, reason);
            }
        });
    }

    PID SpawnProxy(PlacedActivation placed, Member member)
    {
        var (activation, catalog) = (placed.Activation, hosts.Catalog);
        activation.PlacedOn = member.Name;
        if (catalog.Of(member)?.Build is { } build && build != catalog.Own.Build) activation.PlacedVersion = build.Manifest.Version;
        if (activation.Survives) survivors.Placed(activation, member);

        // Callers cannot reach an application node, and only the leader can count all calls against MaxCalls.
        var takesDirectCalls = activation.Survives && !placed.Host!.IsApplication && hosts.OptionsOf(activation.Kind).MaxCalls is null;
        if (takesDirectCalls) activation.DirectAddress = member.Address;
        host.Add(activation, runsHere: false);
        var props = PlacedGrainActor.PropsOf(
            placed, reportEnd => new PlacedLink(placed, execution, kinds, hosts, losses, reportEnd), execution.Memory, context.Self);
        return context.System.Root.SpawnNamed(props, activation.Address.Id);
    }

    /// <summary>What else the partition stores for a grain. Only a grain that can outlast a leader has <paramref name="Fences"/>.</summary>
    readonly record struct Found(Protocol.Grains.GrainLock? Locked, string? FormerKind, Protocol.Grains.SurvivorFences? Fences, ulong AppliedIndex);

    /// <summary>What an activation begins from, on whichever node. <paramref name="Root"/> is the root of its partition.</summary>
    sealed record Start(
        Activation Activation, uint Root, StoredGrain Stored, LocalGrainLog Log, string Caller, string? FormerKind, IActivationOutcomes Outcomes)
    {
        public GrainEventKind Event => Stored.Version > 0 ? GrainEventKind.Reactivated : GrainEventKind.Activated;

        /// <summary>Reports the outcome of a start on this node.</summary>
        public void Report(PID? pid, Failure? failure)
        {
            if (pid is not null) Outcomes.Activated(Activation, pid, Event, "requested");
            else if (failure is not null) Outcomes.Failed(Activation, failure);
        }
    }
}
