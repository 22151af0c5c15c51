using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>The node warnings about messages and reminders that need an operator. Each node reports the partitions that it leads.</summary>
static class DeliveryConditions
{
    const int NamedGroups = 3;

    public static NodeCondition[] Of(Func<DeliverySummary> summary, TimeProvider time, Func<bool>? isRestoring = null) =>
    [
        new("dead_letters", _ => summary().DeadLetters is > 0 and var count
            ? Text($"dead letters in the partitions that this node leads: {count}; fix the cause, ")
                + Text($"then retry or discard them (docs/guides/dead-letters.md)")
            : null),
        new("dead_letter_queue_full", _ => summary().FullQueues is { Count: > 0 } full
            ? $"the dead-letter queue is full in partitions {string.Join(", ", full)}; "
                + "failing messages stay in place until letters are retried or discarded"
            : null),
        new("awaiting_deployment", _ => Describe(summary(), DelayReason.AwaitsDeployment, time) is { } waiting
            ? $"messages or reminders wait for a deployment that knows their kind, method or state version: {waiting}"
            : null),
        new("deliveries_delayed", _ => Delayed(summary(), time)),
        new("time_zone_missing", _ => Describe(summary(), DelayReason.TimeZoneMissing, time) is { } waiting
            ? $"calendar reminders wait because this node lacks their time zone, which its log names: {waiting}"
            : null),
        new("restore_unfinished", _ => summary().HeldPartitions is { Count: > 0 } held && isRestoring?.Invoke() != false
            ? Text($"calls fail and messages wait until the restore of a backup has ended, in {held.Count} partitions that this node leads")
            : null),
        new("deliveries_held", _ => summary().HeldPartitions.Count > 0 && isRestoring?.Invoke() == false
            ? "a restore holds all reminders, timers, messages and events until 'actorctl backup release'"
            : null),
    ];

    static string? Delayed(DeliverySummary summary, TimeProvider time)
    {
        if (summary.FullBacklogs.Count > 0)
            return $"the backlog of undelivered messages or reminders is full in partitions {string.Join(", ", summary.FullBacklogs)}; "
                + "new ones are rejected or postponed";
        if (summary.Delayed.Where(d => d.Reason == DelayReason.SlowReceiver).MaxBy(d => d.Messages) is { } slow)
            return Text($"{Printable.Of(slow.Kind)}/{Printable.Of(slow.Identity)} is slower than its senders: {slow.Messages} messages ")
                + "fill the backlog";
        return Describe(summary, DelayReason.Unavailable, time) is { } unavailable
            ? $"the receivers of messages or reminders, or something that they call, are unreachable or overloaded: {unavailable}"
            : null;
    }

    static string? Describe(DeliverySummary summary, DelayReason reason, TimeProvider time)
    {
        var groups = summary.Delayed.Where(d => d.Reason == reason).ToArray();
        if (groups.Length == 0) return null;
        long SecondsSince(ulong ms) => Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - (long)ms) / 1000;
        var named = groups.Take(NamedGroups).Select(d => Text(
            $"{d.Messages + d.Reminders} for {Printable.Of(d.MessageType)} of kind '{Printable.Of(d.Kind)}' ({SecondsSince(d.SinceMs)} s)"));
        return string.Join(", ", named) + (groups.Length > NamedGroups ? Text($", and {groups.Length - NamedGroups} more methods") : "");
    }

    static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
