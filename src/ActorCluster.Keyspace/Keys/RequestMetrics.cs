using System.Diagnostics.Metrics;
using ActorCluster.Keyspace.Statistics;
using ActorCluster.Protocol;

namespace ActorCluster.Keyspace;

/// <summary>
/// Records the duration of partition requests in their node's history, and in the process's meter ActorCluster.Keyspace.
/// </summary>
static class RequestMetrics
{
    static readonly Meter Meter = new("ActorCluster.Keyspace");

    static readonly Histogram<double> Duration = Meter.CreateHistogram<double>(
        "actorcluster.keyspace.request.duration",
        "s",
        "Duration of a partition read or write (`operation`) at the replica that received it, for keys, tables and grains",
        advice: DurationBuckets.Advice);

    static readonly KeyValuePair<string, object?> Read = new("operation", "read");
    static readonly KeyValuePair<string, object?> Write = new("operation", "write");

    /// <returns>The request's start timestamp, or null if nothing records it.</returns>
    public static long? Begin(TimeProvider time) => !RequestHistory.IsPaused || Duration.Enabled ? time.GetTimestamp() : null;

    public static void EndRead(long? began, TimeProvider time, PartitionHistory? history) => End(began, time, Read, history?.Reads);

    public static void EndWrite(long? began, TimeProvider time, PartitionHistory? history) => End(began, time, Write, history?.Writes);

    static void End(long? began, TimeProvider time, in KeyValuePair<string, object?> operation, RequestHistory? history)
    {
        if (began is not { } start) return;
        var now = time.GetTimestamp();
        var took = time.GetElapsedTime(start, now);
        Duration.Record(took.TotalSeconds, operation);
        if (!RequestHistory.IsPaused) history?.Record(now, took);
    }
}
