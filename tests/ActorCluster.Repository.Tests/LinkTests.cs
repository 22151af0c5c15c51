using System.Text.RegularExpressions;

namespace ActorCluster.Repository.Tests;

/// <summary>Checks that the file and the heading of every link exist.</summary>
public partial class LinkTests
{
    [Fact]
    public void Every_link_has_a_target()
    {
        Assert.Contains("README.md", SourceTree.Documents);
        Assert.Empty(SourceTree.Documents.SelectMany(Broken));
    }

    /// <summary>Every page that the code, its messages or the deployment files cite must exist.</summary>
    [Fact]
    public void Every_page_that_the_sources_cite_exists()
    {
        string[] folders = ["src", "tests", "examples", "deploy", "protos"];
        string[] sources = [".cs", ".csproj", ".proto", ".json", ".yaml", ".service", ".py", ".mjs", ".go"];
        var named = from folder in folders
                    from file in SourceTree.Files(Path.Combine(SourceTree.Root, folder), "*")
                    where sources.Contains(Path.GetExtension(file))
                    from Match page in Page().Matches(File.ReadAllText(file))
                    where !File.Exists(Path.Combine(SourceTree.Root, page.Value))
                    select $"{Path.GetRelativePath(SourceTree.Root, file)}: {page.Value}";
        Assert.Empty(named);
    }

    static IEnumerable<string> Broken(string document)
    {
        var folder = Path.GetDirectoryName(document)!;
        foreach (Match link in Link().Matches(WithoutCode(SourceTree.Read(document))))
        {
            var (path, heading) = (link.Groups["path"].Value, link.Groups["heading"].Value);
            var target = path.Length == 0
                ? document
                : Path.GetRelativePath(SourceTree.Root, Path.GetFullPath(Path.Combine(SourceTree.Root, folder, path)));
            var full = Path.Combine(SourceTree.Root, target);
            if (!File.Exists(full) && !Directory.Exists(full)) yield return $"{document}: there is no {path}";
            else if (heading.Length > 0 && !Headings(target).Contains(heading)) yield return $"{document}: {target} has no heading #{heading}";
        }
    }

    /// <summary>Computes heading anchors as GitHub does.</summary>
    static HashSet<string> Headings(string document) =>
        [
            .. Heading().Matches(WithoutCode(SourceTree.Read(document))).Select(
                heading => Left().Replace(heading.Groups["text"].Value.ToLowerInvariant(), "").Replace(' ', '-')),
        ];

    static string WithoutCode(string text) => Fence().Replace(text, "");

    [GeneratedRegex(@"\]\((?![a-z]+:|<)(?<path>[^)#\s]*)(#(?<heading>[^)\s]+))?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"^#+ (?<text>.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Left();

    [GeneratedRegex(@"^```.*?^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Fence();

    [GeneratedRegex(@"\bdocs/[\w\-/]+\.md\b")]
    private static partial Regex Page();
}
