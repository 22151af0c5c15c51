namespace ActorCluster.Keyspace.Statistics;

/// <summary>The buckets of a latency histogram. Nodes of different versions add up each other's histograms, so the bounds never change.</summary>
static class LatencyBuckets
{
    public const int Count = 96;

    /// <summary>The upper bound of the first bucket, in seconds. That of the second to last is 3 minutes.</summary>
    const double First = 16e-6;

    const int BucketsPerDoubling = 4;

    public static int Of(double seconds) => seconds <= First
        ? 0
        : Math.Min(Count - 1, (int)Math.Ceiling(Math.Log2(seconds / First) * BucketsPerDoubling));

    /// <summary>Returns the geometric middle of a bucket, in seconds.</summary>
    public static double MiddleOf(int bucket) => First * Math.Pow(2, (bucket - 0.5) / BucketsPerDoubling);
}
