using System.Text.Json;
using ActorCluster.Web.DeadLetters;
using static System.FormattableString;

namespace ActorCluster.Cli.Rendering;

/// <summary>
/// Formats dead letters as lines, which the caller must make printable. They are not tables, because a narrow terminal would truncate the ids that
/// operators copy.
/// </summary>
static class DeadLetterText
{
    const int MaxListedError = 200;

    static readonly JsonSerializerOptions Indented = new(DeadLetterView.Json) { WriteIndented = true, NewLine = "\n" };

    public static IEnumerable<string> JsonOf<T>(T value) => JsonSerializer.Serialize(value, Indented).Split('\n');

    public static IEnumerable<string> Of(DeadLetterPageView page, TimeZoneInfo zone)
    {
        if (page.Letters.Count == 0) yield return "There are no dead letters.";
        foreach (var letter in page.Letters)
        {
            yield return $"{letter.Id}  {letter.Kind}/{letter.Identity}  {letter.Method}";
            yield return Invariant($"  {OriginOf(letter)}; {letter.Attempts} attempts, the last at {At(letter.LastFailedMs, zone)}");
            yield return $"  {letter.Code}: {(letter.Error.Length > MaxListedError ? letter.Error[..MaxListedError] + "…" : letter.Error)}";
        }

        if (page.Next is { } next) yield return $"More letters may follow. Continue with --after {next}";
    }

    public static IEnumerable<string> Of(DeadLetterView letter, TimeZoneInfo zone)
    {
        yield return $"Id:        {letter.Id}";
        yield return $"Receiver:  {letter.Kind}/{letter.Identity}";
        yield return $"Method:    {letter.Method}";
        yield return $"Origin:    {OriginOf(letter)}{(letter.DueMs is { } due ? $", due at {At(due, zone)}" : "")}";
        yield return Invariant($"Attempts:  {letter.Attempts}, from {At(letter.FirstFailedMs, zone)} to {At(letter.LastFailedMs, zone)}")
            + (letter.WasRetried ? ", after an operator retried it" : "");
        if (letter.TraceParent is { } trace) yield return $"Trace:     {trace}";
        yield return $"Error:     {letter.Code}: {letter.Error}";
        yield return letter.ArgumentsBase64 is null ? "Arguments:" : "Arguments (Base64):";
        foreach (var line in letter.Arguments is { } json ? JsonOf(json) : [letter.ArgumentsBase64 ?? "(none)"]) yield return $"  {line}";
        if (letter.Exception is not { } thrown) yield break;
        yield return "Exception:";
        foreach (var line in Of(thrown)) yield return $"  {line}";
    }

    public static IEnumerable<string> Of(DeliverySummaryView summary, TimeZoneInfo zone)
    {
        yield return Invariant($"Dead letters: {summary.DeadLetters} ({summary.DeadLetterBytes} bytes)");
        if (summary.FullQueues.Count > 0)
            yield return $"The dead-letter queue is full in {string.Join(", ", summary.FullQueues.Select(id => $"partition {id}"))}";
        if (summary.FullBacklogs.Count > 0) yield return $"Partitions with a full backlog: {string.Join(", ", summary.FullBacklogs)}";
        yield return summary.Delayed.Count == 0 ? "Delayed deliveries: none" : "Delayed deliveries:";
        foreach (var d in summary.Delayed)
            yield return Invariant(
                $"  {d.Reason}: {d.Kind} {d.Method}; {d.Messages} messages and {d.Reminders} reminders since {At(d.SinceMs, zone)}");
    }

    public static IEnumerable<string> Of(ExceptionView thrown) =>
    [
        $"{thrown.Type}: {thrown.Message}",
        .. thrown.StackTrace.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries),
        .. thrown.Inner.SelectMany(inner => Of(inner).Select((line, i) => i == 0 ? $"---> {line}" : $"  {line}")),
    ];

    static string OriginOf(DeadLetterView letter) =>
        letter.Reminder is { } name ? $"reminder '{name}'" : $"sent by {letter.SenderKind}/{letter.SenderIdentity}";

    public static string At(ulong unixMs, TimeZoneInfo zone) => PointInTime.Format(unixMs, zone);
}
