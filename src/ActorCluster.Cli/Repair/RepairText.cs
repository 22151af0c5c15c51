using ActorCluster.Cli.Rendering;
using ActorCluster.Web.DeadLetters;
using ActorCluster.Web.Repair;
using static System.FormattableString;

namespace ActorCluster.Cli.Repair;

/// <summary>Formats an inspected grain as lines, which the caller must make printable.</summary>
static class RepairText
{
    public static IEnumerable<string> Of(GrainDetailsView grain, TimeZoneInfo zone)
    {
        yield return Invariant($"Grain:    {grain.Kind}/{grain.Identity}, in partition {grain.Partition}");
        yield return grain.Version == 0 ? "Version:  0 (nothing is stored)" : Invariant($"Version:  {grain.Version}");
        foreach (var change in grain.Changes) yield return $"Changed:  {At(change.AtMs, zone)} by {change.By}";
        yield return $"Active:   {(grain.ActiveOn is { } node ? $"on {node}" : "no")}";
        if (grain.ExpiresMs is { } expires) yield return $"Expires:  {At(expires, zone)}, unless it is called";
        if (grain.StateError is { } error) yield return $"Error:    {error}";
        foreach (var line in SectionsOf(grain, zone)) yield return line;
        if (grain.Truncated) yield return "More sends or dead letters may exist.";
        if (grain.Restricted) yield return "Only operators see pending sends, dead letters and exceptions.";
    }

    public static IEnumerable<string> Of(CollectionPageView page)
    {
        if (page.Items.Count == 0) yield return "There are no items.";
        foreach (var item in page.Items) yield return $"{item.Key}  {item.Value?.GetRawText() ?? $"(Base64) {item.ValueBase64}"}";
        if (page.Next is { } next) yield return $"More items follow. Continue with --after={next}";
    }

    static IEnumerable<string> SectionsOf(GrainDetailsView grain, TimeZoneInfo zone) =>
    [
        .. Section(
            Invariant($"State ({grain.StateBytes} bytes, schema version {grain.StateVersion})"),
            grain.State is { } state ? DeadLetterText.JsonOf(state) : grain.StateBase64 is { } bytes ? [$"(Base64) {bytes}"] : []),
        .. Section("Collections", grain.Collections.Select(c => Invariant($"{c.Name}  {c.Shape}; items: {c.Count}"))),
        .. Section("Reminders", grain.Reminders.Select(r =>
            $"{r.Name}  due at {At(r.DueMs, zone)}, {ScheduleOf(r)}  {r.Method} {r.Arguments?.GetRawText()}{Failed(r.Attempts)}")),
        .. Section(
            "Pending sends", grain.PendingSends.Select(s => $"{s.Kind}/{s.Identity}  {s.Method} {s.Arguments?.GetRawText()}{Failed(s.Attempts)}")),
        .. Section("Dead letters", grain.DeadLetters.Count == 0 ? [] : DeadLetterText.Of(new DeadLetterPageView(grain.DeadLetters), zone)),
        .. grain.LastException is { } last
            ? Section($"Last exception ({last.Method}, on {last.Node} at {At(last.AtMs, zone)})", DeadLetterText.Of(last.Exception))
            : [],
    ];

    static IEnumerable<string> Section(string title, IEnumerable<string> lines) =>
        lines.Select(line => $"  {line}").ToList() is [_, ..] indented ? [$"{title}:", .. indented] : [];

    static string ScheduleOf(ReminderDetailsView reminder) =>
        reminder.PeriodMs is { } period ? Invariant($"every {TimeSpan.FromMilliseconds((long)period)}")
        : reminder.Cron is { } cron ? $"cron '{cron}' in {reminder.TimeZone ?? "UTC"}"
        : "once";

    static string Failed(uint attempts) => attempts == 0 ? "" : Invariant($"; failed attempts: {attempts}");

    /// <summary>A very long time to live ends after the last date that .NET can represent.</summary>
    static string At(ulong unixMs, TimeZoneInfo zone) =>
        DeadLetterText.At(Math.Min(unixMs, (ulong)DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()), zone);
}
