namespace ActorCluster.Keyspace;

/// <summary>Finds the time on which most clocks agree.</summary>
static class ClockAgreement
{
    /// <summary>Clocks agree if they differ by at most this much. It is well above the error of a reading.</summary>
    public const long ToleranceMs = 5_000;

    /// <summary>Returns the median of the readings if more than half of all clocks, including those that were not read, agree with it.</summary>
    public static long? Find(IEnumerable<long> readings, int clocks)
    {
        long[] sorted = [.. readings.Order()];
        if (sorted.Length == 0) return null;
        var median = sorted[(sorted.Length - 1) / 2];
        return sorted.Count(reading => Agree(reading, median)) > clocks / 2 ? median : null;
    }

    public static bool Agree(long firstMs, long secondMs) => Math.Abs(firstMs - secondMs) <= ToleranceMs;
}
