using System.Globalization;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>One partition of a <see cref="PartitionMapView"/>: a hash range and the nodes that replicate it.</summary>
/// <param name="Id">The zero-based partition ID, which appears in user-visible names.</param>
/// <param name="FirstHash">The inclusive start of the range, which ends before the next partition's first hash.</param>
/// <param name="Group">The Raft group that replicates the partition.</param>
/// <param name="Generation">The most significant part of an epoch. It increases with every split and merge.</param>
/// <param name="Replicas">The nodes that should hold a replica. The first is the preferred leader.</param>
/// <param name="Holders">The nodes that may also hold a replica while a replica change is in progress; otherwise, empty.</param>
/// <param name="ReplicasVersion">A version that increases with every replica change. It is 0 when the cluster forms.</param>
/// <param name="Founders">The group's initial members, which every replica treats as the voters until it has the group's log.</param>
/// <param name="SettledIndex">
/// The commit index at which the group's log names exactly the replicas of the last completed change, or 0 before any.
/// </param>
sealed record PartitionView(
    uint Id, ulong FirstHash, GroupId Group, uint Generation, IReadOnlyList<NodeUid> Replicas, IReadOnlyList<NodeUid> Holders, uint ReplicasVersion,
    IReadOnlyList<NodeUid> Founders, ulong SettledIndex)
{
    /// <summary>Gets the parent group while it still holds this partition's initial state after a split; otherwise, null.</summary>
    public GroupId? CarriedBy { get; init; }

    /// <summary>
    /// Gets a value that indicates whether a split or a merge created the partition. Its group then started with a state, so a replica without that
    /// state decides nothing.
    /// </summary>
    public bool IsFromSplit { get; init; }

    /// <summary>
    /// Gets the partition of the first map whose range contains this one. Splits and merges do not change it, so grain messages are routed by it.
    /// </summary>
    public uint Root { get; init; } = Id;

    /// <summary>Gets the removed members that were dropped from the replicas without a replacement.</summary>
    internal IReadOnlyList<NodeUid> Lost { get; init; } = [];

    /// <summary>Gets the map version in which an operator chose the preferred leader, or 0 if load balancing chooses it.</summary>
    internal ulong LeaderOrder { get; init; }

    /// <summary>Gets a value that indicates whether the group's voters match the planned replicas, as far as the coordinator knows.</summary>
    public bool IsSettled => Holders.Count == 0;

    /// <summary>Gets the replica that should lead when all replicas are healthy. This spreads leaders over the nodes.</summary>
    public NodeUid PreferredLeader => Replicas[0];

    public bool HasReplica(NodeUid node)
    {
        foreach (var replica in Replicas)
            if (replica == node) return true;
        return false;
    }

    /// <summary>Returns whether a node may hold a replica, because it is planned to have one or its vote may still be needed.</summary>
    public bool MayHaveReplica(NodeUid node) => HasReplica(node) || Holders.Contains(node);
}

/// <summary>
/// A validated partition map, indexed for lookups (see docs/internals/keyspace.md). Immutable: a newer map has its own view. Invariant: the ranges
/// cover the whole hash space without overlap, and IDs and groups are unique.
/// </summary>
sealed class PartitionMapView
{
    /// <summary>The maximum number of partitions in a map. It bounds what every node caches and gossips.</summary>
    public const int MaxPartitions = KeyspaceLimits.Partitions;

    /// <summary>The maximum number of replicas of one partition.</summary>
    public const int MaxReplicas = KeyspaceLimits.ReplicasPerPartition;

    /// <summary>The maximum number of additional nodes that may hold a replica of one partition during a replica change.</summary>
    public const int MaxHolders = KeyspaceLimits.HoldersPerPartition;

    readonly ulong[] _firstHashes;
    readonly PartitionView[] _partitions;
    readonly Dictionary<uint, PartitionView> _byId;
    readonly Dictionary<GroupId, PartitionView> _byGroup;
    readonly Dictionary<GroupId, PartitionView> _byCarrier = [];
    readonly Merge[] _merges;
    readonly HashSet<GroupId> _over;

    PartitionMapView(PartitionMap map)
    {
        Map = map.Clone();
        _partitions = new PartitionView[map.Partitions.Count];
        _firstHashes = new ulong[_partitions.Length];
        _byId = new Dictionary<uint, PartitionView>(_partitions.Length);
        _byGroup = new Dictionary<GroupId, PartitionView>(_partitions.Length);
        for (var i = 0; i < _partitions.Length; i++)
        {
            var view = ViewOf(map.Partitions[i]);
            _partitions[i] = view;
            _firstHashes[i] = view.FirstHash;
            _byId.Add(view.Id, view);
            _byGroup.Add(view.Group, view);
            if (view.CarriedBy is { } carrier) _byCarrier.TryAdd(carrier, view);
        }

        _merges = [.. Enumerable.Range(0, _partitions.Length).Where(i => map.Partitions[i].Merged is not null).Select(
            i => new Merge(_partitions[i], _partitions[i + 1], ViewOf(map.Partitions[i].Merged)))];
        _over = [.. map.Over.Select(g => new GroupId(g))];
    }

    static PartitionView ViewOf(Partition p) => new(
        p.Id, p.FirstHash,
        new GroupId(p.Group), p.Generation, [.. Uids(p.Replicas)], [.. Uids(p.Holders)], p.ReplicasVersion, [.. Uids(FoundersOf(p))], p.SettledIndex)
    {
        CarriedBy = p.CarriedBy == 0 ? null : new GroupId(p.CarriedBy),
        IsFromSplit = p.HasRoot,
        Root = p.HasRoot ? p.Root : p.Id,
        Lost = [.. Uids(p.Lost)],
        LeaderOrder = p.LeaderOrder,
    };

    /// <summary>Gets the message that this view was built from. Do not modify it.</summary>
    public PartitionMap Map { get; }

    /// <summary>Gets the map's version, which increases by one with every committed change.</summary>
    public ulong Version => Map.Version;

    public int ReplicationFactor => (int)Map.ReplicationFactor;

    /// <summary>Gets the partitions, ordered by first hash.</summary>
    public IReadOnlyList<PartitionView> Partitions => _partitions;

    /// <summary>The partition that holds a hash.</summary>
    public PartitionView Find(ulong hash)
    {
        var index = Array.BinarySearch(_firstHashes, hash);
        return _partitions[index >= 0 ? index : ~index - 1];
    }

    /// <summary>Returns the partition of a key or a grain identity. The grain's kind has no effect.</summary>
    public PartitionView Find(string identity) => Find(StableHash.Of(identity));

    /// <summary>Returns a partition's hash range.</summary>
    public HashRange RangeOf(PartitionView partition) => new(partition.FirstHash, Above(partition) is { } next ? next.FirstHash - 1 : ulong.MaxValue);

    /// <summary>Returns the partition with the next higher hashes, or null if there is none.</summary>
    public PartitionView? Above(PartitionView partition)
    {
        var at = Array.BinarySearch(_firstHashes, partition.FirstHash) + 1;
        return at < _partitions.Length ? _partitions[at] : null;
    }

    /// <summary>Gets the highest partition ID ever assigned. IDs are never reused.</summary>
    public uint HighestId => Math.Max(Map.HighestPartition, _partitions.Max(p => p.Id));

    /// <summary>Gets the merges whose partitions are frozen until the merged partition is live.</summary>
    public IReadOnlyList<Merge> Merges => _merges;

    /// <summary>Returns whether a partition is planned to merge with the partition above it.</summary>
    public bool TakesNext(PartitionView partition) => Map.Partitions[Array.BinarySearch(_firstHashes, partition.FirstHash)].TakesNext;

    /// <summary>Returns whether a partition is planned to merge with the partition above or below it.</summary>
    public bool IsMerging(PartitionView partition) =>
        TakesNext(partition) || (Array.BinarySearch(_firstHashes, partition.FirstHash) is > 0 and var at && Map.Partitions[at - 1].TakesNext);

    /// <summary>Returns whether a group is frozen until its merged partition is live. A frozen group's members do not change.</summary>
    public bool StandsStill(GroupId group) => Array.Exists(_merges, m => m.Lower.Group == group || m.Upper.Group == group);

    /// <summary>Returns whether a merge has ended a group, so that its replicas are no longer needed.</summary>
    public bool IsOver(GroupId group) => _over.Contains(group);

    /// <summary>Gets the groups that merges ended most recently.</summary>
    public IReadOnlyCollection<GroupId> Over => _over;

    public PartitionView? ById(uint id) => _byId.GetValueOrDefault(id);

    public PartitionView? ByGroup(GroupId group) => _byGroup.GetValueOrDefault(group);

    /// <summary>Returns the partition whose initial state a group holds, or will hold once it has executed the split. There is at most one.</summary>
    public PartitionView? CarriedBy(GroupId group) => _byCarrier.GetValueOrDefault(group);

    /// <summary>
    /// The first map of a cluster: equal hash ranges, replicas round-robin over the members in the order given, so that
    /// replicas and preferred leaders differ by at most one per node (exactly even when the counts divide).
    /// </summary>
    /// <param name="partitions">How many, 1 to <see cref="MaxPartitions"/>.</param>
    /// <param name="replicationFactor">How many replicas each gets; fewer when there are fewer members.</param>
    /// <param name="members">The members that hold replicas; all distinct.</param>
    /// <exception cref="ArgumentException">Names the argument and its limit.</exception>
    public static PartitionMap BuildFirst(int partitions, int replicationFactor, IReadOnlyList<NodeUid> members)
    {
        if (partitions is < 1 or > MaxPartitions)
            throw new ArgumentOutOfRangeException(nameof(partitions), partitions, $"partitions must be 1 to {MaxPartitions}");
        if (replicationFactor < 1)
            throw new ArgumentOutOfRangeException(nameof(replicationFactor), replicationFactor, "replication factor must be at least 1");
        if (members.Count == 0) throw new ArgumentException("a partition map needs at least one member", nameof(members));

        var replicas = Math.Min(replicationFactor, members.Count);
        var map = new PartitionMap { Version = 1, ReplicationFactor = (uint)replicationFactor };
        for (var i = 0; i < partitions; i++)
        {
            var partition = new Partition
            {
                Id = (uint)i,
                FirstHash = (ulong)(((UInt128)(uint)i << 64) / (uint)partitions),
                Group = GroupId.FirstPartition + (ulong)i,
                Generation = 1,
            };
            for (var k = 0; k < replicas; k++) partition.Replicas.Add(members[(i + k) % members.Count].Value);
            map.Partitions.Add(partition);
        }

        Invariant.Check(Validate(map) is null, "the first partition map is valid");
        return map;
    }

    /// <summary>Creates a view of a valid map.</summary>
    /// <exception cref="System.IO.InvalidDataException">The map is invalid. The message identifies the problem.</exception>
    public static PartitionMapView Of(PartitionMap map)
    {
        if (Validate(map) is { } error) throw new InvalidDataException($"partition map version {map.Version}: {error}");
        return new PartitionMapView(map);
    }

    /// <summary>Returns the initial members of a partition's group.</summary>
    public static IReadOnlyList<ulong> FoundersOf(Partition partition) => partition.Founders.Count > 0 ? partition.Founders : partition.Replicas;

    static IEnumerable<NodeUid> Uids(IEnumerable<ulong> values) => values.Select(v => new NodeUid(v));

    /// <summary>Validates a map. Returns a description of the problem, or null.</summary>
    public static string? Validate(PartitionMap map)
    {
        if (map.Version == 0) return "version is 0";
        if (map.ReplicationFactor == 0) return "replication factor is 0";
        if (map.Partitions.Count is 0 or > MaxPartitions) return $"it has {map.Partitions.Count} partitions; allowed are 1 to {MaxPartitions}";
        if (map.Partitions[0].FirstHash != 0) return "its first range does not begin at hash 0";

        var ids = new HashSet<uint>();
        var groups = new HashSet<ulong>();
        for (var i = 0; i < map.Partitions.Count; i++)
        {
            var p = map.Partitions[i];
            if (i > 0 && p.FirstHash <= map.Partitions[i - 1].FirstHash) return Error(p, "range does not begin after the one before it");
            if (!ids.Add(p.Id)) return Error(p, "id is used twice");
            if (p.Group < GroupId.FirstPartition) return Error(p, $"group {p.Group} is below {GroupId.FirstPartition}");
            if (!groups.Add(p.Group)) return Error(p, $"group {p.Group} is used twice");
            if (p.Generation == 0) return Error(p, "generation is 0");
            if (p.Replicas.Count == 0) return Error(p, "has no replicas");
            if (p.Replicas.Contains(NodeUid.None.Value)) return Error(p, "names node 0");
            if (p.Replicas.Distinct().Count() != p.Replicas.Count) return Error(p, "names a node twice");
            if (p.Replicas.Count > MaxReplicas) return Error(p, $"has {p.Replicas.Count} replicas; allowed are {MaxReplicas}");
            if (p.Holders.Count > 0 && p.ReplicasVersion == 0) return Error(p, "has holders without a change of its replicas");
            if (p.Holders.Count > MaxHolders) return Error(p, $"has {p.Holders.Count} holders; allowed are {MaxHolders}");
            if (p.ReplicasVersion > 0 && p.Founders.Count == 0) return Error(p, "has changed its replicas and does not say with whom it began");
            if ((p.TakesNext || p.Merged is not null) && i + 1 == map.Partitions.Count)
                return Error(p, "is to take in the partition above it, and there is none");
        }

        return null;

        static string Error(Partition p, string what) => string.Create(CultureInfo.InvariantCulture, $"partition {p.Id}: {what}");
    }
}
