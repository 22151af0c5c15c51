using System.Text.RegularExpressions;

namespace ActorCluster.Repository.Tests.Guards;

/// <summary>Only code that reads stored data has a reason to name a release from which a cluster cannot upgrade node by node.</summary>
public sealed partial class OldReleaseTests
{
    const string Readers = "tests/ActorCluster.Repository.Tests/Guards/readers-of-old-data.txt";

    [Fact]
    public void Only_the_listed_readers_of_old_data_name_an_old_release()
    {
        var naming =
            from folder in (string[])["src", "protos"]
            from pattern in (string[])["*.cs", "*.proto"]
            from path in SourceTree.Files(Path.Combine(SourceTree.Root, folder), pattern)
            let file = Path.GetRelativePath(SourceTree.Root, path).Replace('\\', '/')
            where !file.Contains("/Compatibility/", StringComparison.Ordinal) && OldRelease().IsMatch(File.ReadAllText(path))
            select file;

        Assert.Equal(SourceTree.Read(Readers).Split('\n', StringSplitOptions.RemoveEmptyEntries), naming.Order(StringComparer.Ordinal));
    }

    /// <summary>Matches a comment with the number or the commit of such a release.</summary>
    [GeneratedRegex(@"//.*((?<![\d.])0\.[1-6]\.0(?!\.?\d)|[Rr]elease [\da-f]{7,8}\b)")]
    private static partial Regex OldRelease();
}
