using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Text;

namespace ActorCluster.Generator.Contracts;

/// <summary>Reads and writes the text of a contract file. Keywords give the structure, so whitespace and order have no meaning.</summary>
static class ContractFile
{
    public const string Name = "GrainContracts.txt";
    public const string Version = "3";

    static readonly Regex Line = new(@"^(?<keyword>\w+)\s+(?<name>[^\s:]+)(\s*:\s*(?<value>[^\s:]+))?(\s+(?<tag>[^\s:]+))*$");

    /// <summary>The keywords in the order in which they are written.</summary>
    static readonly List<(string Keyword, string Parent, bool NeedsValue)> Grammar =
    [
        ("format", "", false),
        ("interface", "", false), ("method", "interface", false), ("parameter", "method", true),
        ("grain", "", true), ("collection", "grain", true), ("history", "grain", true),
        ("event", "", true), ("item", "", true),
        ("type", "", false), ("member", "type", true), ("ignored", "type", false), ("removed", "type", true), ("derived", "type", true),
        ("case", "type", true),
        ("enum", "", false), ("value", "enum", true),
    ];

    /// <summary>Returns the root entry, or reports the first invalid line and returns null.</summary>
    public static Entry? Parse(string path, SourceText text, Action<Diagnostic> report)
    {
        List<Entry> open = [Entry.Root()];
        foreach (var line in text.Lines)
        {
            var content = line.ToString().Split('#')[0].Trim();
            var location = Location.Create(path, line.Span, text.Lines.GetLinePositionSpan(line.Span));
            if (content.Length == 0 || Add(content, location, open) is not { } error) continue;
            report(Diagnostic.Create(ContractRules.Invalid, location, $"Line {line.LineNumber + 1} of {Name} {error}"));
            return null;
        }

        return open[0];
    }

    public static IEnumerable<string> Format(Entry root) =>
    [
        "# The grain interfaces and stored types that this project must stay compatible with.",
        "# Check this file in. A local build records compatible changes in it, and rejects other changes.",
        $"format {Version}",
        .. Sorted(root).SelectMany(entry => Format(entry, "").Prepend("")),
    ];

    /// <summary>Returns the lines that were added, changed or removed. The lines that belong to an added or removed entry are left out.</summary>
    public static IEnumerable<string> Differences(Entry recorded, Entry current)
    {
        foreach (var entry in current.Children)
        {
            var same = recorded.Children.Find(entry.HasSameLine);
            if (same is null) yield return $"'{entry}'";
            if ((same ?? recorded.Find(entry.Keyword, entry.Name)) is not { } old) continue;
            // Several classes can have the same line, and the file merges their children.
            var merged = Entry.Root().With(current.Children.Where(entry.HasSameLine).SelectMany(e => e.Children));
            foreach (var line in Differences(old, merged)) yield return $"{line} in {entry.Name}";
        }

        foreach (var old in recorded.Children.Where(old => !current.Children.Exists(entry => Replaces(entry, old)))) yield return $"'{old}'";

        bool Replaces(Entry entry, Entry old) => entry.Keyword == old.Keyword && entry.Name == old.Name
            && (entry.HasSameLine(old) || !recorded.Children.Exists(entry.HasSameLine));
    }

    static string? Add(string content, Location location, List<Entry> open)
    {
        if (content[0] is '<' or '=' or '>' or '|') return "is a merge conflict marker. Keep the lines of both sides, and remove the markers";
        var parts = Line.Match(content).Groups;
        var entry = new Entry(parts["keyword"].Value, parts["name"].Value, parts["value"].Value) { Location = location };
        entry.Tags.UnionWith(parts["tag"].Captures.Cast<Capture>().Select(tag => tag.Value));
        var rule = Grammar.Find(known => known.Keyword == entry.Keyword);
        if (rule.Keyword is null || (rule.NeedsValue && entry.Value.Length == 0))
            return "is not an entry such as 'member Count: int'. Correct it, or restore the file from version control";

        // Format 2 only lacks the items of tables.
        if (entry.Keyword == "format" && entry.Name is not ("2" or Version))
            return $"names the format {entry.Name}; expected at most {Version}. Upgrade the ActorCluster packages";
        var depth = open.FindIndex(outer => outer.Keyword == rule.Parent) + 1;
        if (depth == 0) return $"must follow a line that begins with '{rule.Parent}'. Move it, or restore the file from version control";
        open.RemoveRange(depth, open.Count - depth);
        // A merge can leave the same line twice.
        var same = open[depth - 1].Children.Find(entry.HasSameLine);
        if (same is null) open[depth - 1].Children.Add(entry);
        open.Add(same ?? entry);
        return null;
    }

    static IEnumerable<string> Format(Entry entry, string indent) =>
        Sorted(entry).SelectMany(child => Format(child, indent + "  ")).Prepend(indent + entry);

    static IEnumerable<Entry> Sorted(Entry parent) => parent.Keyword is "method" or "enum"
        ? parent.Children
        : parent.Children.OrderBy(entry => Grammar.FindIndex(rule => rule.Keyword == entry.Keyword))
            .ThenBy(entry => entry.Name, StringComparer.Ordinal);
}
