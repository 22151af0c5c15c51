using ActorCluster.Keyspace.Statistics;

namespace ActorCluster.Web.Dashboard.Figures;

/// <summary>The buckets of a latency histogram. Each upper bound is 19% above the previous one, so a percentile is accurate to about 10%.</summary>
static class TimeBuckets
{
    public const int Count = LatencyBuckets.Count;

    public static int Of(double seconds) => LatencyBuckets.Of(seconds);

    /// <summary>Returns a latency percentile in seconds, or 0 if there were no requests.</summary>
    /// <param name="requests">The request count or rate in each bucket.</param>
    /// <param name="share">The percentile as a fraction, such as 0.99.</param>
    public static double Percentile(ReadOnlySpan<double> requests, double share)
    {
        var all = 0.0;
        foreach (var some in requests) all += some;
        if (all <= 0) return 0;
        var (left, bucket) = (all * share, 0);
        while (bucket < requests.Length - 1 && (left -= requests[bucket]) > 0) bucket++;
        return LatencyBuckets.MiddleOf(bucket);
    }
}
