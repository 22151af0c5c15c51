using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorCluster.Repository.Tests;

/// <summary>Checks that the manual has one short path for newcomers, and describes only the current release.</summary>
public partial class ManualTests
{
    static readonly string[] Steps = StepsOf("docs/README.md");

    [Fact]
    public void The_path_has_at_most_eight_pages_and_twelve_thousand_words()
    {
        Assert.InRange(Steps.Length, 2, 8);
        Assert.InRange(Steps.Sum(page => Word().Count(SourceTree.Read(page))), 1, 12_000);
    }

    [Fact]
    public void The_readme_shows_the_same_path() => Assert.Equal(Steps, StepsOf("README.md"));

    [Fact]
    public void Each_page_of_the_path_ends_with_a_link_to_the_next() =>
        Assert.Equal(Steps.Skip(1), Steps.SkipLast(1).Select(page => Resolve(page, Next().Match(SourceTree.Read(page)))));

    /// <summary>The internals are exempt, because they name the release whose stored data needs a rule.</summary>
    [Fact]
    public void Only_the_upgrade_guide_and_the_release_notes_mention_an_earlier_release()
    {
        var current = Version.Parse(typeof(ClusterNode).Assembly.GetName().Version!.ToString(3));
        Assert.Empty(
            from page in SourceTree.Documents
            where page.Split('/') is ["README.md"] or ["deploy", "README.md"] or ["docs", not ("internals" or "releases"), ..]
            where page != "docs/guides/upgrading.md"
            from Match mention in ReleaseOrLevel().Matches(SourceTree.Read(page))
            where mention.Groups["level"] is { Success: true } level
                ? int.Parse(level.Value, CultureInfo.InvariantCulture) <= 10
                : Version.Parse(mention.Value) < current
            select $"{page}: {mention.Value}");
    }

    static string[] StepsOf(string index) => [.. Step().Matches(SourceTree.Read(index)).Select(link => Resolve(index, link))];

    static string Resolve(string page, Match link) =>
        Path.GetRelativePath(SourceTree.Root, Path.Combine(SourceTree.Root, Path.GetDirectoryName(page)!, link.Groups["path"].Value))
            .Replace('\\', '/');

    [GeneratedRegex(@"^\d+\. \[[^\]]+\]\((?<path>[^)]+)\)", RegexOptions.Multiline)]
    private static partial Regex Step();

    [GeneratedRegex(@"\nNext: \[[^\]]+\]\((?<path>[^)]+)\)\.\s*\z")]
    private static partial Regex Next();

    [GeneratedRegex(@"\S+")]
    private static partial Regex Word();

    /// <summary>Matches a release number that is not a part of an IP address, or a numbered capability level.</summary>
    [GeneratedRegex(@"(?<![\d.])0\.[1-9]\d*\.\d+(?!\.?\d)|\blevel(\]\([^)]*\))?\s(?<level>\d+)\b")]
    private static partial Regex ReleaseOrLevel();
}
