namespace ActorCluster.Client.Backups;

/// <summary>
/// Deletes what no retained point needs. It may run while points are added: a file has the number of the first point that can refer to it, and once
/// a point does not refer to a file, no later one does.
/// </summary>
static class ArchiveRetention
{
    /// <summary>Keeps the last point before the retention period, which is the state at its beginning, and all later ones.</summary>
    public static async Task ApplyAsync(Archive archive, string clusterId, ulong elapsedMs, TimeSpan retention, CancellationToken ct)
    {
        if (await archive.RangeAsync(ct) is not var (first, last) || (await archive.ReadOwnerAsync(ct)).ClusterId != clusterId) return;
        if (await archive.SearchAsync(first, last, point => point.ElapsedMs + retention.TotalMilliseconds <= elapsedMs, ct) is not { } oldest) return;

        // Points go first and in order, so that an interruption leaves an intact archive.
        for (var number = first; number < oldest.Number; number++) await archive.Place.DeleteAsync(Archive.NameOf(Archive.PointPrefix, number), ct);
        var needed = oldest.Chains.SelectMany(chain => chain.Layers).Select(layer => layer.File).ToHashSet(StringComparer.Ordinal);
        await foreach (var name in archive.Place.ListAsync("", ct))
        {
            var isExpired = Archive.NumberOf(Archive.DataPrefix, name) <= oldest.Number && !needed.Contains(name);
            var isUnfinishedPoint = Archive.NumberOf(Archive.PointPrefix, name) < oldest.Number;
            if (isExpired || isUnfinishedPoint) await archive.Place.DeleteAsync(name, ct);
        }
    }
}
