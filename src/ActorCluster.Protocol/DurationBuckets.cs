using System.Diagnostics.Metrics;

namespace ActorCluster.Protocol;

/// <summary>Defines the buckets of all histograms that measure seconds. The default buckets of OpenTelemetry are meant for milliseconds.</summary>
static class DurationBuckets
{
    public static readonly double[] Bounds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

    public static readonly InstrumentAdvice<double> Advice = new() { HistogramBucketBoundaries = Bounds };
}
