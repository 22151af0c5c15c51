using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Deletes what no retained point needs. It may run while points are added: a file has the number of the first point that can refer to it, and once
/// a point does not refer to a file, no later one does. It has one caller at a time.
/// </summary>
sealed class ArchiveRetention(Archive archive, string clusterId, TimeSpan retention)
{
    /// <summary>The archive's time at which each pin was first seen.</summary>
    Dictionary<string, ulong> _pins = [];

    /// <summary>Keeps the last point before the retention period, which is the state at its beginning, all later ones, and pinned ones.</summary>
    /// <returns>The oldest point that remains, or null if there is none.</returns>
    public async Task<ArchivePoint?> ApplyAsync(ulong elapsedMs, CancellationToken ct)
    {
        if (await archive.RangeAsync(ct) is not var (first, last) || (await archive.ReadOwnerAsync(ct)).ClusterId != clusterId) return null;
        var end = Math.Min(last, await OldestPinnedAsync(elapsedMs, ct));
        var oldest = await archive.SearchAsync(first, end, point => point.ElapsedMs + retention.TotalMilliseconds <= elapsedMs, ct);
        if (oldest is null) return await archive.OldestAsync(first, last, ct);

        // Points go first and in order, so that an interruption leaves an intact archive.
        for (var number = first; number < oldest.Number; number++) await archive.Place.DeleteAsync(Archive.NameOf(Archive.PointPrefix, number), ct);
        if (await OldestPinnedAsync(elapsedMs, ct) < oldest.Number) return oldest;
        var needed = oldest.Layers().Select(layer => layer.File).ToHashSet(StringComparer.Ordinal);
        await foreach (var name in archive.Place.ListAsync("", ct))
        {
            var isExpired = Archive.NumberOf(Archive.DataPrefix, name) <= oldest.Number && !needed.Contains(name);
            var isUnfinishedPoint = Archive.NumberOf(Archive.PointPrefix, name) < oldest.Number;
            var precedesAllPoints = Archive.NumberOf(ArchivedErasures.Prefix, name) <= oldest.Number;
            if (isExpired || isUnfinishedPoint || precedesAllPoints) await archive.Place.DeleteAsync(name, ct);
        }

        return oldest;
    }

    /// <summary>Deletes the expired pins, and returns the lowest point of the others.</summary>
    async Task<ulong> OldestPinnedAsync(ulong elapsedMs, CancellationToken ct)
    {
        var (pins, oldest) = (new Dictionary<string, ulong>(StringComparer.Ordinal), ulong.MaxValue);
        await foreach (var name in archive.Place.ListAsync(ArchivePin.Prefix, ct))
        {
            if (Archive.NumberOf(ArchivePin.Prefix, name) is not { } point) continue;
            var seenMs = pins[name] = _pins.GetValueOrDefault(name, elapsedMs);
            if (seenMs + ArchivePin.Life.TotalMilliseconds > elapsedMs) oldest = Math.Min(oldest, point);
            else await archive.Place.DeleteAsync(name, ct);
        }

        _pins = pins;
        return oldest;
    }
}
