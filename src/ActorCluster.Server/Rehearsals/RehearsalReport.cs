using System.Text;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;

namespace ActorCluster;

/// <summary>What a deployment would do with some stored data.</summary>
public enum RehearsalOutcome
{
    /// <summary>Calls would fail, or a message or a reminder would not be delivered.</summary>
    Fails,

    /// <summary>A workflow would not continue.</summary>
    Pauses,

    /// <summary>The code would no longer see a stored value.</summary>
    LosesValue,

    /// <summary>The outcome is unknown, because the rehearsal does not know how the code uses the data.</summary>
    Unchecked,

    /// <summary>A value would stay stored, but no member would read it. The build has removed the member, or a later build has added it.</summary>
    Unread,
}

/// <summary>The stored data of one kind that has the same outcome for the same cause. It contains no stored value.</summary>
public sealed class RehearsalFinding
{
    const int MaxExamples = 3;

    readonly List<string> _examples = [];

    internal RehearsalFinding(RehearsalOutcome outcome, string kind, string cause) => (Outcome, Kind, Cause) = (outcome, kind, cause);

    /// <summary>Gets what a deployment would do with the data.</summary>
    public RehearsalOutcome Outcome { get; }

    /// <summary>Gets the kind of the grains. For a message, it is that of the receiver.</summary>
    public string Kind { get; }

    /// <summary>Gets a sentence that describes the cause.</summary>
    public string Cause { get; }

    /// <summary>Gets the number of states, collections, items, messages, reminders or workflows that have this cause.</summary>
    public long Count { get; private set; }

    /// <summary>Gets the identities of up to three of their grains.</summary>
    public IReadOnlyList<string> Examples => _examples;

    /// <summary>Returns the finding as one line of text.</summary>
    public override string ToString()
    {
        var outcome = Outcome switch
        {
            RehearsalOutcome.Fails => "would fail",
            RehearsalOutcome.Pauses => "would pause",
            RehearsalOutcome.LosesValue => "would lose a value",
            RehearsalOutcome.Unread => "would keep a value unread",
            _ => "not checked",
        };
        return Printable.Of($"{Kind}: {Count} {outcome}. {Cause} Examples: {string.Join(", ", _examples)}");
    }

    internal void Add(string identity)
    {
        Count++;
        if (_examples.Count < MaxExamples && !_examples.Contains(identity)) _examples.Add(identity);
    }
}

/// <summary>The result of a <see cref="Rehearsal"/>.</summary>
public sealed class RehearsalReport
{
    /// <summary>The names of collections can differ between grains, so the number of causes needs a limit.</summary>
    const int MaxCauses = 1000;

    readonly Dictionary<(RehearsalOutcome, string, string), RehearsalFinding> _findings = [];
    readonly double _sample;

    internal RehearsalReport(DateTimeOffset backupTime, double sample) => (BackupTime, _sample) = (backupTime, sample);

    /// <summary>Gets the time of the data that was checked.</summary>
    public DateTimeOffset BackupTime { get; }

    /// <summary>Gets the number of grains that were checked.</summary>
    public long Grains { get; internal set; }

    /// <summary>Gets the number of items of durable collections that were read.</summary>
    public long Items { get; internal set; }

    /// <summary>Gets the number of pending messages that were checked.</summary>
    public long Messages { get; internal set; }

    /// <summary>Gets the number of reminders that were checked.</summary>
    public long Reminders { get; internal set; }

    /// <summary>Gets the number of running workflows that were replayed.</summary>
    public long Workflows { get; internal set; }

    /// <summary>Gets what would fail, pause or lose a value, ordered by kind. It is empty if the build has passed.</summary>
    public IReadOnlyList<RehearsalFinding> Problems =>
        [.. Ordered.Where(finding => finding.Outcome is not (RehearsalOutcome.Unchecked or RehearsalOutcome.Unread))];

    /// <summary>Gets the data that could not be checked, ordered by kind.</summary>
    public IReadOnlyList<RehearsalFinding> Unchecked => [.. Ordered.Where(finding => finding.Outcome == RehearsalOutcome.Unchecked)];

    /// <summary>Gets the values that would stay stored without a member, ordered by kind. After a rollback, they are expected.</summary>
    public IReadOnlyList<RehearsalFinding> Unread => [.. Ordered.Where(finding => finding.Outcome == RehearsalOutcome.Unread)];

    IEnumerable<RehearsalFinding> Ordered =>
        _findings.Values.OrderBy(finding => finding.Kind, StringComparer.Ordinal).ThenBy(finding => finding.Cause, StringComparer.Ordinal);

    /// <summary>Returns the report as the command prints it.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();

        // The problems come last, where a terminal shows them.
        AppendSection("Kept, but not read. This build has removed these members, or a later one has added them:", Unread);
        AppendSection("Not checked:", Unchecked);
        AppendSection("Problems:", Problems);
        var part = _sample < 1 ? "a sample of " : "";
        var summary = $"Checked {part}the backup of {BackupPoint.Format(BackupTime)}. Grains: {Grains}, collection items: {Items}, "
            + $"messages: {Messages}, reminders: {Reminders}, workflows: {Workflows}. "
            + $"Unread: {Unread.Count}, not checked: {Unchecked.Count}. Problems: {Problems.Count}.";
        return text.Append(summary).ToString();

        void AppendSection(string heading, IReadOnlyList<RehearsalFinding> findings)
        {
            if (findings.Count == 0) return;
            text.AppendLine(heading);
            foreach (var finding in findings) text.Append("  ").AppendLine(finding.ToString());
            text.AppendLine();
        }
    }

    /// <param name="outcome">The outcome.</param>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="cause">A sentence without its period. It must not contain a stored value, and therefore no message of an exception.</param>
    internal void Add(RehearsalOutcome outcome, string kind, string identity, string cause)
    {
        if (_findings.Count >= MaxCauses && !_findings.ContainsKey((outcome, kind, cause))) cause = $"The report lists only {MaxCauses} causes";
        if (!_findings.TryGetValue((outcome, kind, cause), out var finding))
            _findings[(outcome, kind, cause)] = finding = new RehearsalFinding(outcome, kind, cause + ".");
        finding.Add(identity);
    }
}
