using ActorCluster.Protocol;
using ActorCluster.Protocol.Space;

namespace ActorCluster.Keyspace.Space;

/// <summary>
/// Computes the space that each node will use once it has all the replicas that the map assigns to it, and whether another replica fits. Everything
/// fits on a node that has reported no sizes. Deterministic.
/// </summary>
sealed class ClusterSpace
{
    /// <summary>The share of a node's memory for state that repairs may fill. The rest keeps the node accepting writes.</summary>
    public const double RepairShare = 0.9;

    /// <summary>The share that balancing may fill. It is below that of the warning <c>nearly_full</c>.</summary>
    public const double BalanceShare = 0.75;

    /// <summary>A disk must keep this much more free, for the log and for snapshots that replace older ones.</summary>
    const double DiskMargin = 0.1;

    /// <summary>The size up to which a replica does not wait for a node's first report.</summary>
    const long NegligibleBytes = 1024 * 1024;

    readonly IReadOnlyDictionary<NodeUid, NodeSpace> _reports;
    readonly ILookup<uint, (NodeSpace Node, ReplicaSpace Replica)> _copies;
    readonly Dictionary<NodeUid, Footprint> _used;

    public ClusterSpace(PartitionMapView map, IReadOnlyDictionary<NodeUid, NodeSpace> reports)
    {
        _reports = reports;
        _copies = reports.Values.SelectMany(node => node.Replicas.Select(replica => (node, replica))).ToLookup(copy => copy.replica.Partition);
        _used = reports.ToDictionary(report => report.Key, report => new Footprint(report.Value.Memory.UsedBytes, report.Value.Disk.UsedBytes));
        foreach (var partition in map.Partitions)
            foreach (var node in partition.Replicas) Add(partition, node);
    }

    ClusterSpace(ClusterSpace other) => (_reports, _copies, _used, Awaited) = (other._reports, other._copies, new(other._used), other.Awaited);

    /// <summary>Gets the nodes whose first report is expected shortly.</summary>
    public IReadOnlySet<NodeUid> Awaited { get; init; } = new HashSet<NodeUid>();

    /// <summary>Returns a copy to which a plan can add replicas.</summary>
    public ClusterSpace Copy() => new(this);

    /// <summary>Returns whether a replica can be placed on a node now.</summary>
    public bool Fits(PartitionView partition, NodeUid node, double share) => Awaited.Contains(node)
        ? _copies[partition.Id].All(copy => copy.Replica.StateBytes <= NegligibleBytes)
        : Shortage(partition, node, share) is null;

    /// <summary>Returns the resource that a node lacks for a replica, or null.</summary>
    public string? Shortage(PartitionView partition, NodeUid node, double share)
    {
        if (!_reports.TryGetValue(node, out var report)) return null;
        var (missing, used) = (Missing(partition, report), _used[node]);
        if (Exceeds(used.Memory, missing.Memory, report.Memory, share)) return "memory";
        return Exceeds(used.Disk, missing.Disk, report.Disk, share - DiskMargin) ? "disk space" : null;

        static bool Exceeds(long used, long more, ResourceUse resource, double share) =>
            more > 0 && resource.LimitBytes > 0 && used + more > resource.LimitBytes * share;
    }

    /// <summary>Returns the larger of the shares that a node uses of its memory and its disk.</summary>
    public double Fill(NodeUid node) => _reports.TryGetValue(node, out var report)
        ? Math.Max(ShareOf(_used[node].Memory, report.Memory), ShareOf(_used[node].Disk, report.Disk))
        : 0;

    /// <summary>Counts a replica that a node is to have. The space of one that leaves a node is free only once the node reports that.</summary>
    public void Add(PartitionView partition, NodeUid node)
    {
        if (_reports.TryGetValue(node, out var report)) _used[node] += Missing(partition, report);
    }

    static double ShareOf(long used, ResourceUse resource) => resource.LimitBytes > 0 ? (double)used / resource.LimitBytes : 0;

    /// <summary>Returns what a node's report does not include yet of a complete replica.</summary>
    Footprint Missing(PartitionView partition, NodeSpace node)
    {
        var (own, largest) = ((ReplicaSpace?)null, 0L);
        var (alike, any) = (default(Footprint), default(Footprint));
        var copies = _copies[partition.Id];
        foreach (var (_, replica) in copies) largest = Math.Max(largest, replica.StateBytes);
        foreach (var (holder, replica) in copies)
        {
            if (holder.Uid == node.Uid) own = replica;
            if (!IsComplete(replica)) continue;
            var need = Convert(replica, holder, node);
            any = Max(any, need);
            if (DataPlaces.AreAlike(holder, node)) alike = Max(alike, need);
        }

        // Complete replicas differ in size, because they flush and compact at different times.
        var isArriving = !partition.IsSettled && !partition.Holders.Contains(new NodeUid(node.Uid));
        if (own is not null && !isArriving && IsComplete(own)) return default;
        return (alike == default ? any : alike) - new Footprint(own?.MemoryBytes ?? 0, own?.DiskBytes ?? 0);

        bool IsComplete(ReplicaSpace replica) => replica.StateBytes >= largest / 2;

        static Footprint Max(Footprint a, Footprint b) => new(Math.Max(a.Memory, b.Memory), Math.Max(a.Disk, b.Disk));
    }

    /// <summary>Estimates the size of a replica on a node that may keep other data on disk than its holder does.</summary>
    static Footprint Convert(ReplicaSpace replica, NodeSpace holder, NodeSpace target)
    {
        // Small rows take about twice their size in memory.
        if (DataPlaces.KeepsMoreOnDisk(holder, target)) return new(replica.MemoryBytes + (2 * replica.StateBytes), replica.StateBytes);
        var flushed = (target.GrainsOnDisk && !holder.GrainsOnDisk ? replica.GrainsBytes : 0)
            + (target.KeysOnDisk && !holder.KeysOnDisk ? replica.KeysBytes : 0)
            + (target.TablesOnDisk && !holder.TablesOnDisk ? replica.TablesBytes : 0);
        return new(Math.Max(0, replica.MemoryBytes - flushed), Math.Max(replica.DiskBytes, replica.MemoryBytes));
    }
}
