using ActorCluster.Cli.Rendering;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cli.Rewinds;

/// <summary>Prints one line for each grain of a rewind that has changed, and then the totals.</summary>
sealed class RewindReport(ActorCtl ctl, RewindRequest request, bool isJson)
{
    readonly Dictionary<RewindStatus, long> _counts = Enum.GetValues<RewindStatus>().ToDictionary(status => status, _ => 0L);

    /// <summary>Gets the number of grains that should have been rewound, but were not.</summary>
    public long LeftAlone => _counts[RewindStatus.Conflict] + _counts[RewindStatus.Rejected];

    public string Totals => string.Join(
        ", ", _counts.Where(count => count.Value > 0).Select(count => $"{count.Value} {NameOf(count.Key)}").DefaultIfEmpty("no grain was selected"));

    public void Add(RewindOutcome outcome)
    {
        _counts[outcome.Status]++;
        if (outcome.Status == RewindStatus.Unchanged) return;
        foreach (var line in isJson ? [JsonOf(outcome)] : TextOf(outcome)) ctl.Output.WriteLine(Printable.Of(line));
    }

    /// <summary>Prints the totals, and returns the exit code.</summary>
    public int Complete(DateTimeOffset point)
    {
        var counts = _counts.ToDictionary(count => NameOf(count.Key), count => count.Value);
        ctl.Output.WriteLine(isJson
            ? JsonText.Of(new { kind = request.Kind, point, dryRun = request.IsDryRun, otherCluster = request.OtherCluster, counts }, indented: false)
            : $"{request.Kind}: {Totals}{(request.IsDryRun ? " (dry run; nothing was written)" : "")}");
        if (_counts[RewindStatus.Rewound] > 0) WriteLimits();
        if (LeftAlone == 0 || request.IsDryRun) return ActorCtl.Done;
        ctl.Errors.WriteLine($"{LeftAlone} grain(s) were left alone, for the reasons above.");
        if (_counts[RewindStatus.Conflict] > 0)
            ctl.Errors.WriteLine("--dry-run shows the differences of a conflict, and actorctl grain replace or import repairs it.");
        return ActorCtl.Failed;
    }

    void WriteLimits()
    {
        ctl.Errors.WriteLine("A rewind does not undo sent messages, or the other side of a transfer with a grain that is not rewound.");
        if (request.IsWorkflow) ctl.Errors.WriteLine("Instances run their steps since that time again.");
        if (request.RestoresReminders) return;

        // A filter no longer matches a grain that has its earlier state.
        var remedy = request.Filter.Length > 0 ? "name these grains and add --reminders" : "run the command again with --reminders";
        ctl.Errors.WriteLine($"The grains keep their current reminders. To restore the earlier ones, {remedy}.");
    }

    static IEnumerable<string> TextOf(RewindOutcome outcome)
    {
        var changes = outcome.Changes.Count == 0 ? "" : $"changed by {string.Join(", ", outcome.Changes.Select(TextOf))}";
        string[] notes = [outcome.Reason, changes];
        yield return $"{NameOf(outcome.Status),-9} {outcome.Identity}  {string.Join("; ", notes.Where(note => note.Length > 0))}".TrimEnd();
        foreach (var difference in outcome.Differences) yield return $"    {difference}";
    }

    static string TextOf(GrainChange change) =>
        change.AtMs == 0 ? change.By : $"{change.By} at {PointInTime.Format(DateTimeOffset.FromUnixTimeMilliseconds((long)change.AtMs))}";

    static string JsonOf(RewindOutcome outcome) => JsonText.Of(
        new
        {
            identity = outcome.Identity,
            status = NameOf(outcome.Status),
            reason = outcome.Reason,
            changes = outcome.Changes.Select(change => new { by = change.By, atMs = change.AtMs }),
            differences = outcome.Differences,
        },
        indented: false);

    static string NameOf(RewindStatus status) => status.ToString().ToLowerInvariant();
}
