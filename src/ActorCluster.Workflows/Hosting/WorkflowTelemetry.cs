using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorCluster.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows;

/// <summary>Writes the logs, metrics and spans of workflows. Inputs and results may be secret, so none of them contains one.</summary>
sealed partial class WorkflowTelemetry(ILogger logger)
{
    public const string Name = "ActorCluster.Workflows";

    static readonly ActivitySource Source = new(Name);
    static readonly Meter Meter = new(Name);

    static readonly Counter<long> Started =
        Meter.CreateCounter<long>("actorcluster.workflows.started", description: "Runs that have started, by `workflow`");

    static readonly Counter<long> Ended =
        Meter.CreateCounter<long>("actorcluster.workflows.ended", description: "Instances that have ended, by `workflow` and `status`");

    static readonly Counter<long> Deferred =
        Meter.CreateCounter<long>("actorcluster.workflows.deferred", description: "Instances that were unloaded for lack of memory, by `workflow`");

    static readonly Counter<long> Unconsumed = Meter.CreateCounter<long>(
        "actorcluster.workflows.signals.unconsumed", description: "Signals that were left when their instance ended or did not start, by `workflow`");

    static readonly Histogram<double> AttemptDuration = Meter.CreateHistogram<double>(
        "actorcluster.workflows.attempt.duration", "s", "Attempts of steps and calls, by `workflow` and `outcome`", advice: DurationBuckets.Advice);

    /// <summary>What was logged for each workflow. A deployment or a setting affects all of its instances alike.</summary>
    readonly ConcurrentDictionary<(string Workflow, string Topic), bool> _logged = new();

    public static bool IsReported(Entry entry) =>
        entry.Type is EntryType.Started or EntryType.Ended or EntryType.WorkflowPaused or EntryType.Resumed or EntryType.Restarted
        or EntryType.SignalRejected or EntryType.AttemptFailed or EntryType.Retried or EntryType.SignalRemoved
        || entry is { Type: EntryType.Abandoned, Error: not null };

    /// <summary>Keeps a user's text from forging lines or terminal commands in a log.</summary>
    public static string Printable(string text) => string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c));

    /// <summary>Starts a span in the trace that started the instance.</summary>
    public static Activity? StartAttempt(WorkflowGrain grain, Entry attempt, string traceParent)
    {
        if (!Source.HasListeners()) return null;
        var parent = ActivityContext.TryParse(traceParent, null, isRemote: true, out var parsed) ? parsed : default;
        return Source.StartActivity(attempt.Describe(), ActivityKind.Internal, parent)
            ?.SetTag("workflow.name", grain.Name)
            .SetTag("workflow.id", grain.Identity)
            .SetTag("workflow.attempt", attempt.Attempt);
    }

    public static void EndAttempt(WorkflowGrain grain, Entry attempt, bool isDeferred, Activity? span, long nowMs)
    {
        if (attempt.Error is { } error) span?.SetStatus(ActivityStatusCode.Error, error.Message).SetTag("error.type", error.Types_.FirstOrDefault());
        span?.Stop();
        var outcome = isDeferred ? "deferred" : attempt.Error is null ? "completed" : "failed";
        AttemptDuration.Record((nowMs - attempt.AttemptMs) / 1000.0, new("workflow", grain.Name), new("outcome", outcome));
    }

    public static void CountDeferred(string workflow) => Deferred.Add(1, new KeyValuePair<string, object?>("workflow", workflow));

    public void Report(string workflow, string id, Entry entry)
    {
        var tag = new KeyValuePair<string, object?>("workflow", workflow);
        if (entry.Type == EntryType.Started) Started.Add(1, tag);
        if (entry.Type == EntryType.Ended) Ended.Add(1, tag, new("status", entry.Status.ToString().ToLowerInvariant()));
        if (entry.UnconsumedSignals > 0) ReportUnconsumed(workflow, id, entry.UnconsumedSignals);
        var level = entry switch
        {
            { Type: EntryType.WorkflowPaused or EntryType.SignalRejected or EntryType.Abandoned } or { Status: Status.Failed } => LogLevel.Warning,
            { Status: Status.Canceled, Error: not null } => LogLevel.Warning,
            { Type: EntryType.Started } or { Status: Status.Completed } => LogLevel.Debug,
            _ => LogLevel.Information,
        };
        if (!logger.IsEnabled(level)) return;
        var what = entry.Type == EntryType.Ended ? entry.Status.ToString() : entry.Type.ToString();
        if (entry.Kind != OperationKind.None) what += $" ({entry.Describe()})";
        LogEntry(level, workflow, Printable(id), what, Printable(entry.Error?.Message ?? ""));
    }

    /// <summary>Logs what an execution has accepted, although it could be a mistake.</summary>
    public void ReportDoubts(string workflow, string id, Execution execution)
    {
        var items = execution.Items;
        if (!execution.IsStrict && items.Unverified is { } repeated && IsFirst(nameof(items.Unverified)))
            LogUnverified(workflow, Printable(id), Printable(repeated));
        if (items.Different is { } changed && IsFirst(nameof(items.Different))) LogDifferent(workflow, Printable(id), Printable(changed));

        bool IsFirst(string topic) => _logged.TryAdd((workflow, topic), true);
    }

    public void ReportIgnoredCancellation(string workflow, string id, string reason) =>
        LogEntry(LogLevel.Warning, workflow, Printable(id), nameof(EntryType.CancelRequested), reason);

    public void ReportUnconsumed(string workflow, string id, int signals)
    {
        Unconsumed.Add(signals, new KeyValuePair<string, object?>("workflow", workflow));
        LogUnconsumed(workflow, Printable(id), signals);
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "The constructor of {Workflow} takes {Service}, which is not a singleton, so the workflow replays to give each step a new one. "
            + "In a long workflow, take it from step.Services")]
    public partial void ReplaysForService(Type workflow, Type service);

    [LoggerMessage(Level = LogLevel.Information, Message = "A step of the workflow {Workflow} cannot reach its instance, and is canceled")]
    public partial void ReportFailed(string workflow, Exception error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Canceling a step or disposing the services of the workflow {Workflow} failed")]
    public partial void CleanupFailed(string workflow, Exception error);

    [LoggerMessage(Level = LogLevel.Debug, Message = "The paused workflows could not be counted")]
    public partial void CountFailed(Exception error);

    [LoggerMessage(Message = "Workflow {Workflow}/{WorkflowId}: {Event}. {Reason}")]
    partial void LogEntry(LogLevel level, string workflow, string workflowId, string @event, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Workflow {Workflow}/{WorkflowId} will not consume {Signals} signals that it has accepted")]
    partial void LogUnconsumed(string workflow, string workflowId, int signals);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Workflow {Workflow}/{WorkflowId} and possibly others: the replay cannot verify the order of the operations '{Operation}', because "
            + "the history has other values. Check their outcomes if the order has changed, or comes from a hashed collection")]
    partial void LogUnverified(string workflow, string workflowId, string operation);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Workflow {Workflow}/{WorkflowId} and possibly others: the replay begins '{Operation}' with other values than the history, as "
            + "after a change of code or settings. A recorded outcome still applies")]
    partial void LogDifferent(string workflow, string workflowId, string operation);
}
