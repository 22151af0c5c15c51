namespace ActorCluster.Repository.Tests.Guards;

/// <summary>Checks that the repository can be checked out on the file systems of Windows and macOS, which ignore case.</summary>
public class CheckoutTests
{
    static readonly string[] Generated = [".git", "bin", "obj", "node_modules", "TestResults"];

    [Fact]
    public void No_two_names_differ_only_in_case() => Assert.Empty(CollisionsIn(new DirectoryInfo(SourceTree.Root)));

    static IEnumerable<string> CollisionsIn(DirectoryInfo folder)
    {
        var entries = folder.GetFileSystemInfos().Where(entry => !Generated.Contains(entry.Name, StringComparer.Ordinal)).ToList();
        var collisions = entries.GroupBy(entry => entry.Name, StringComparer.OrdinalIgnoreCase).Where(names => names.Count() > 1);
        var below = entries.OfType<DirectoryInfo>().Where(child => child.LinkTarget is null).SelectMany(CollisionsIn);
        return collisions.SelectMany(names => names.Select(entry => entry.FullName)).Concat(below);
    }
}
