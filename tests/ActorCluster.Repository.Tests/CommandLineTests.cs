using System.Text.RegularExpressions;
using ActorCluster.Node.Startup;
using ActorCluster.Repository.Tests.Reference;

namespace ActorCluster.Repository.Tests;

/// <summary>Checks that the manual's command lines parse. Nothing is run.</summary>
public partial class CommandLineTests
{
    [Fact]
    public void Every_documented_actorctl_command_exists()
    {
        var commands = (from document in SourceTree.Documents
                        from text in Typed(document)
                        from Match line in Command().Matches(text)
                        select (document, Arguments: Plain(line.Groups["arguments"].Value))).ToList();
        Assert.True(commands.Count > 20);
        Assert.Empty(
            from command in commands
            from problem in CommandsPage.Root.Parse(command.Arguments).Errors
            select $"{command.document}: actorctl {command.Arguments}: {problem.Message}");
    }

    [Fact]
    public void Every_documented_node_option_exists()
    {
        var known = new NodeCommand().Root.Options.Select(option => option.Name).ToHashSet(StringComparer.Ordinal);
        Assert.Empty(
            from document in SourceTree.Documents
            from text in Typed(document)
            from Match line in Node().Matches(text.Replace("\\\n", "", StringComparison.Ordinal))
            from Match option in Option().Matches(line.Value)
            where !known.Contains(option.Value)
            select $"{document}: {option.Value}");
    }

    /// <summary>Returns the shell commands in the manual.</summary>
    static IEnumerable<string> Typed(string document) =>
        Fence().Matches(SourceTree.Read(document)).Where(fence => fence.Groups["language"].Value is "sh" or "").Select(
            fence => fence.Groups["text"].Value);

    /// <summary>Removes the parts of a command line that the shell interprets.</summary>
    static string Plain(string arguments) => Shells().Replace(arguments, "").Trim();

    [GeneratedRegex(@"^```(?<language>\w*)\n(?<text>.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Fence();

    [GeneratedRegex(@"(^|\(|; )actorctl (?<arguments>[^\n)]*)", RegexOptions.Multiline)]
    private static partial Regex Command();

    [GeneratedRegex(@"\s#.*$| [<>|] .*$|\[--json\]|…$")]
    private static partial Regex Shells();

    [GeneratedRegex(@"(?<=^(\w+=\S+ )*(actorcluster-node|node|dotnet run .*ActorCluster\.Node --) ).*$", RegexOptions.Multiline)]
    private static partial Regex Node();

    [GeneratedRegex(@"(?<=^| )--[a-z][\w-]*")]
    private static partial Regex Option();
}
