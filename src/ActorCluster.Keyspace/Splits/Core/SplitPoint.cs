namespace ActorCluster.Keyspace.Splitting;

/// <summary>Chooses the hash at which to split a partition into roughly equal halves. Deterministic.</summary>
static class SplitPoint
{
    /// <summary>The maximum share of the larger half. Above it, a single key dominates and a split would not help.</summary>
    const double LargestHalf = 0.8;

    const int MostHashes = 4096;

    /// <summary>Returns the first hash of the upper half.</summary>
    /// <param name="range">The partition's hash range.</param>
    /// <param name="sample">Hashes, each repeated in proportion to its weight. The array is sorted in place.</param>
    /// <returns>The hash, or null if no split point helps significantly.</returns>
    public static ulong? Of(HashRange range, ulong[] sample)
    {
        Array.Sort(sample);
        var (first, end) = (Array.FindIndex(sample, range.Contains), Array.FindLastIndex(sample, range.Contains) + 1);
        var (best, larger) = ((ulong?)null, LargestHalf * (end - first));
        for (var i = first + 1; i < end; i++)
        {
            if (sample[i] == sample[i - 1] || Math.Max(i - first, end - i) > larger) continue;
            (best, larger) = (sample[i], Math.Max(i - first, end - i));
        }

        return best;
    }

    /// <summary>Returns the split point of stored data, or null if there is too little of it or no point helps.</summary>
    internal static ulong? OfStored(HashRange range, IEnumerable<(ulong Hash, long Bytes)> stored, long minBytes)
    {
        var sample = SampleOf(stored, out var totalBytes);
        return totalBytes < minBytes ? null : Of(range, sample);
    }

    /// <summary>Samples the hashes of stored data in proportion to their size.</summary>
    public static ulong[] SampleOf(IEnumerable<(ulong Hash, long Bytes)> stored) => SampleOf(stored, out _);

    static ulong[] SampleOf(IEnumerable<(ulong Hash, long Bytes)> stored, out long totalBytes)
    {
        totalBytes = 0;
        var sample = new List<ulong>();
        var (step, passed) = (1024L, 0L);
        foreach (var (hash, bytes) in stored)
        {
            totalBytes += bytes;
            for (passed += bytes; passed >= step; passed -= step)
            {
                sample.Add(hash);
                if (sample.Count < MostHashes) continue;
                sample = [.. sample.Where((_, i) => i % 2 == 0)];
                step *= 2;
            }
        }

        return [.. sample];
    }
}
