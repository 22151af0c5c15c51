using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Diagnostics;

/// <summary>
/// The per-kind grain metrics (meter <c>ActorCluster.Grains</c>), aggregated over all nodes in the process. Only kinds that a node hosts are
/// recorded, so the cardinality stays low.
/// </summary>
static class GrainMetrics
{
    static readonly Meter Meter = new("ActorCluster.Grains");

    static readonly ConcurrentDictionary<string, Counts> Kinds = new(StringComparer.Ordinal);

    /// <summary>The nodes of this process. A node that ends without being stopped is not kept alive.</summary>
    static readonly ConditionalWeakTable<object, Node> Nodes = [];

    static readonly Histogram<double> Duration = Meter.CreateHistogram<double>(
        "actorcluster.grains.call.duration", "s", "Duration of calls on the node that hosts the grain, including queueing and the commit, by `kind`",
        advice: DurationBuckets.Advice);

    static readonly Counter<long> Failures = Meter.CreateCounter<long>(
        "actorcluster.grains.call.failures", "{call}", "Calls that failed, by `kind` and error `code`");

    public static readonly Counter<long> GivenUp = Meter.CreateCounter<long>(
        "actorcluster.grains.given_up", "{message}", "Messages and reminders for a `kind` that moved to a dead-letter queue");

    public static readonly Counter<long> Expired = Meter.CreateCounter<long>(
        "actorcluster.grains.expired", "{grain}", "Idle grains that were deleted after their time to live, by `kind`");

    public static readonly Counter<long> Stuck = Meter.CreateCounter<long>(
        "actorcluster.grains.stuck", "{turn}", "Handlers that still ran after their deadline and grace period, and were abandoned, by `kind`");

    public static readonly Counter<long> Misuses = Meter.CreateCounter<long>(
        "actorcluster.grains.misuses", "{use}", "Uses of a grain's state, collections or effects outside of its turns, by `kind`");

    public static readonly Counter<long> Replayed = Meter.CreateCounter<long>(
        "actorcluster.grains.nested.replayed", "{call}", "Calls of a handler that ran again which got their first reply, by the handler's `kind`");

    public static readonly Counter<long> Repeated = Meter.CreateCounter<long>(
        "actorcluster.grains.nested.repeated", "{turn}", "Handlers that ran again and failed because their calls differed, by `kind` and `reason`");

    static readonly Counter<long> Attempts = Meter.CreateCounter<long>(
        "actorcluster.grains.transactions", "{attempt}", "Attempts of grain transactions, by `outcome`: committed, retried, failed or unknown");

    static readonly Histogram<double> ReminderDelay = Meter.CreateHistogram<double>(
        "actorcluster.grains.reminder.delay", "s", "Time from a reminder's due time to the end of its turn, by `kind`",
        advice: DurationBuckets.Advice);

    static GrainMetrics()
    {
        Meter.CreateObservableGauge(
            "actorcluster.grains.calls", () => Observe(counts => counts.Calls), "{call}", "Calls that are queued or running, by `kind`");
        Meter.CreateObservableGauge(
            "actorcluster.grains.activations",
            () => Observe(counts => counts.Activations),
            "{activation}",
            "Virtual actors that are loaded, by `kind`");
        Meter.CreateObservableGauge(
            "actorcluster.grains.dead_letters", () => Summaries().Sum(s => (long)s.DeadLetters), "{message}",
            "Dead letters in the partitions that this node leads");
        Meter.CreateObservableGauge(
            "actorcluster.grains.dead_letters.size", () => Summaries().Sum(s => (long)s.DeadLetterBytes), "By",
            "Size of the dead letters in the partitions that this node leads");
        Meter.CreateObservableGauge(
            "actorcluster.grains.deliveries.delayed", ObserveDelays, "{message}",
            "Messages and reminders that are being retried in the partitions that this node leads, by `reason`");
        Meter.CreateObservableGauge(
            "actorcluster.grains.topics.lag", () => ObserveCursors(cursor => cursor.Lag), "{event}",
            "Unhandled events in the shards that this node leads, by `topic` and subscribed `kind`");
        Meter.CreateObservableGauge(
            "actorcluster.grains.topics.parked_keys", () => ObserveCursors(cursor => cursor.ParkedKeys), "{key}",
            "Keys that a failing event has parked in the shards that this node leads, by `topic` and subscribed `kind`");
        Meter.CreateObservableGauge(
            "actorcluster.grains.topics.shard_usage", ObserveShards, "{fraction}",
            "Used share of the fullest shard that this node leads, by `topic`; publishers wait at 1");
    }

    public static void CountAttempt(string outcome) => Attempts.Add(1, new KeyValuePair<string, object?>("outcome", outcome));

    public static void Watch(object node, Func<DeliverySummary> deliveries, TopicMonitor topics) => Nodes.Add(node, new Node(deliveries, topics));

    public static void Forget(object node) => Nodes.Remove(node);

    static IEnumerable<DeliverySummary> Summaries() => Nodes.Select(node => node.Value.Deliveries());

    static IEnumerable<(string Topic, TopicShardState State)> Shards() => Nodes.SelectMany(node => node.Value.Topics.Shards());

    static IEnumerable<Measurement<long>> ObserveCursors(Func<TopicCursor, ulong> what) =>
        from shard in Shards()
        from cursor in shard.State.Cursors
        group (long)what(cursor) by (shard.Topic, cursor.Kind) into counts
        select new Measurement<long>(counts.Sum(), new("topic", counts.Key.Topic), new("kind", counts.Key.Kind));

    static IEnumerable<Measurement<double>> ObserveShards() =>
        from shard in Shards()
        group TopicMonitor.PercentOf(shard.State) by shard.Topic into percents
        select new Measurement<double>(percents.Max() / 100.0, new KeyValuePair<string, object?>("topic", percents.Key));

    static IEnumerable<Measurement<long>> ObserveDelays()
    {
        var delayed = Summaries().SelectMany(s => s.Delayed).ToLookup(d => d.Reason, d => (long)(d.Messages + d.Reminders));
        return Enum.GetValues<DelayReason>().Where(reason => reason != DelayReason.Unspecified)
            .Select(reason => new Measurement<long>(delayed[reason].Sum(), new KeyValuePair<string, object?>("reason", reason.ToString())));
    }

    public static Counts Of(string kind) => Kinds.GetOrAdd(kind, static kind => new Counts(kind));

    static IEnumerable<Measurement<int>> Observe(Func<Counts, int> what) =>
        Kinds.Values.Select(counts => new Measurement<int>(what(counts), counts.Tag));

    sealed record Node(Func<DeliverySummary> Deliveries, TopicMonitor Topics);

    /// <summary>The counters of one kind. This class is thread-safe.</summary>
    public sealed class Counts(string kind)
    {
        int _calls;
        int _activations;

        public KeyValuePair<string, object?> Tag { get; } = new("kind", kind);

        public int Calls => Volatile.Read(ref _calls);

        public int Activations => Volatile.Read(ref _activations);

        public void Begin() => Interlocked.Increment(ref _calls);

        public void End(TimeSpan? took, Failure? failure)
        {
            Interlocked.Decrement(ref _calls);
            if (KindStatistics.IsRedirect(failure)) return;
            if (took is { } latency) Duration.Record(latency.TotalSeconds, Tag);
            if (failure is not null) Failures.Add(1, Tag, new("code", failure.Code.ToString()));
        }

        public void Refused(ErrorCode code) => Failures.Add(1, Tag, new("code", code.ToString()));

        public void Activated() => Interlocked.Increment(ref _activations);

        public void Deactivated() => Interlocked.Decrement(ref _activations);

        public void Reminded(TimeSpan late) => ReminderDelay.Record(late.TotalSeconds, Tag);
    }
}
