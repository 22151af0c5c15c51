using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Keyspace.Space;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>The location of a partition's leader, as far as this node knows.</summary>
/// <param name="Local">This node's replica, if it is the leader.</param>
/// <param name="Address">The address of the leader's node, if the leader is remote.</param>
/// <param name="Term">The leader's term, or 0 if the term is unknown.</param>
readonly record struct LeaderRoute(PartitionReplica? Local, string? Address, ulong Term)
{
    public bool IsKnown => Local is not null || Address is not null;
}

/// <summary>
/// This node's view of the keyspace: the partition map, the members, the local replicas and leader hints. <see cref="PartitionHost"/> writes it, and
/// any thread reads it without blocking. It is a cache and may be stale: a node that receives a misrouted request rejects it, and the caller looks up
/// the route again.
/// </summary>
sealed class KeyspaceState(NodeUid self) : ILeaders
{
    /// <summary>A static task would keep its waiters in memory after their simulated clock has stopped.</summary>
    readonly Task _never = new TaskCompletionSource().Task;

    readonly ConcurrentDictionary<GroupId, PartitionReplica> _replicas = new();
    readonly ConcurrentDictionary<uint, (string Address, ulong Term)> _hints = new();
    readonly ConcurrentDictionary<uint, PartitionLeadership> _led = new();

    /// <summary>The pending waits for a leader, at most one per group.</summary>
    readonly ConcurrentDictionary<GroupId, TaskCompletionSource> _awaited = new();
    volatile MembershipSnapshot _members = MembershipSnapshot.Empty(self);
    readonly TaskCompletionSource _mapKnown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile PartitionMapView? _map;

    /// <summary>Gets the table items that grain transactions have reserved on this node.</summary>
    internal ItemReservations Reservations { get; } = new();

    /// <summary>Gets the nodes whose full memory makes this node reject writes.</summary>
    internal FullFollowers FullFollowers { get; } = new();

    /// <summary>Gets the other members that report a full disk.</summary>
    internal Membership.Member[] FullDisks { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = [];

    /// <summary>The calls that a planned transfer of leadership waits for.</summary>
    internal HandoverGate Handovers { get; } = new();

    /// <summary>Gets or sets the last report of the node that writes the continuous backup, or null.</summary>
    internal Protocol.Backup.BackupStatus? Backup { get; set; }

    /// <summary>Returns a partition's hash range: from its own log once it has been split, and from the map until then.</summary>
    internal HashRange? HashesOf(PartitionReplica replica) =>
        replica.Place.Range is { IsAll: false } own ? own
        : Map is { } map && map.ById(replica.Partition.Id) is { } partition ? map.RangeOf(partition)
        : null;

    /// <summary>Gets or sets the source of the kind aliases that clients get with the partition map.</summary>
    internal Func<IEnumerable<KeyValuePair<string, string>>>? KindAliases { get; set; }

    internal RoundStarter Rounds { get; } = new();

    public NodeUid Self => self;

    public MembershipSnapshot Members => _members;

    /// <summary>
    /// Gets the reason why this node serves no requests, or null. A node is fenced when the cluster removed it while it was still running, because
    /// its view may be stale (guarantee G8). It resumes serving after it rejoins. A node that leaves gracefully serves until it stops. A node is also
    /// fenced while the cluster's level is below <see cref="Capabilities.Oldest"/>.
    /// </summary>
    public Failure? Fence => _members.Find(self) is { State: MemberState.Removed, HasLeft: false } removed
        ? Failures.NotExecuted(ErrorCode.NotAMember, $"{removed.Name} was removed from the cluster ({removed.Evidence}) and is joining again")
        : GateFailure(ErrorCode.NotAMember);

    /// <summary>Returns a failure that names the members that are too old and the remedy, or null if the <see cref="UpgradeGate"/> is open.</summary>
    internal Failure? GateFailure(ErrorCode code) => UpgradeGate.Of(_members) is { } gate ? Failures.NotExecuted(code, gate.Text) : null;

    /// <summary>Gets the latest partition map known to this node, or null until it has joined a cluster whose level it serves.</summary>
    public PartitionMapView? Map => _map;

    /// <summary>
    /// Gets a task that completes when the first partition map arrives; no key is served until then. It is canceled if the node stops first.
    /// </summary>
    public Task MapKnown => _mapKnown.Task;

    /// <summary>Returns the ID of a partition's KV grain. The leader's term is the grain's epoch, so the term determines the PID.</summary>
    public static string KvGrainId(PartitionView partition, ulong term) => $"kv/{partition.Id}@{partition.Generation}.{term}.1";

    /// <summary>Gets or sets the comparison of the members' clocks. Without one, the node trusts its own.</summary>
    internal ClusterClock? Clock { get; set; }

    /// <inheritdoc cref="ClusterClock.EnsureSet"/>
    internal bool EnsureTimeIsSet() => Clock?.EnsureSet() ?? true;

    public PartitionReplica? Replica(GroupId group) => _replicas.GetValueOrDefault(group);

    /// <summary>Gets or sets the address at which other nodes reach this node. It is set once the node is listening.</summary>
    public string Address { get; set; } = "";

    /// <summary>Returns the current location of a partition's leader.</summary>
    public LeaderRoute Route(PartitionView partition)
    {
        if (Replica(partition.Group) is { } replica)
        {
            var status = replica.Group.Status;
            if (status.Role == RaftRole.Leader) return new LeaderRoute(replica, null, status.Term);
            if (!status.Leader.IsNone && status.Leader != self && AddressOf(status.Leader) is { } address)
                return new LeaderRoute(null, address, status.Term);

            // A replica that was removed from the map hears from no leader, so fall back to the hints, like a node without a replica.
            if (partition.HasReplica(self)) return default;
        }

        return _hints.TryGetValue(partition.Id, out var hint) ? new LeaderRoute(null, hint.Address, hint.Term) : default;
    }

    public ValueTask<(uint Partition, Failure? Failure)> FindAsync(string key, CancellationToken ct)
    {
        var failure = Unready();
        return ValueTask.FromResult(failure is null ? (_map!.Find(key).Id, failure) : (0, failure));
    }

    /// <summary>Returns why this node serves no requests, or null.</summary>
    internal Failure? Unready() => Fence ?? (_map is null ? NoMap() : null);

    /// <summary>Creates the failure for a request that arrives before the first partition map.</summary>
    internal static Failure NoMap() =>
        Failures.NotExecuted(ErrorCode.NotAMember, "this node does not know the partition map yet: it has not joined a cluster");

    public ValueTask<(IReadOnlyList<PartitionRange> Partitions, Failure? Failure)> AllAsync(CancellationToken ct)
    {
        var all = _map?.Partitions ?? [];
        return new((PartitionRange.Of(all.Count, i => (all[i].Id, all[i].FirstHash), this), Unready()));
    }

    /// <summary>
    /// Returns the address to send a request to. A read goes to the local replica first, if there is one: that costs the leader only a confirmation,
    /// which many reads share, instead of a request. A node that has no replica and knows no leader contacts the nodes with replicas, which know it.
    /// </summary>
    public string? Whom(uint partition, bool isRead, int attempt)
    {
        if (_map?.ById(partition) is not { } view) return null;
        var route = Route(view);
        var replica = Replica(view.Group);
        if (route.Local is not null || (isRead && attempt == 0 && route.IsKnown && replica is not null && KeepsReplicaOf(view))) return Address;
        if (route.Address is not null || replica is not null) return route.Address;
        return AddressOf(view.Replicas[attempt % view.Replicas.Count]);
    }

    /// <summary>A replica that its group removes hears from no leader anymore, and this node may learn of that late.</summary>
    bool KeepsReplicaOf(PartitionView partition) =>
        partition.HasReplica(self) && _members.Find(self) is not { State: MemberState.Leaving or MemberState.Removed };

    public bool HasEnded(uint partition) => _map is { } map && partition <= map.HighestId && map.ById(partition) is null;

    public void Refused(uint partition, string address, Failure failure)
    {
        if (failure.LeaderAddress.Length > 0 && failure.LeaderAddress != Address) Learn(partition, failure.LeaderAddress, term: 0);
        else if (_hints.TryGetValue(partition, out var hint) && hint.Address == address) _hints.TryRemove(KeyValuePair.Create(partition, hint));
    }

    public Task HearAsync(uint partition) => _map?.ById(partition) is { } view ? LeaderHeardAsync(view.Group) : _never;

    /// <summary>Creates the failure for a request that this node cannot serve as leader. It includes the leader's address, if known.</summary>
    public Failure NotLeader(PartitionView partition)
    {
        var route = Route(partition);
        var failure = Failures.NotExecuted(
            ErrorCode.NotLeader,
            route.Local is not null
                ? $"node {self} was elected for partition {partition.Id} and is not ready yet"
                : $"node {self} does not lead partition {partition.Id}{(route.IsKnown ? "" : " and knows no leader")}");
        failure.LeaderAddress = route.Address ?? "";
        failure.MapVersion = _map?.Version ?? 0;
        failure.Partition = partition.Id;
        return failure;
    }

    /// <summary>Creates the failure for a request that named the wrong partition. It identifies the correct one.</summary>
    public Failure WrongPartition(PartitionView partition)
    {
        var failure = Failures.NotExecuted(ErrorCode.WrongPartition, $"that is in partition {partition.Id}, as of map {_map?.Version}");
        failure.MapVersion = _map?.Version ?? 0;
        failure.Partition = partition.Id;
        return failure;
    }

    /// <summary>Creates the failure for a request that named a partition unknown to this node. A merge may have ended that partition.</summary>
    public Failure NoPartition(uint id)
    {
        var failure = Failures.NotExecuted(ErrorCode.WrongPartition, $"there is no partition {id}");
        failure.MapVersion = _map?.Version ?? 0;
        return failure;
    }

    /// <summary>
    /// Adds this node's map version to a replica's <c>WrongPartition</c> failure after a split, so that the caller refreshes its map.
    /// </summary>
    public void Complete(Failure? failure)
    {
        if (failure is { Code: ErrorCode.WrongPartition, MapVersion: 0 }) failure.MapVersion = _map?.Version ?? 0;
    }

    /// <summary>Returns the cluster address of a node that can receive requests, or null.</summary>
    public string? AddressOf(NodeUid node) =>
        _members.Find(node) is { State: MemberState.Up or MemberState.Leaving or MemberState.Joining, Address.Length: > 0 } member
            ? member.Address
            : null;

    /// <summary>
    /// Returns a task that completes when the local replica next learns its group's leader. It never completes on a node without a replica.
    /// </summary>
    public Task LeaderHeardAsync(GroupId group) =>
        _awaited.GetOrAdd(group, static _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Signals that the local replica knows a leader.</summary>
    internal void LeaderHeard(GroupId group)
    {
        if (_awaited.TryRemove(group, out var awaited)) awaited.SetResult();
    }

    /// <summary>Records a hint about a partition's leader.</summary>
    public void Learn(uint partition, string address, ulong term) => _hints[partition] = (address, term);

    /// <summary>Removes the hints that name a node which has stopped responding.</summary>
    internal void ForgetLeadersAt(string address)
    {
        foreach (var hint in _hints)
            if (hint.Value.Address == address) _hints.TryRemove(hint);
    }

    /// <summary>Applies a membership snapshot. Its map is ignored unless it is newer and the <see cref="UpgradeGate"/> is open.</summary>
    /// <returns>Whether the partition map changed.</returns>
    internal bool Update(MembershipSnapshot members)
    {
        _members = members;
        FullDisks = [.. members.Members.Values.Where(m => m.Uid != Self && m.Impairment == Impairment.DiskFull && !m.Node.Fitness.IsRecovering)];

        // Without a map, no replica opens.
        if (members.IsGated || members.Partitions is not { } map || (_map is { } current && map.Version <= current.Version)) return false;
        _map = PartitionMapView.Of(map);
        _ = Clock?.RefreshAsync();
        _mapKnown.TrySetResult();
        return true;
    }

    internal void Stop() => _mapKnown.TrySetCanceled();

    /// <summary>Gets the partitions that this node leads and may activate grains in, ordered by ID.</summary>
    public IEnumerable<PartitionLeadership> Led => _led.Values.OrderBy(l => l.Partition.Id);

    internal void Set(PartitionLeadership leadership)
    {
        if (leadership.Leads) _led[leadership.Partition.Id] = leadership;
        else _led.TryRemove(leadership.Partition.Id, out _);
    }

    internal void Remove(GroupId group) => _replicas.TryRemove(group, out _);

    internal void Add(PartitionReplica replica) => _replicas[replica.Partition.Group] = replica;

    /// <summary>Gets the estimated memory size of the state of this node's replicas, in bytes.</summary>
    public long Bytes
    {
        get
        {
            var bytes = 0L;
            foreach (var (_, replica) in _replicas) bytes += replica.Bytes;
            return bytes;
        }
    }

    /// <summary>This node's replicas, in the order of the map.</summary>
    public IEnumerable<PartitionReplica> Replicas => _map is { } map
        ? map.Partitions.Select(p => Replica(p.Group)).OfType<PartitionReplica>()
        : [];
}
