using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Proto;

namespace ActorCluster.Keyspace;

/// <summary>
/// The <c>partitions</c> actor. It hosts the replicas that the committed partition map assigns to this node, and a KV grain for each partition that
/// this node leads. While the map shows a partition's replicas as changing, its leader changes the group's members and reports completion. Invariant:
/// a replica is opened only if the map names this node's UID, so a node that lost its disk (and with it its UID) never votes in an old group.
/// </summary>
sealed class PartitionHost : IActor
{
    public const string ActorName = "partitions";

    readonly Services _services;
    readonly LeadershipWork _leadership;
    readonly SplitWork _splits;
    readonly MergeWork _merges;
    readonly LeftOverReplicas _leftOver;
    readonly ReplicaOpener _opener;

    EventStreamSubscription<object>? _events;
    ITimer? _sweep;
    ITimer? _settle;

    PartitionHost(Services services)
    {
        _services = services;
        _splits = new SplitWork(services.State, services.Replicas, services.Options, services.Deadlines, services.Time);
        _merges = new MergeWork(services.State, services.Replicas, Find, services.Report, services.Options, services.Deadlines, services.Time);
        _leadership = new LeadershipWork(services, _splits);
        _leftOver = new LeftOverReplicas(services);
        _opener = new ReplicaOpener(services);
    }

    /// <summary>The host's dependencies.</summary>
    /// <param name="State">This node's view of the keyspace, which the host maintains.</param>
    /// <param name="Replicas">Opens and deletes replicas.</param>
    /// <param name="Report">Reports a completed replica change to the coordinator's leader. Called repeatedly until the map reflects it.</param>
    /// <param name="Service">Executes requests.</param>
    /// <param name="Router">Routes writes that KV grains receive without a session.</param>
    /// <param name="Parts">Creates the registered parts of a partition's state machine.</param>
    /// <param name="Options">Limits and timeouts.</param>
    /// <param name="Time">The node's time provider.</param>
    public sealed record Services(
        KeyspaceState State,
        ReplicaStore Replicas,
        Action<ReplicasSettled> Report,
        KvService Service,
        KvRouter Router,
        Func<PartitionView, IReadOnlyList<IPartitionPart>> Parts,
        KeyspaceOptions Options,
        TimeProvider Time)
    {
        /// <summary>Gets the factory for the row store that holds a partition's keys. A null result keeps them in memory.</summary>
        public Func<PartitionView, IRowStore?> KeyRows { get; init; } = static _ => null;

        internal DeadlineTokens Deadlines { get; } = new(Time);
    }

    /// <summary>Starts the host. Send it every new <see cref="MembershipSnapshot"/>.</summary>
    public static PID Spawn(ActorSystem system, Services services) =>
        system.Root.SpawnNamed(Props.FromProducer(() => new PartitionHost(services)).FailingTheNode(system, ActorName), ActorName);

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                Start(context);
                break;
            case MembershipSnapshot members:
                if (_services.State.Update(members)) FollowMap(context);
                break;
            case GroupLeadershipChanged changed:
                _leadership.Heard(context, changed);
                if (!changed.Leader.IsNone) _services.State.LeaderHeard(changed.Group);
                _merges.GoOn(context);
                break;
            case PartitionReplica opened:
                Place(context, opened);
                break;
            case ReplicaOpener.Done:
                _opener.End();
                FollowMap(context); // the map may have changed in the meantime
                break;
            case ReplicaOpener.PlaceChanged changed:
                Renew(context, changed.Group);
                break;
            case ReplicaOpener.NoRoom full:
                _opener.Heard(full);
                break;
            case ReplicaOpener.Failed failed:
                // fails the node (see HostSupervision)
                throw new InvalidOperationException($"a replica cannot be opened: {failed.Reason.Message}", failed.Reason);
            case Sweep:
                _leadership.ExpireSessions(context);
                break;
            case Settle:
                GoOn(context);
                break;
            case Stopping:
                _services.State.Stop();
                Stop(context);
                break;
        }

        return Task.CompletedTask;
    }

    void Start(IContext context)
    {
        var (root, self) = (context.System.Root, context.Self);
        _events = context.System.EventStream.Subscribe<GroupLeadershipChanged>(changed => root.Send(self, changed));
        _sweep = _services.Time.CreateTimer(
            _ => root.Send(self, Sweep.Instance), null, _services.Options.SessionSweep, _services.Options.SessionSweep);
        _settle = _services.Time.CreateTimer(
            _ => root.Send(self, Settle.Instance), null, _services.Options.SettleEvery, _services.Options.SettleEvery);
        FollowMap(context);
    }

    void Stop(IContext context)
    {
        _events?.Unsubscribe();
        _sweep?.Dispose();
        _settle?.Dispose();
        _leadership.EndAll(context);
    }

    /// <summary>Runs the periodic work, several times per second, regardless of events.</summary>
    void GoOn(IContext context)
    {
        _splits.GoOn(context, _leadership.Led);
        _splits.Tidy(context);
        _merges.GoOn(context);
        if (_opener.LacksRoom)
        {
            _opener.TryAllAgain();
            FollowMap(context);
        }

        _leadership.ChangeReplicas(context);
        // the map may have re-added this node, and reopening had to wait for the deletion
        _leftOver.Forget(context, _opener.IsBusy, () => FollowMap(context));
        _leadership.Balance();
        _leadership.ExpireKeys();
    }

    void FollowMap(IContext context)
    {
        if (_services.State.Map is not { } map) return;
        var missing = new List<(PartitionView Partition, SplitOff? First)>();
        foreach (var partition in map.Partitions)
        {
            var group = partition.Group;
            var replica = _services.State.Replica(group);
            if (partition.MayHaveReplica(_services.State.Self))
            {
                if (!TryHave(context, partition, replica) && !_opener.LacksRoomFor(group) && _splits.CanOpen(partition, Find, out var first))
                    missing.Add((partition, first));
            }
            else if (replica is not null) Leave(context, replica);
            else if (_leftOver.IsMissing(group)) missing.Add((partition, null));
        }

        foreach (var group in map.Over)
        {
            if (_services.State.Replica(group) is { } ended) Leave(context, ended);
            else if (_leftOver.IsMissing(group)) missing.Add((Over(group), null));
        }

        if (!_opener.IsBusy)
        {
            missing.AddRange(_merges.Missing().Where(m => !_opener.LacksRoomFor(m.Partition.Group)));
            if (missing.Count > 0) _opener.Begin(context, missing);
        }

        _splits.GoOn(context, _leadership.Led);
        _merges.GoOn(context);
    }

    /// <summary>Creates a placeholder view of a partition that a merge ended while this node was down, so that its replica can be deleted.</summary>
    static PartitionView Over(GroupId group) => new(0, 0, group, 1, [], [], 0, [], 0);

    PartitionReplica? Find(GroupId group) => _services.State.Replica(group) ?? _leftOver.Find(group);

    /// <summary>
    /// Handles a replica that applied a split or restored a snapshot taken after one. Leadership restarts in the new generation, along with
    /// everything tied to the leader: activations and their in-flight outbox messages.
    /// </summary>
    void Renew(IContext context, GroupId group)
    {
        if (_services.State.Replica(group) is { } replica && replica.Renewed() is var renewed && !ReferenceEquals(replica, renewed))
        {
            // A restore or a forced recovery changes only the epoch.
            var isSameGeneration = renewed.Partition.Generation == replica.Partition.Generation;
            if (!isSameGeneration) _leadership.End(context, group);
            _services.State.Add(renewed);
            if (isSameGeneration) _leadership.RenewEpoch(context, group);
            _leadership.Opened(context, renewed);
        }

        FollowMap(context); // the other half may now be able to start on this node
    }

    /// <summary>Puts an open replica into service. Returns false if the replica still has to be opened.</summary>
    bool TryHave(IContext context, PartitionView partition, PartitionReplica? replica)
    {
        if (_leftOver.IsForgetting(partition.Group)) return true;
        if (replica is null)
        {
            if (_leftOver.Take(partition.Group) is not { } leftOver) return false;
            replica = leftOver.Renewed();
            _services.State.Add(replica);
        }

        _leadership.Opened(context, replica);
        return true;
    }

    /// <summary>Handles a newly opened replica. The map determines whether it serves requests.</summary>
    void Place(IContext context, PartitionReplica replica)
    {
        _leftOver.Add(replica);
        if (_services.State.Map?.ByGroup(replica.Partition.Group) is { } partition && partition.MayHaveReplica(_services.State.Self))
            TryHave(context, partition, replica: null);
    }

    /// <summary>
    /// Takes a replica that the map no longer names out of service. It keeps responding to its group until it is known to be unneeded: a member of an
    /// older configuration may request its vote, and it may be the only one that knows that an entry was committed.
    /// </summary>
    void Leave(IContext context, PartitionReplica replica)
    {
        _leadership.End(context, replica.Partition.Group);
        _services.State.Remove(replica.Partition.Group);
        _leftOver.Add(replica);
    }

    sealed class Settle
    {
        public static readonly Settle Instance = new();
    }

    sealed class Sweep
    {
        public static readonly Sweep Instance = new();
    }
}
