using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Sql.Archives;

/// <summary>Finds the points of an archive with read access alone. It has one caller at a time.</summary>
sealed class PointFinder(Archive archive, TimeProvider time)
{
    /// <summary>Listing a week of points takes dozens of requests, so it happens only this often. It finds the points after a lost one.</summary>
    static readonly TimeSpan ListInterval = TimeSpan.FromMinutes(1);

    long? _listed;

    /// <exception cref="BackupException">The location has no continuous backup, or its owner is unknown.</exception>
    /// <exception cref="SqlMirrorException">The location holds a manual backup.</exception>
    public async Task<string> ClusterIdAsync(CancellationToken ct)
    {
        var owner = (await archive.ReadOwnerAsync(ct)).ClusterId;
        if (owner != Archive.UnknownOwner) return owner;
        if (await archive.Place.ExistsAsync(BackupClient.ManifestName, ct))
            throw new SqlMirrorException($"{archive.Place} holds a manual backup; the mirror needs the location of a continuous one (BackupTo)");
        throw new BackupException($"{archive.Place} has no continuous backup: {Archive.OwnerName} is missing or corrupt");
    }

    /// <summary>Returns a point that was applied, or null if the archive no longer has it.</summary>
    public async Task<ArchivePoint?> FindAsync(ulong number, string hash, CancellationToken ct) =>
        number > 0 && (await archive.ReadAsync(number, ct)).Point is { } point && MirrorPoint.HashOf(point) == hash ? point : null;

    /// <param name="applied">A point that the archive has, or null.</param>
    /// <param name="ct">Cancels the reads.</param>
    /// <exception cref="BackupException">The archive is empty, or its newest point is damaged.</exception>
    public async Task<ArchivePoint> NewestAsync(ArchivePoint? applied, CancellationToken ct)
    {
        var number = applied?.Number ?? 0;
        if (applied is null || _listed is not { } listed || time.GetElapsedTime(listed) > ListInterval)
        {
            number = (await archive.RequireRangeAsync(ct)).Last;
            _listed = time.GetTimestamp();
        }

        while (await archive.Place.ExistsAsync(Archive.NameOf(Archive.PointPrefix, number + 1), ct)) number++;
        if (number == applied?.Number) return applied;
        var (point, damage) = await archive.ReadAsync(number, ct);
        return point ?? throw new BackupException(damage!);
    }

    /// <summary>Returns the last point at or before a time, unless the archive is known to lack the period before that time.</summary>
    /// <exception cref="BackupException">There is no such point.</exception>
    public async Task<ArchivePoint> AtAsync(DateTimeOffset at, CancellationToken ct)
    {
        var point = await archive.PointAtAsync(at, ct);
        if ((await archive.ReadAsync(point.Number + 1, ct)).Point is not { } next) return point;
        var lacking = at - DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Max(point.TakenMs, next.UnchangedUntilMs));
        return lacking <= BackupPoint.LongestGap
            ? point
            : throw new BackupException($"the backup may lack the last {(long)lacking.TotalSeconds} s before that time; "
                + $"to accept that, copy its point at {BackupPoint.Format(point.TakenMs)}");
    }
}
