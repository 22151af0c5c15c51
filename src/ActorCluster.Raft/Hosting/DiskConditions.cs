using System.Globalization;

namespace ActorCluster.Raft;

/// <summary>Creates the disk health conditions that <see cref="NodeWarnings"/> monitors.</summary>
static class DiskConditions
{
    const long MiB = 1024 * 1024;

    /// <summary>
    /// The mean sync time at which a disk is considered slow. Every write waits for a sync, and five syncs of this duration take as long as the
    /// minimum election timeout. For comparison, etcd, whose writes also wait for a sync, expects a 99th percentile of one tenth of this value
    /// (https://github.com/prometheus-operator/runbooks/blob/main/content/runbooks/etcd/etcdHighFsyncDurations.md).
    /// </summary>
    public static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(100);

    /// <summary>Creates a condition that is active while the disk is full.</summary>
    public static NodeCondition Full(Func<bool> isFull) => new(
        "disk_full",
        _ => isFull() ? "its disk is full: until space is freed, it may reject writes and leads only groups that no fit node can lead" : null);

    /// <summary>Creates a condition that warns of slow syncs. The warning clears below half of <see cref="SlowSync"/>.</summary>
    /// <param name="syncTime">Returns the current sync duration (<see cref="TimedLog.SyncTime"/>).</param>
    public static NodeCondition Slow(Func<TimeSpan> syncTime) => new("disk_slow", isWarning =>
    {
        var now = syncTime();
        return now < (isWarning ? SlowSync / 2 : SlowSync)
            ? null
            : Text($"its disk is slow: a sync, which every write waits for, takes {now.TotalMilliseconds:0} ms; ")
                + Text($"a healthy disk takes about 10 ms or less");
    });

    /// <summary>
    /// Creates a condition that warns of an oversized log. The warning clears at seven eighths of the limit, because the log shrinks by whole
    /// segments.
    /// </summary>
    /// <param name="bytes">Returns the size of the log.</param>
    /// <param name="limit">The size limit of the log.</param>
    public static NodeCondition LongLog(Func<long> bytes, long limit) => new("log_long", isWarning =>
    {
        var now = bytes();
        return now <= (isWarning ? limit / 8 * 7 : limit)
            ? null
            : Text($"its log uses {now / MiB} MiB, above the target of {limit / MiB} MiB: a group is not taking snapshots; see 'actorctl groups'");
    });

    static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
