using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>Decides when a partition's increments are merged, and when a new base replaces them. Both keep a point cheap to read.</summary>
static class ChainRules
{
    /// <summary>This many increments of one level are merged into one of the next.</summary>
    public const int MergedLayers = 8;

    /// <summary>A chain reaches this length only if merging does not keep up. It bounds a reader's memory.</summary>
    const int MaxLayers = 64;

    const long MinIncrementBytes = 1024 * 1024;

    /// <summary>The size of the bases that one round renews, in addition to the first.</summary>
    const long RenewedBytes = 32 * 1024 * 1024;

    /// <summary>
    /// Returns the partitions that get a new base now. An old base is renewed so that deleted data leaves the archive, and a chain with an outdated
    /// file so that its key can be deleted.
    /// </summary>
    public static HashSet<uint> DueForBase(IEnumerable<ArchiveChain> chains, ulong elapsedMs, TimeSpan retention, IReadOnlySet<string> outdated)
    {
        var (due, bytes) = (new HashSet<uint>(), 0L);
        foreach (var chain in chains.OrderBy(chain => chain.BaseElapsedMs))
        {
            var isLarge = chain.Layers.Skip(1).Sum(layer => layer.Length) > Math.Max(chain.Layers[0].Length, MinIncrementBytes);
            var isOld = chain.Layers.Count > 1 && elapsedMs >= chain.BaseElapsedMs + retention.TotalMilliseconds;
            if (!isLarge && !isOld && chain.Layers.Count < MaxLayers && !chain.Layers.Any(layer => outdated.Contains(layer.File))) continue;
            due.Add(chain.Partition);
            bytes += chain.Layers[0].Length;
            if (bytes > RenewedBytes) break;
        }

        return due;
    }

    /// <summary>Returns the increments to merge, or none. Levels never rise along a chain, so those of one level are adjacent.</summary>
    public static ArchiveLayer[] DueForMerge(ArchiveChain chain) =>
        chain.Layers.Skip(1).GroupBy(layer => layer.Level).FirstOrDefault(level => level.Count() >= MergedLayers)?.ToArray() ?? [];
}
