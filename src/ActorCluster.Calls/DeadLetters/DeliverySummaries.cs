using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls;

/// <summary>Combines the delivery summaries of several partitions.</summary>
static class DeliverySummaries
{
    /// <summary>The maximum number of groups in a summary. The oldest groups are kept.</summary>
    const int MaxGroups = 100;

    public static DeliverySummary Sum(IReadOnlyCollection<DeliverySummary> summaries) => new()
    {
        DeadLetters = Total(summaries, s => s.DeadLetters),
        DeadLetterBytes = Total(summaries, s => s.DeadLetterBytes),
        FullQueues = { summaries.SelectMany(s => s.FullQueues).Distinct().Order() },
        FullBacklogs = { summaries.SelectMany(s => s.FullBacklogs).Distinct().Order() },
        HeldPartitions = { summaries.SelectMany(s => s.HeldPartitions).Distinct().Order() },
        Delayed = { Group(summaries.SelectMany(s => s.Delayed)) },
    };

    /// <summary>Merges the entries that have the same reason, kind and method, and sorts the oldest first.</summary>
    public static IEnumerable<DelayedDeliveries> Group(IEnumerable<DelayedDeliveries> delayed) => delayed
        .GroupBy(d => (d.Reason, d.Kind, d.MessageType))
        .Select(group => new DelayedDeliveries
        {
            Reason = group.Key.Reason,
            Kind = group.Key.Kind,
            MessageType = group.Key.MessageType,
            Identity = group.OrderByDescending(d => d.Messages).First().Identity,
            Messages = Total(group, d => d.Messages),
            Reminders = Total(group, d => d.Reminders),
            SinceMs = group.Min(d => d.SinceMs),
        })
        .OrderBy(d => d.SinceMs).ThenBy(d => d.Kind, StringComparer.Ordinal).ThenBy(d => d.MessageType, StringComparer.Ordinal)
        .Take(MaxGroups);

    static ulong Total<T>(IEnumerable<T> items, Func<T, ulong> value) => items.Aggregate(0UL, (sum, item) => sum + value(item));
}
