using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>Consecutive points that can be restored.</summary>
readonly record struct PointRange(ulong FirstMs, ulong LastMs, ulong Count);

/// <summary>The result of verifying the points of an archive.</summary>
/// <param name="Problems">A description of each missing or corrupt file.</param>
/// <param name="Restorable">The points whose files are all intact.</param>
sealed record ArchiveReport(IReadOnlyList<string> Problems, IReadOnlyList<PointRange> Restorable)
{
    /// <summary>The number of points that are verified concurrently.</summary>
    const int AtOnce = 32;

    /// <summary>Verifies all points, and reads each layer once. The progress counts points instead of partitions.</summary>
    public static async Task<ArchiveReport> VerifyAsync(Archive archive, IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        var owner = await archive.ReadOwnerAsync(ct);
        var (first, last) = await archive.RequireRangeAsync(ct);
        var report = await VerifyAsync(archive, first, last, progress, ct);
        if (await archive.Place.ExistsAsync(BackupClient.ManifestName, ct))
            report = report with { Problems = [$"{BackupClient.ManifestName} was added, which a restore would read instead", .. report.Problems] };
        if (owner.ClusterId != Archive.UnknownOwner) return report;
        return report with { Problems = [$"{Archive.OwnerName} is missing or corrupt, so no cluster can add points", .. report.Problems] };
    }

    /// <summary>Verifies only the point that a restore to a time would use.</summary>
    public static async Task<ArchiveReport> VerifyAtAsync(Archive archive, DateTimeOffset at, CancellationToken ct)
    {
        await archive.ReadOwnerAsync(ct);
        var point = await archive.PointAtAsync(at, ct);
        return await VerifyAsync(archive, point.Number, point.Number, progress: null, ct);
    }

    static async Task<ArchiveReport> VerifyAsync(Archive archive, ulong first, ulong last, IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        var counter = new ProgressCounter(progress, (int)(last - first + 1));
        var lastAffected = new Dictionary<string, ulong>(StringComparer.Ordinal);
        var verified = new Dictionary<ArchiveLayer, string?>();
        var restorable = new List<PointRange>();
        var continuesRange = false;
        var newest = await archive.NewestAsync(first, (await archive.RequireRangeAsync(ct)).Last, ct);
        var lostErasures = await ArchivedErasures.ReadFilesAsync(archive, first, newest, static _ => { }, ct);
        for (var from = first; from <= last; from += AtOnce)
        {
            var numbers = Enumerable.Range(0, (int)Math.Min(AtOnce, last - from + 1)).Select(i => from + (ulong)i).ToArray();
            var points = await Task.WhenAll(numbers.Select(number => archive.ReadAsync(number, ct)));
            verified = await VerifyAsync(archive.Place, points.SelectMany(read => read.Point?.Layers() ?? []), verified, counter, ct);
            foreach (var (number, (point, damage)) in numbers.Zip(points))
            {
                string[] problems = point is null ? [damage!] : [.. point.Layers().Select(layer => verified[layer]).OfType<string>()];
                if (lostErasures is { } lost && number < lost.Number) problems = [.. problems, lost.Damage];
                foreach (var problem in problems) lastAffected[problem] = number;
                if (problems.Length == 0)
                {
                    if (!continuesRange) restorable.Add(new PointRange(point!.TakenMs, 0, 0));
                    restorable[^1] = restorable[^1] with { LastMs = point!.TakenMs, Count = restorable[^1].Count + 1 };
                }

                continuesRange = problems.Length == 0;
                counter.Finish(0);
            }
        }

        // Points that have expired in the meantime are not damaged. But if all have, nothing was verified.
        var (oldest, _) = await archive.RequireRangeAsync(ct);
        return new([.. lastAffected.Where(problem => problem.Value >= Math.Min(oldest, last)).Select(problem => problem.Key)], restorable);
    }

    /// <summary>Returns the damage of each layer, reusing the results for the previous points.</summary>
    static async Task<Dictionary<ArchiveLayer, string?>> VerifyAsync(
        IArchivePlace place, IEnumerable<ArchiveLayer> layers, Dictionary<ArchiveLayer, string?> known, ProgressCounter counter, CancellationToken ct)
    {
        var results = layers.Distinct().ToDictionary(layer => layer, layer => known.GetValueOrDefault(layer));
        var unknown = results.Keys.Where(layer => !known.ContainsKey(layer)).ToList();
        foreach (var (layer, problem) in await LayerGroup.FindDamageAsync(place.ReadAsync, unknown, ct)) results[layer] = problem;
        counter.Add(0, unknown.Sum(layer => layer.Length));
        return results;
    }
}
