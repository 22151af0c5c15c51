namespace ActorCluster.Client.Backups;

/// <summary>The period that a backup covers, and the times of some of its points. Their data is not verified.</summary>
sealed record PointList(string ClusterId, PointRange All, IReadOnlyList<ulong> TimesMs)
{
    /// <summary>Gets the times of the listed points that need a file which the cluster has found damaged.</summary>
    public IReadOnlyList<ulong> DamagedMs { get; init; } = [];

    /// <summary>Lists the last points at or before a time, oldest first.</summary>
    public static async Task<PointList> ReadAsync(IBackupPlace place, DateTimeOffset? at, int count, CancellationToken ct)
    {
        if (await Archive.FindAsync(place, ct) is not { } archive)
        {
            var manifest = (await BackupPoint.OpenAsync(place, at, ct)).Manifest;
            return new(manifest.ClusterId, new PointRange(manifest.TakenMs, manifest.TakenMs, 1), [manifest.TakenMs]);
        }

        var owner = await archive.ReadOwnerAsync(ct);
        var end = await archive.PointAtAsync(at, ct);
        var (first, last) = await archive.RequireRangeAsync(ct);
        var times = new List<ulong>();
        for (var point = end; point is not null && times.Count < count; point = await archive.NewestAsync(first, point.Number - 1, ct))
            times.Insert(0, point.TakenMs);
        var oldest = await archive.OldestAsync(first, end.Number, ct);
        var newest = await archive.NewestAsync(first, last, ct) ?? end;
        var damage = newest.History?.Gaps.Where(gap => gap.IsDamage) ?? [];
        return new(owner.ClusterId, new PointRange((oldest ?? end).TakenMs, newest.TakenMs, last - first + 1), times)
        {
            DamagedMs = times.FindAll(time => damage.Any(gap => gap.FromMs <= time && time < gap.ToMs)),
        };
    }
}
