using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>Consecutive points that can be restored.</summary>
readonly record struct PointRange(ulong FirstMs, ulong LastMs, ulong Count);

/// <summary>The result of verifying every point of an archive.</summary>
/// <param name="Problems">A description of each missing or corrupt file.</param>
/// <param name="Restorable">The points whose files are all intact.</param>
sealed record ArchiveReport(IReadOnlyList<string> Problems, IReadOnlyList<PointRange> Restorable)
{
    /// <summary>Reads each layer once. The progress counts points instead of partitions.</summary>
    public static async Task<ArchiveReport> VerifyAsync(Archive archive, IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        await archive.ReadOwnerAsync(ct);
        var (first, last) = await archive.RequireRangeAsync(ct);
        var counter = new ProgressCounter(progress, (int)(last - first + 1));
        var lastAffected = new Dictionary<string, ulong>(StringComparer.Ordinal);
        var verified = new Dictionary<ArchiveLayer, string?>();
        var restorable = new List<PointRange>();
        var continuesRange = false;
        for (var number = first; number <= last; number++)
        {
            var (point, damage) = await archive.ReadAsync(number, ct);
            if (point is not null) verified = await VerifyAsync(archive.Place, point, verified, counter, ct);
            string[] problems = damage is null ? [.. verified.Values.OfType<string>()] : [damage];
            foreach (var problem in problems) lastAffected[problem] = number;
            if (problems.Length == 0)
            {
                if (!continuesRange) restorable.Add(new PointRange(point!.TakenMs, 0, 0));
                restorable[^1] = restorable[^1] with { LastMs = point!.TakenMs, Count = restorable[^1].Count + 1 };
            }

            continuesRange = problems.Length == 0;
            counter.Finish(0);
        }

        // Points that have expired in the meantime are not damaged.
        (first, _) = await archive.RequireRangeAsync(ct);
        return new([.. lastAffected.Where(problem => problem.Value >= first).Select(problem => problem.Key)], restorable);
    }

    /// <summary>Returns the damage of each layer of a point, reusing the results of the previous point.</summary>
    static async Task<Dictionary<ArchiveLayer, string?>> VerifyAsync(
        IArchivePlace place, ArchivePoint point, Dictionary<ArchiveLayer, string?> known, ProgressCounter counter, CancellationToken ct)
    {
        var results = new Dictionary<ArchiveLayer, string?>();
        foreach (var (partition, layer) in point.Chains.SelectMany(chain => chain.Layers.Select(layer => (chain.Partition, layer))))
        {
            results[layer] = known.GetValueOrDefault(layer);
            if (known.ContainsKey(layer)) continue;
            try
            {
                await new LayerReader(place, layer).ReadAsync([], isWholeKey: false, ct).LongCountAsync(ct);
                counter.Add(partition, layer.Length);
            }
            catch (BackupException e) when (LayerReader.IsDamage(e))
            {
                results[layer] = e.Message;
            }
        }

        return results;
    }
}
