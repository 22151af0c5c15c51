using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Space;
using ActorCluster.Web.Dashboard;
using ActorCluster.Web.Dashboard.Figures;
using Proto;
using Failure = ActorCluster.Protocol.Failure;
using MemberState = ActorCluster.Protocol.Membership.MemberState;

namespace ActorCluster.Admin;

/// <summary>Owns a node's administrative reports and the <c>admin</c> actor that sends them.</summary>
/// <param name="name">The name of the node.</param>
/// <param name="member">The node's membership and groups.</param>
/// <param name="state">The node's view of the keyspace.</param>
/// <param name="map">Proposes changes to the partition map.</param>
/// <param name="loads">The loads of the partitions.</param>
/// <param name="isStopping">Returns whether the node is about to stop.</param>
/// <param name="audit">Records operators' actions.</param>
sealed class AdminHost(
    string name, MembershipHost member, KeyspaceState state, MapChanges map, LoadReports loads, Func<bool> isStopping, Action<AuditEntry> audit)
{
    NodeMeasures? _measures;
    DeliveryWarnings? _deliveries;
    OrderedLeaders? _leaders;
    Func<Task> _stopDiscovery = () => Task.CompletedTask;

    /// <inheritdoc cref="AdminActor.Deployment"/>
    public required Func<CancellationToken, Task<DeploymentReport>> Deployment { get; init; }

    public required Func<CancellationToken, Task<PartitionTimeReset>> ResetTime { get; init; }

    public required Grains.Features.Applications.ApplicationService Applications { get; init; }

    /// <inheritdoc cref="AdminActor.Space"/>
    public required Func<Task<SpaceReport>> Space { get; init; }

    public BackupMonitor? Backups { get; init; }

    /// <inheritdoc cref="ClusterPicture.SplitBytes"/>
    public long SplitBytes { get; init; }

    /// <summary>Gets the function that returns when the node's certificate expires, if it has one, and whether the HTTP API uses it.</summary>
    public Func<(DateTimeOffset? Ends, bool Https)> Tls { get; init; } = static () => default;

    /// <summary>Gets the statistics of this member and all others. Available after <see cref="Start"/>.</summary>
    public IMemberFigures? Figures { get; private set; }

    /// <inheritdoc cref="ClusterNode.ClusterWarnings"/>
    public IReadOnlyList<NodeWarning> ClusterWarnings => _deliveries?.OfOthers ?? [];

    public Members Members() => AdminReports.Members(Picture());

    public Groups Groups() => AdminReports.Groups(Picture());

    public Partitions Partitions() => AdminReports.Partitions(Picture());

    /// <inheritdoc cref="ClusterNode.DecideLeaveAsync"/>
    public async Task<Drained> DecideLeaveAsync(string node, bool stay, CancellationToken ct)
    {
        if (member.Membership.Current.FindCalled(node) is not { } leaver) return await DrainApplicationAsync(node, stay, ct).ConfigureAwait(false);
        var view = await member.Membership.DecideLeaveAsync(leaver.Uid, stay, ct).ConfigureAwait(false);
        return new Drained { Uid = leaver.Uid.Value, Name = leaver.Name, View = view };
    }

    async Task<Drained> DrainApplicationAsync(string name, bool stay, CancellationToken ct)
    {
        var (drained, failure) = await Applications.SetDrainedAsync(name, !stay, ct).ConfigureAwait(false);
        if (drained is null) failure = Failures.NotExecuted(ErrorCode.NotFound, $"no member has the name, address or uid '{name}'");
        if (failure is not null) throw new MembershipException(failure);
        return new Drained { Uid = drained!.Uid.Value, Name = drained.Name, IsApplicationNode = true };
    }

    /// <summary>Requests that a partition be split or merged, or that a node hold a replica of it or lead it.</summary>
    /// <exception cref="MembershipException">The change was rejected, the coordinator is unavailable, or the node does not lead.</exception>
    public async Task<PartitionChanged> ChangePartitionAsync(ChangePartition change, CancellationToken ct)
    {
        var reply = await map.PlanAsync(change.Order, known => PlanAsync(change, known, ct), ct).ConfigureAwait(false);
        if (reply.Failure is { } failure) throw new MembershipException(failure);
        if (change.HasLeadOn) await _leaders!.ConfirmAsync(Find(change.LeadOn), change.Partition, ct).ConfigureAwait(false);
        return new PartitionChanged { MapVersion = reply.Version };
    }

    /// <summary>Shrinks the partitions that have no other node for the replicas of some removed members.</summary>
    /// <exception cref="MembershipException">The coordinator is unavailable.</exception>
    async Task GiveUpAsync(IReadOnlySet<NodeUid> removed, CancellationToken ct)
    {
        if (!await IsGateOpenWithoutAsync(removed, ct).ConfigureAwait(false)) return;
        if (member.Membership.Current.Partitions is not { } current || Plan(PartitionMapView.Of(current)) is null) return;
        var unneeded = Failures.NotExecuted(ErrorCode.Conflict, "no partition has to shrink");
        var reply = await map.PlanAsync(known => new(Plan(known) is { } command ? (command, null) : (null, unneeded)), ct).ConfigureAwait(false);
        if (reply.Failure is { } failure && failure != unneeded) throw new MembershipException(failure);

        PartitionMapCommand? Plan(PartitionMapView known) => MapEdits.GiveUp(known, removed, [.. member.Membership.Current.Members.Values
            .Where(m => m.CommittedState is MemberState.Up or MemberState.Joining).Select(m => m.Uid)]);
    }

    /// <summary>The removal of the last member that is too old opens the gate, but this node may not have heard of that removal yet.</summary>
    async Task<bool> IsGateOpenWithoutAsync(IReadOnlySet<NodeUid> removed, CancellationToken ct)
    {
        var isOpen = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        member.Membership.Changed += Check;
        try
        {
            Check(member.Membership.Current);
            return await isOpen.Task.WaitAsync(ct).ConfigureAwait(false);
        }
        finally
        {
            member.Membership.Changed -= Check;
        }

        void Check(Membership.MembershipSnapshot members)
        {
            if (!members.IsGated || removed.All(uid => members.Find(uid) is null or { CommittedState: MemberState.Removed }))
                isOpen.TrySetResult(!members.IsGated);
        }
    }

    (PartitionMapCommand? Command, Failure? Refused) PlanLead(PartitionMapView known, uint partition, Membership.Member leader)
    {
        var (command, refused) = MapEdits.OrderLeader(known, partition, leader.Uid);
        return (command, OrderedLeaders.Check(leader, partition, member.Membership.Current) ?? refused);
    }

    async ValueTask<(PartitionMapCommand? Command, Failure? Refused)> PlanAsync(
        ChangePartition change, PartitionMapView known, CancellationToken ct) => change.ChangeCase switch
        {
            ChangePartition.ChangeOneofCase.MoveTo =>
                MapEdits.Move(known, change.Partition, Find(change.MoveTo).Uid, change.MoveFrom.Length > 0 ? Find(change.MoveFrom).Uid : default),
            ChangePartition.ChangeOneofCase.LeadOn => PlanLead(known, change.Partition, Find(change.LeadOn)),
            ChangePartition.ChangeOneofCase.MergeNext when !change.MergeNext =>
                (null, Failures.NotExecuted(ErrorCode.InvalidArgument, "merge_next is false; set it to true, or set another change")),
            ChangePartition.ChangeOneofCase.MergeNext when known.ById(change.Partition) is { } lower =>
                (
                    new PartitionMapCommand { Merge = new PlanMerge { Partition = lower.Id, Generation = lower.Generation } },
                    await WhyNotMergedAsync(known, lower, ct).ConfigureAwait(false)),
            _ when known.ById(change.Partition) is { } partition =>
                (new PartitionMapCommand
                {
                    Split = new PlanSplit { Partition = partition.Id, Generation = partition.Generation, At = change.SplitAt },
                }, null),
            _ => (null, Failures.NotExecuted(ErrorCode.NotFound, $"there is no partition {change.Partition}")),
        };

    /// <summary>Rejects a merge early if the local replicas show that the partitions would reject it later.</summary>
    async ValueTask<Failure?> WhyNotMergedAsync(PartitionMapView known, PartitionView lower, CancellationToken ct) =>
        known.Above(lower) is { } upper && state.Replica(lower.Group) is { } below && state.Replica(upper.Group) is { } above
            && upper.Root == lower.Root
            ? await above.WhyNotMergedAsync(below, ct).ConfigureAwait(false)
            : null;

    async Task<ApplicationRemoved> RemoveApplicationAsync(string application)
    {
        var (builds, failure) = await Applications.Builds.RemoveAsync(application).ConfigureAwait(false);
        return failure is null ? new ApplicationRemoved { Builds = (uint)builds } : throw new MembershipException(failure);
    }

    Membership.Member Find(string node) => member.Membership.Current.FindCalled(node)
        ?? throw new MembershipException(Failures.NotExecuted(ErrorCode.NotFound, $"no member has the name, address or uid '{node}'"));

    public void Start(ActorSystem system, Access.ActorGate gate, Func<GetStatistics, Task<NodeStatistics>> statistics, TimeProvider time)
    {
        _leaders = new OrderedLeaders(system, time);
        var subscribers = new Dictionary<PID, bool>();
        var admin = Props.FromProducer(() => new AdminActor(
            name, Picture, subscribers, member.Membership, DecideLeaveAsync, ChangePartitionAsync, loads.AskAsync, audit, time)
        {
            Vitals = () => new(NodeReports.Vitals(name, member, Groups(), Tls(), time)) { ClusterWarnings = { ClusterWarnings } },
            Deployment = Deployment,
            ResetTime = ResetTime,
            Space = Space,
            RemoveApplication = RemoveApplicationAsync,
            GiveUp = GiveUpAsync,
            MayNotify = subscriber => gate.MayNotify(subscriber, system.Address),
        });
        system.Root.SpawnNamed(admin, AdminActor.Name);
        var discovery = system.Root.SpawnNamed(Props.FromProducer(() => new LeaderDiscoveryActor(state, time)), LeaderDiscoveryActor.Name);
        _stopDiscovery = () => system.Root.StopAsync(discovery);

        _measures = new NodeMeasures(Groups, group => state.Replica(new GroupId(group))?.Bytes ?? 0, () => member.Warnings!.Active, time);
        new NodeHistory(name, _measures.Events).Follow(system, member.Membership, member.Warnings!);
        _deliveries = new DeliveryWarnings(member, time);
        var road = new MemberStatsService(member.Links, _measures, _deliveries, statistics);
        road.Serve();
        Figures = road;
    }

    /// <summary>Stops the timers. The shutdown of an actor system stops no actor, so an actor's timer would outlive the node.</summary>
    public Task StopAsync()
    {
        _measures?.Dispose();
        _deliveries?.Dispose();
        return _stopDiscovery();
    }

    ClusterPicture Picture()
    {
        var membership = member.Membership;
        var forming = membership.Forming;
        var formed = membership.ClusterId.Length > 0;
        return new ClusterPicture(
            name, formed, formed ? [] : [.. forming.Missing, .. forming.Problems], membership.Current, state.Map,
            [.. member.Raft!.Groups.Select(g => g.Status)], partition => LeaderLookup.Of(state, partition),
            isStopping() ? $"{name} is about to stop" : "")
        {
            BytesOf = partition => state.Replica(partition.Group)?.StateBytes ?? 0,
            Backup = Backups?.Status(),
            SplitBytes = SplitBytes,
            LoadOf = partition => loads.Of(partition.Id),
        };
    }
}
