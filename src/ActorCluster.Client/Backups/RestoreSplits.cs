using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Splits the partitions that a backup would overfill, while they are still empty. This only saves work: the cluster later splits whatever remains
/// too large, so a failure here does not fail the restore.
/// </summary>
static class RestoreSplits
{
    const int AtOnce = 8;

    /// <summary>How long the restore waits while no split is accepted.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    public static async Task RunAsync(AdminClient admin, IReadOnlyList<BackupPart> parts, TimeProvider time, CancellationToken ct)
    {
        for (var acceptedAt = time.GetTimestamp(); time.GetElapsedTime(acceptedAt) < Patience; await Task.Delay(Pause, time, ct))
        {
            if (await TryAsync(admin.PartitionsAsync(ct)) is not { } cluster || Due(cluster, parts) is not [_, ..] due) return;
            var busy = cluster.Partitions_.Where(info => info.UnderWay.Length > 0).Select(info => info.Partition.Id).ToHashSet();
            var splits = due.Where(split => !busy.Contains(split.Partition)).Take(AtOnce);
            var results = await Task.WhenAll(splits.Select(split => TryAsync(admin.ChangePartitionAsync(split, ct))));
            if (results.Any(result => result is not null)) acceptedAt = time.GetTimestamp();
        }
    }

    /// <summary>Returns a split for each partition that would exceed the cluster's threshold, at the middle one of the backup's boundaries.</summary>
    public static List<ChangePartition> Due(Partitions cluster, IReadOnlyList<BackupPart> parts)
    {
        var (due, partitions) = (new List<ChangePartition>(), cluster.Partitions_);
        if (cluster.SplitBytes == 0) return due;
        foreach (var (index, info) in partitions.Index())
        {
            var last = index + 1 < partitions.Count ? partitions[index + 1].Partition.FirstHash - 1 : ulong.MaxValue;
            var within = parts.Where(part => info.Partition.FirstHash <= part.FirstHash && part.FirstHash <= last).ToArray();
            if (within.Length > 1 && within.Sum(part => (double)part.Bytes) > cluster.SplitBytes)
                due.Add(new ChangePartition { Partition = info.Partition.Id, SplitAt = within[within.Length / 2].FirstHash });
        }

        return due;
    }

    static async Task<T?> TryAsync<T>(Task<T> request) where T : class
    {
        try
        {
            return await request;
        }
        catch (RequestFailedException)
        {
            return null;
        }
    }
}
