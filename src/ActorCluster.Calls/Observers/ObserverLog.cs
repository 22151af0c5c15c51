using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Calls.Observers;

/// <summary>Why a notification did not reach its observer.</summary>
/// <param name="Tag">The value of the metric's tag.</param>
/// <param name="Level">The level of the log entry.</param>
/// <param name="Text">The explanation in the log.</param>
sealed record DropReason(string Tag, LogLevel Level, string Text)
{
    public static readonly DropReason Overflow = new("overflow", LogLevel.Warning, "a queue is full, so an observer or its connection is too slow");
    public static readonly DropReason Gone = new("gone", LogLevel.Information, "the observer was deleted, or its process has stopped polling");
    public static readonly DropReason Denied = new("denied", LogLevel.Warning, "the client's token may not read the kind of the grain");
    public static readonly DropReason Failed = new("failed", LogLevel.Error, "the observer threw an exception or could not read the notification");
    public static readonly DropReason Unconfirmed = new("unconfirmed", LogLevel.Warning, "it is unknown whether their turn has committed");
    public static readonly DropReason Deactivated = new("deactivated", LogLevel.Warning, "OnDeactivateAsync commits nothing, so it cannot notify");
    public static readonly DropReason Shutdown = new("shutdown", LogLevel.Warning, "the node stopped before they were acknowledged");
}

/// <summary>Reports the observers of one client or node in metrics and in the log. This class is thread-safe.</summary>
sealed partial class ObserverLog(ILogger logger, TimeProvider time)
{
    public const string Category = "ActorCluster.Observers";

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    static readonly Meter Meter = new(Category);

    static readonly Counter<long> Sent = Meter.CreateCounter<long>(
        "actorcluster.observers.sent", "{notification}", "Notifications that successful turns sent to observers, by the grain's `kind`");

    static readonly Counter<long> Drops = Meter.CreateCounter<long>(
        "actorcluster.observers.dropped", "{notification}", "Notifications that did not reach their observer, by `reason`");

    readonly Dictionary<DropReason, (long Total, long? LoggedAt)> _reasons = [];

    /// <summary>Makes the first instance create the counters, so that they exist before the first event.</summary>
    static ObserverLog()
    {
    }

    public static void CountSent(string kind) => Sent.Add(1, new KeyValuePair<string, object?>("kind", kind));

    /// <summary>Counts dropped notifications, and logs each reason at most once per <see cref="Interval"/>.</summary>
    public void Dropped(DropReason reason, long count, Exception? error = null)
    {
        if (count == 0) return;
        Drops.Add(count, new KeyValuePair<string, object?>("reason", reason.Tag));
        lock (_reasons)
        {
            var (total, loggedAt) = _reasons.GetValueOrDefault(reason);
            var isDue = loggedAt is not { } last || time.GetElapsedTime(last) >= Interval;
            _reasons[reason] = (total + count, isDue ? time.GetTimestamp() : loggedAt);
            if (isDue) LogDropped(reason.Level, error, total + count, reason.Text);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot receive notifications from the grains on {Node}; retrying. {Reason}")]
    public partial void PollFailed(string node, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "The onGap callback of the observer {Observer} threw an exception")]
    public partial void GapCallbackFailed(Exception error, Type observer);

    [LoggerMessage(Message = "Notifications were dropped ({Total} so far): {Reason}")]
    partial void LogDropped(LogLevel level, Exception? error, long total, string reason);
}
