using System.Text.RegularExpressions;

namespace ActorCluster.Packages.Tests;

public partial class MarketCoverageTests
{
    [Theory]
    [InlineData("Build")]
    [InlineData("Other data")]
    public void Every_guide_of_a_part_of_the_manual_has_a_check(string part)
    {
        var contents = File.ReadAllText(Path.Combine(Build.RepositoryRoot, "docs", "README.md"));
        var guides = GuidesIn(contents.Split("\n## ").Single(section => section.StartsWith($"{part}\n", StringComparison.Ordinal)));
        string[] checks = [.. Directory.GetFiles(MarketTests.FeatureFolder), Path.Combine(MarketCluster.Source, "Market.UnitTests", "Program.cs")];

        var missing = guides.Except(GuidesIn(string.Concat(checks.Select(File.ReadAllText)))).ToList();

        Assert.NotEmpty(guides);
        Assert.True(missing.Count == 0, $"No check names {string.Join(" or ", missing)}. Add one to {MarketTests.FeatureFolder}.");
    }

    static List<string> GuidesIn(string text) => [.. Guide().Matches(text).Select(match => match.Value)];

    [GeneratedRegex(@"guides/[\w-]+\.md")]
    private static partial Regex Guide();
}
