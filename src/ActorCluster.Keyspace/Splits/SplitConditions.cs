using System.Globalization;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>Warning conditions about partitions that automatic splits do not keep small, or soon will not.</summary>
/// <param name="sizes">Returns the ID and the size, in memory or on disk, of each partition that this node leads.</param>
/// <param name="options">The limits.</param>
sealed class SplitConditions(Func<IEnumerable<(uint Partition, long Bytes)>> sizes, KeyspaceOptions options)
{
    const long MiB = 1024 * 1024;

    SplitPolicyOptions Splits => options.Splits;

    /// <summary>Gets the condition that a partition is far above the size at which it should have been split.</summary>
    public NodeCondition Large => new("partition_large", isWarning =>
    {
        var limit = Splits.Bytes == 0 ? options.MaxPartitionBytes : Math.Max(options.MaxPartitionBytes / 2, 2 * Splits.Bytes);
        var (partition, bytes) = Largest();
        if (bytes < limit * (isWarning ? 0.9 : 1)) return null;
        var cause = Splits.Bytes == 0 ? "SplitMegabytes is 0" : "one grain or key may hold most of its data, or automatic splits have ended";
        return Text($"partition {partition} holds {bytes / MiB} MiB and has not been split, so it is slow to move and to rebuild; {cause}");
    });

    /// <summary>Creates the condition that the cluster has nearly all the partitions that splits create, and that they are filling up.</summary>
    /// <param name="partitions">Returns the cluster's number of partitions.</param>
    public NodeCondition Ending(Func<int> partitions) => new("splits_ending", isWarning =>
    {
        var (count, most) = (partitions(), Splits.MostPartitions);
        if (Splits.Bytes == 0 || count < most * 0.9 || Largest().Bytes < Splits.Bytes * (isWarning ? 0.7 : 0.8)) return null;
        return Text($"the cluster has {count} partitions, and automatic splits end at {most}, or about {most * Splits.Bytes / MiB / 1024} GiB; ")
            + Text($"after that, partitions grow beyond the {Splits.Bytes / MiB} MiB of SplitMegabytes");
    });

    (uint Partition, long Bytes) Largest() => sizes().DefaultIfEmpty().MaxBy(size => size.Bytes);

    static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
