using ActorCluster.Protocol.Figures;

namespace ActorCluster.Keyspace.Statistics;

/// <summary>Adds up request counts. Histograms can be added, and percentiles cannot, so those are computed last.</summary>
static class RequestSums
{
    /// <summary>Returns the sum for a key, which it creates if necessary.</summary>
    public static TSum At<TKey, TSum>(this IDictionary<TKey, TSum> sums, TKey key) where TSum : new() =>
        sums.TryGetValue(key, out var sum) ? sum : sums[key] = new TSum();

    public static void AddLatencies(this RequestCounts sum, int bucket, ulong requests)
    {
        if (requests == 0) return;
        while (sum.Latencies.Count <= bucket) sum.Latencies.Add(0);
        sum.Latencies[bucket] += requests;
    }

    public static RequestCounts Total(this IEnumerable<RequestCounts> parts)
    {
        var sum = new RequestCounts();
        foreach (var part in parts)
        {
            sum.Requests += part.Requests;
            sum.Failures += part.Failures;
            for (var i = 0; i < part.Latencies.Count; i++) sum.AddLatencies(i, part.Latencies[i]);
        }

        return sum;
    }
}
