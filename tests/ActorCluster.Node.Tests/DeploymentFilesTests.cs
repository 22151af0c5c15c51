using System.Text.Json;
using System.Text.RegularExpressions;

namespace ActorCluster.Node.Tests;

/// <summary>Verifies that the files in deploy/ and examples/Shop refer only to settings and metrics that exist.</summary>
public partial class DeploymentFilesTests
{
    [Fact]
    public void Every_variable_is_a_setting()
    {
        var files = new[] { "deploy", "examples/Shop" }.SelectMany(folder =>
            Directory.GetFiles(Path.Combine(SourceTree.Root, folder), "*", SearchOption.AllDirectories))
            .Where(file => Path.GetFileName(file) is "Dockerfile" || Path.GetExtension(file) is ".yaml" or ".tpl" or ".service");
        var variables = files.SelectMany(file => Variable().Matches(File.ReadAllText(file))).Select(match => match.Value).ToHashSet(
            StringComparer.Ordinal);
        Assert.Contains("ActorCluster__Seeds", variables);
        var known = ActorClusterSettings.All.SelectMany(setting => new[] { $"{ActorClusterOptions.Section}__{setting.Field}", setting.Variable });
        Assert.Empty(variables.Except(known));
    }

    [Theory]
    [InlineData("deploy")]
    [InlineData("examples/Shop")]
    [InlineData("src/ActorCluster.Templates/content")]
    public void An_image_keeps_its_data_directory_on_a_volume(string folder)
    {
        var lines = File.ReadAllLines(Path.Combine(SourceTree.Root, folder, "Dockerfile"));
        var volume = Assert.Single(lines, line => line.StartsWith("VOLUME ", StringComparison.Ordinal))["VOLUME ".Length..];
        Assert.Contains(lines, line => line.Contains($"ActorCluster__DataDirectory={volume}", StringComparison.Ordinal));
    }

    [Fact]
    public void The_Grafana_dashboard_uses_only_metrics_that_exist()
    {
        var instruments = Directory.GetFiles(Path.Combine(SourceTree.Root, "src"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(file => Instrument().Matches(File.ReadAllText(file))).ToList();
        var served = instruments.SelectMany(Series).ToHashSet(StringComparer.Ordinal);
        using var board = JsonDocument.Parse(File.ReadAllText(Path.Combine(SourceTree.Root, "deploy", "grafana", "actorcluster.json")));
        var shown = Metric().Matches(board.RootElement.GetRawText()).Select(match => match.Value).ToHashSet(StringComparer.Ordinal);
        Assert.NotEmpty(shown);
        Assert.Empty(shown.Except(served));
    }

    static bool IsTime(Match instrument) => instrument.Value.Contains("\"s\"", StringComparison.Ordinal);

    /// <summary>The metric names as Prometheus sees them (<see cref="PrometheusMetricsTests"/>).</summary>
    static IEnumerable<string> Series(Match instrument)
    {
        var name = instrument.Groups["name"].Value.Replace('.', '_') + (IsTime(instrument) ? "_seconds" : "");
        return instrument.Groups["kind"].Value switch
        {
            "Histogram" => [name + "_bucket", name + "_sum", name + "_count"],
            "Counter" or "ObservableCounter" => [name + "_total"],
            _ => [name],
        };
    }

    [GeneratedRegex(@"\b(ActorCluster__[A-Za-z0-9]+|ACTORCLUSTER_\w+)")]
    private static partial Regex Variable();

    [GeneratedRegex(@"\bCreate(?<kind>Counter|Histogram|Gauge|UpDownCounter|ObservableCounter|ObservableGauge"
        + @"|ObservableUpDownCounter)(<\w+>)?\(\s*""(?<name>actorcluster\.[\w.]+)""[^;]*;")]
    private static partial Regex Instrument();

    [GeneratedRegex(@"\bactorcluster_\w+")]
    private static partial Regex Metric();
}
