namespace ActorCluster.Benchmarks.Calls;

/// <summary>The throughput of a load, and the resources that one call used.</summary>
/// <param name="PerSecond">The calls per second.</param>
/// <param name="Servers">The usage per call of all server processes together.</param>
/// <param name="Client">The usage per call of the load generator.</param>
sealed record CallCost(double PerSecond, Usage Servers, Usage Client)
{
    /// <summary>Gets the median latency in milliseconds, if the load has a fixed rate.</summary>
    public double? P50 { get; init; }

    /// <summary>Gets the 99th percentile of the latency in milliseconds, if the load has a fixed rate.</summary>
    public double? P99 { get; init; }

    /// <summary>Returns the median of each figure.</summary>
    public static CallCost Median(IReadOnlyList<CallCost> runs) => new(
        Median(runs.Select(r => r.PerSecond)), Median([.. runs.Select(r => r.Servers)]), Median([.. runs.Select(r => r.Client)]))
    {
        P50 = runs[0].P50 is null ? null : Median(runs.Select(r => r.P50!.Value)),
        P99 = runs[0].P99 is null ? null : Median(runs.Select(r => r.P99!.Value)),
    };

    static Usage Median(Usage[] runs) => new(
        Median(runs.Select(r => r.CpuMicros)),
        Median(runs.Select(r => r.AllocatedBytes)),
        Median(runs.Select(r => r.LogBytes)),
        Median(runs.Select(r => r.SentBytes)));

    public static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }
}
