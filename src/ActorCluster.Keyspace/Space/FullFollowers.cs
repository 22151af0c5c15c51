using ActorCluster.Protocol;
using ActorCluster.Protocol.Space;

namespace ActorCluster.Keyspace.Space;

/// <summary>
/// Tracks the full nodes that keep in memory what this node keeps on disk. A follower must apply whatever its leader commits, and a leader on disk
/// never reaches its own memory limit, so it observes theirs. Thread-safe.
/// </summary>
sealed class FullFollowers
{
    /// <summary>How long a report counts. It outlasts a long garbage collection, but a stopped node blocks no writes after it.</summary>
    public const long LifetimeMs = 10_000;

    readonly Dictionary<NodeUid, (string Name, ResourceUse Memory, long AtMs)> _full = [];
    readonly Lock _lock = new();

    /// <summary>The entries of <see cref="_full"/>, which every write reads.</summary>
    volatile (NodeUid Node, string Name, ResourceUse Memory)[] _published = [];

    public void Record(NodeSpace own, NodeSpace other, string name, long nowMs)
    {
        var isFull = DataPlaces.KeepsMoreOnDisk(own, other) && other.Memory.UsedBytes >= other.Memory.LimitBytes;
        lock (_lock)
        {
            if (isFull) _full[new NodeUid(other.Uid)] = (name, other.Memory, nowMs);
            else _full.Remove(new NodeUid(other.Uid));
        }

        Refresh(nowMs);
    }

    /// <summary>Drops the reports that have expired.</summary>
    public void Refresh(long nowMs)
    {
        lock (_lock)
        {
            foreach (var (node, _) in _full.Where(report => nowMs - report.Value.AtMs > LifetimeMs).ToList()) _full.Remove(node);
            _published = [.. _full.Select(report => (report.Key, report.Value.Name, report.Value.Memory))];
        }
    }

    /// <summary>Returns the failure for a write if a follower of a partition has reached a multiple of its limit, or null.</summary>
    public Failure? Check(PartitionMapView? map, uint partition, double factor)
    {
        foreach (var (node, name, memory) in _published)
        {
            if (memory.UsedBytes < memory.LimitBytes * factor || map?.ById(partition)?.HasReplica(node) != true) continue;
            return Failures.NotExecuted(
                ErrorCode.Overloaded,
                $"{name} keeps its replica of partition {partition} in memory, and has no more memory for stored state: at most {memory.LimitBytes} "
                    + "bytes; set GrainsOn, KeysOn and TablesOn to disk on that node too, give it more memory, or delete data");
        }

        return null;
    }
}
