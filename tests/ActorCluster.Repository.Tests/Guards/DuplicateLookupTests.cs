using System.Text.RegularExpressions;

namespace ActorCluster.Repository.Tests.Guards;

/// <summary>Keeps the recognition of duplicate calls from spreading again, because lookups in several places come to differ in their order.</summary>
public sealed class DuplicateLookupTests
{
    [Theory]
    [InlineData(@"\.(FindStored|FindOtherRun|FindRival)\(|InMemoryRecords\.(Replay|Add)\(|RecentReplies\?\.Find\(", "DuplicateCalls.cs")]
    [InlineData(@"\b_?sessions\.Look\(|\b_?answered\.Find(Message)?\(|nested\.(Find\(\w+\.Nested|CheckSlot)", "CallHistory.cs")]
    public void One_class_looks_up_earlier_calls(string lookup, string owner)
    {
        string[] projects = ["ActorCluster.Grains", "ActorCluster.Keyspace"];
        var users = projects
            .Select(project => Path.Combine(SourceTree.Root, "src", project))
            .SelectMany(folder => Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories))
            .Where(path => Regex.IsMatch(File.ReadAllText(path), lookup, RegexOptions.None, WaitTimeout));

        Assert.Equal([owner], users.Select(Path.GetFileName));
    }
}
