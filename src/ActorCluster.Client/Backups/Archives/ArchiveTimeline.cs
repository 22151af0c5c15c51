using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>Extends the history that each point carries, so that a timeline needs no other point.</summary>
static class ArchiveTimeline
{
    const int MaxItems = 100;

    /// <summary>Returns the history of a new point.</summary>
    /// <param name="before">The history of the previous point, or null.</param>
    /// <param name="point">The new point.</param>
    /// <param name="gap">The period before it that cannot be restored, or null.</param>
    /// <param name="versions">The application versions that the members run.</param>
    /// <param name="retention">How long a gap stays in the history.</param>
    public static ArchiveHistory Next(ArchiveHistory? before, ArchivePoint point, ArchiveGap? gap, IEnumerable<string> versions, TimeSpan retention)
    {
        before ??= new ArchiveHistory();
        var gaps = before.Gaps.Where(old => old.ToMs + retention.TotalMilliseconds > point.TakenMs).Concat(gap is null ? [] : [gap]);
        var started = versions.Except(before.Running, StringComparer.Ordinal).Select(version => new VersionStart
        {
            Version = version,
            FirstSeenMs = point.TakenMs,
            BeforeMs = before.Running.Count == 0 ? 0 : point.UnchangedUntilMs,
        });
        return new ArchiveHistory
        {
            Gaps = { gaps.TakeLast(MaxItems) },
            Versions = { before.Versions.Concat(started).TakeLast(MaxItems) },
            Running = { versions },
        };
    }
}
