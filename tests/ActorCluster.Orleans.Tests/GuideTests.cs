using ActorCluster.Testing.Pages;

namespace ActorCluster.Orleans.Tests;

/// <summary>Generates the migration guide's table of differences from <see cref="Difference.All"/>.</summary>
public sealed class GuideTests
{
    const string Page = "docs/guides/from-orleans.md";
    const string Command = "REWRITE=1 dotnet test tests/ActorCluster.Orleans.Tests --filter GuideTests";
    const string Marker = $"<!-- Made from the code: {Command} -->\n\n";

    [Fact]
    public void The_guide_lists_the_differences()
    {
        var page = SourceTree.Read(Page);
        Assert.Contains(Marker, page, StringComparison.Ordinal);
        var start = page.IndexOf(Marker, StringComparison.Ordinal) + Marker.Length;
        var end = page.IndexOf("\n\n", start, StringComparison.Ordinal) + 1;
        var rows = Difference.All.Select(row => new[] { row.Title, row.InOrleans, row.InActorCluster, row.Explanation });
        var text = page[..start] + Markdown.Table(["Scenario", "Orleans", "ActorCluster", "Explanation"], rows) + page[end..];

        if (Environment.GetEnvironmentVariable("REWRITE") == "1") File.WriteAllText(Path.Combine(SourceTree.Root, Page), text);
        else Assert.True(page == text, $"{Page} is out of date. {Command} regenerates it.");
    }

    [Fact]
    public void Every_difference_has_scenarios() => Assert.All(Difference.All, row =>
    {
        Assert.NotEmpty(row.Scenarios);
        Assert.Empty(row.Scenarios.Except(Parity.Scenarios.Names));
    });
}
