using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>A reminder tick, or a message with the messages that wait behind it, that is being retried.</summary>
/// <param name="Kind">The receiving kind.</param>
/// <param name="MessageType">The method that fails.</param>
/// <param name="Retry">Its attempts.</param>
/// <param name="Messages">The number of messages, or 0 for a tick.</param>
/// <param name="Bytes">The size of the messages.</param>
readonly record struct Delay(string Kind, string MessageType, DeliveryRetry Retry, int Messages, long Bytes);

/// <summary>A grain or a kind for which too much is waiting. Without a rejection, it still accepts messages.</summary>
sealed record FullBacklog(DelayedDeliveries Delayed, bool IsWholeKind, Failure? Rejection)
{
    /// <summary>Returns the name of the receivers that share a limit. Each keyed topic counts as a kind, so that a full one stops no other.</summary>
    public static string GroupOf(string kind, string identity) => kind == TopicShards.Kind ? $"{kind}/{identity.Split('/')[0]}" : kind;

    public bool Covers(OutgoingMessage message) => message.Kind == Delayed.Kind && (IsWholeKind
        ? GroupOf(message.Kind, message.Identity) == GroupOf(Delayed.Kind, Delayed.Identity)
        : message.Identity == Delayed.Identity);
}

/// <summary>An immutable snapshot of the deliveries that a partition's leader is retrying. It is not replicated.</summary>
sealed class DelayReport
{
    public static readonly DelayReport Empty = new(0, [], areRemindersPostponed: false, long.MaxValue);

    readonly Dictionary<string, string> _rejections = new(StringComparer.Ordinal);

    /// <param name="partition">The partition that sends.</param>
    /// <param name="delays">Its delayed deliveries.</param>
    /// <param name="areRemindersPostponed">Whether so many ticks are delayed that other reminders must wait.</param>
    /// <param name="maxBacklogBytes">The size of the delayed messages for one kind at which new ones are rejected.</param>
    public DelayReport(uint partition, IReadOnlyCollection<Delay> delays, bool areRemindersPostponed, long maxBacklogBytes)
    {
        foreach (var kind in delays.Where(d => d.Messages > 0 && d.Retry.IsBacklog).GroupBy(d => d.Kind))
        {
            if (kind.Sum(d => d.Bytes) < maxBacklogBytes) continue;
            _rejections[kind.Key] =
                $"partition {partition} rejects new messages for kind '{kind.Key}': {kind.Sum(d => d.Messages)} undelivered messages "
                + $"fill the backlog limit of {maxBacklogBytes} bytes. Last failure: {kind.First().Retry.Last.Message}";
        }

        Summary.Delayed.Add(DeliverySummaries.Group(delays.Select(d => new DelayedDeliveries
        {
            Reason = d.Retry.Reason,
            Kind = d.Kind,
            MessageType = d.MessageType,
            Messages = (ulong)d.Messages,
            Reminders = d.Messages == 0 ? 1UL : 0,
            SinceMs = d.Retry.FirstFailedMs,
        })));
        if (delays.Any(d => d.Retry.Reason == DelayReason.QueueFull)) Summary.FullQueues.Add(partition);
        if (_rejections.Count > 0 || areRemindersPostponed) Summary.FullBacklogs.Add(partition);
    }

    /// <summary>Gets the delays, without the counts of dead letters. Callers must not change it.</summary>
    public DeliverySummary Summary { get; } = new();

    /// <summary>Gets the backlogs that are full for any reason. Setting them adds them to the summary.</summary>
    public IReadOnlyList<FullBacklog> Backlogs
    {
        get;
        init
        {
            field = value;
            Summary.Delayed.Add(value.Select(backlog => backlog.Delayed).Where(delayed => delayed.Messages > 0));
        }
    } = [];

    /// <summary>Gets the full backlogs and topics that the subscribers of each shard wait for, by the shard's identity, or null.</summary>
    public ILookup<string, string>? ShardBlockers { get; init; }

    /// <summary>Returns the report of a partition that delivers nothing until a restore has ended.</summary>
    public static DelayReport Held(uint partition) =>
        new(partition, [], areRemindersPostponed: false, long.MaxValue) { Summary = { HeldPartitions = { partition } } };

    /// <summary>Returns the failure for a turn that sends to a kind whose backlog is full, or null.</summary>
    public Failure? Reject(GrainCommand turn)
    {
        if (_rejections.Count + Backlogs.Count == 0 || turn.Effects is not { } effects) return null;

        // A sender that gets receipts limits its own messages, and one slow receiver must not stop its other ones.
        foreach (var message in effects.Messages.Where(message => message.Receipt is null))
        {
            if (_rejections.TryGetValue(message.Kind, out var reason)) return Failures.NotExecuted(ErrorCode.Overloaded, reason);
            if (Backlogs.FirstOrDefault(backlog => backlog.Covers(message))?.Rejection is { } rejection) return rejection.Clone();
        }

        return null;
    }
}
