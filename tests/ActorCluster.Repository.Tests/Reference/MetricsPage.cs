using System.Text.RegularExpressions;
using ActorCluster.Testing.Pages;

namespace ActorCluster.Repository.Tests.Reference;

/// <summary>Generates the page of metrics from the source code, because some instruments exist only with TLS or after an event.</summary>
static partial class MetricsPage
{
    public static string Write() =>
        "Scrape the metrics at `/metrics` (see [monitoring](../guides/monitoring.md#metrics)), or export them with OpenTelemetry. "
            + "In Prometheus names, "
            + "dots become underscores, durations end in `_seconds`, and counters end in `_total`.\n\n"
        + Markdown.Table(["instrument", "kind", "description and `labels`"], Instruments().OrderBy(row => row[0], StringComparer.Ordinal));

    static IEnumerable<string[]> Instruments() =>
        from file in SourceTree.Files(Path.Combine(SourceTree.Root, "src"), "*.cs")
        from Match made in Instrument().Matches(File.ReadAllText(file))
        let texts = made.Groups["text"].Captures.Select(text => text.Value).ToList()
        select new[] { Markdown.Code(texts[0]), made.Groups["kind"].Value.ToLowerInvariant() + (texts.Contains("s") ? ", seconds" : ""), texts[^1] };

    [GeneratedRegex(
        @"\bCreate(Observable)?(?<kind>Counter|Histogram|Gauge|UpDownCounter)(<\w+>)?\(\s*(?=""actorcluster\.)([^"";]*""(?<text>[^""]*)"")+[^"";]*;")]
    private static partial Regex Instrument();
}
