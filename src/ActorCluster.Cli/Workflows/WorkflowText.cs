using System.Text.Json;
using ActorCluster.Cli.Rendering;
using ActorCluster.Web.Workflows;
using ActorCluster.Workflows.Wire;
using static System.FormattableString;

namespace ActorCluster.Cli.Workflows;

/// <summary>Formats instances and their histories as lines, which the caller escapes for the terminal.</summary>
static class WorkflowText
{
    const int ExcerptLength = 200;

    public static string LineOf(WorkflowView instance) => string.Join("  ", PartsOf(instance));

    public static IEnumerable<string> Of(WorkflowView instance)
    {
        yield return $"ID:       {instance.Id}";
        yield return $"Status:   {instance.Status}"
            + (instance.StatusMs > 0 ? $" since {At(instance.StatusMs)}" : "")
            + (instance.IsCancelRequested ? "; cancellation was requested" : "");
        if (instance.CustomStatus is { } custom) yield return $"Custom:   {Readable(custom)}";
        if (instance.BusinessKey is { } key) yield return $"Key:      {key}";
        if (instance.Version > 0) yield return Invariant($"Version:  {instance.Version}");
        if (instance.StartedMs > 0) yield return $"Started:  {At(instance.StartedMs)}";
        if (instance.Parent is { } parent) yield return $"Parent:   {parent.Workflow}/{parent.Id}";
        yield return Invariant($"Entries:  {instance.Entries}");
        if (instance.UnconsumedSignals is { } unconsumed) yield return Invariant($"Signals:  {unconsumed} unconsumed at the end");
        else if (instance.Signals > 0) yield return Invariant($"Signals:  {instance.Signals} buffered");
        if (instance.Result is { } result) yield return $"Result:   {Readable(result)}";
        if (instance.Reason.Length > 0) yield return $"Reason:   {instance.Reason}";
        foreach (var inner in instance.Error?.Inner ?? []) yield return $"Inner:    {ErrorOf(inner.Types, inner.Message)}";
        foreach (var line in instance.Error?.Detail.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries) ?? []) yield return $"  {line}";
    }

    public static IEnumerable<string> Of(Inspection inspection)
    {
        var hasEnded = inspection.State.Status >= Status.Completed;
        yield return $"Status: {inspection.State.Status}";
        yield return Invariant($"Open operations: {inspection.WaitingCount}")
            + (inspection.WaitingCount > inspection.Waiting.Count ? Invariant($", of which the oldest {inspection.Waiting.Count} follow") : "");
        foreach (var line in inspection.Waiting.SelectMany(LinesOf)) yield return $"  {line}";
        yield return Invariant($"{(hasEnded ? "Unconsumed" : "Buffered")} signals: {inspection.Signals.Count}");
        foreach (var signal in inspection.Signals)
        {
            var key = signal.Key.Length > 0 ? $"  key {signal.Key}" : "";
            yield return Invariant($"  {signal.Number}  {At(signal.TimeMs)}  {signal.Name}{key}  {Excerpt(Readable(signal.Value))}");
        }

        if (inspection.SignalNames.Count > 0) yield return $"Known signals: {string.Join(", ", inspection.SignalNames)}";
    }

    public static string LineOf(Entry entry) =>
        string.Join("  ", PartsOf(entry).Prepend(Invariant($"{entry.Position,5}  {At(entry.TimeMs)}  {entry.Type,-18}")));

    static IEnumerable<string> PartsOf(WorkflowView instance)
    {
        yield return instance.Id;
        if (instance.Status == InstanceStatus.NotStarted) yield return instance.Status.ToString();
        else yield return Invariant($"{instance.Status} since {At(instance.StatusMs)}  version {instance.Version}");
        if (instance.BusinessKey is { } key) yield return $"key {key}";
        if (instance.CustomStatus is { } custom) yield return Excerpt(Readable(custom));
        if (instance.Reason.Length > 0) yield return Excerpt(instance.Reason);
    }

    static IEnumerable<string> LinesOf(OpenOperation open)
    {
        yield return string.Join("  ", PartsOf(open.Scheduled).Append($"since {At(open.Scheduled.TimeMs)}"));
        if (open.Last is { Type: EntryType.PermitRequested, Limit: { } limit }) yield return $"  waits for {LimitOf(limit)}";
        else if (open.Last is { } last) yield return $"  {string.Join("  ", DetailsOf(last).Prepend(last.Type.ToString()))}";
        if (open.Checkpoint is { Value.Length: > 0 } saved) yield return $"  checkpoint of {At(saved.TimeMs)}  {Excerpt(Readable(saved.Value))}";
    }

    static IEnumerable<string> PartsOf(Entry entry)
    {
        if (entry.IsDiscarded) yield return "(discarded)";
        if (entry.Operation > 0) yield return Invariant($"#{entry.Operation} {entry.Kind}");
        if (entry.Name.Length > 0) yield return entry.Name;
        foreach (var detail in DetailsOf(entry)) yield return detail;
    }

    static IEnumerable<string> DetailsOf(Entry entry)
    {
        if (entry.Type == EntryType.Ended) yield return entry.Status.ToString();
        if (entry.Child is { } child) yield return $"ID {child.Id}";
        if (entry.Key.Length > 0) yield return $"{(entry.Kind == OperationKind.Update ? "ID" : "key")} {entry.Key}";
        if (entry.Item.Length > 0) yield return $"item {Excerpt(entry.Item)}";
        if (entry.Limit is { } limit) yield return LimitOf(limit);
        if (entry.Attempt > 0) yield return Invariant($"attempt {entry.Attempt}");
        if (entry.DueMs > 0) yield return $"due {At(entry.DueMs)}";
        if (entry is { Type: EntryType.OperationCompleted, Kind: OperationKind.Signal or OperationKind.Condition, Value: "" })
            yield return "timed out";
        if (entry.Value.Length > 0) yield return Excerpt(Readable(entry.Value));
        if (entry.UnconsumedSignals > 0) yield return Invariant($"{entry.UnconsumedSignals} unconsumed signal(s)");
        if (entry.Error is not { } error) yield break;
        yield return Excerpt(ErrorOf(error.Types_, error.Message));
        if (error.Inner.Count > 0)
            yield return Excerpt(string.Join(" ", error.Inner.Select(inner => $"---> {ErrorOf(inner.Types_, inner.Message)}")));
    }

    static string ErrorOf(IEnumerable<string> types, string message) => string.Join(": ", types.Take(1).Append(message));

    static string LimitOf(LimitRule limit) => $"limit {limit.Name}"
        + (limit.Key.Length > 0 ? $"/{limit.Key}" : "")
        + (limit.Concurrency > 0 ? Invariant($", {limit.Concurrency} at a time") : "")
        + (limit.Rate > 0 ? Invariant($", {limit.Rate} per {limit.PeriodMs / 1000.0} s") : "");

    static string At(long unixMs) =>
        unixMs < DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? DeadLetterText.At((ulong)unixMs, TimeZoneInfo.Local) : "never";

    /// <summary>Stored JSON escapes every letter outside ASCII. A value that cannot be rewritten, such as a very deep one, stays as it is.</summary>
    public static string Readable(string json)
    {
        try
        {
            return JsonText.Of(JsonElement.Parse(json), indented: false);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return json;
        }
    }

    static string Excerpt(string text)
    {
        var start = string.Concat(text.EnumerateRunes().Take(ExcerptLength));
        return start.Length < text.Length ? $"{start}… (--json shows all)" : text;
    }
}
