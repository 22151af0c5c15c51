using System.Text.RegularExpressions;

namespace ActorCluster.Packages.Tests;

/// <summary>A page of the manual, whose snippets are built and run.</summary>
sealed partial class ManualPage(string name)
{
    readonly ILookup<string, string> _snippets = Fence()
        .Matches(File.ReadAllText(Path.Combine(Build.RepositoryRoot, "docs", name)))
        .ToLookup(m => m.Groups["language"].Value, m => m.Groups["text"].Value);

    public static ManualPage Start { get; } = new("tutorial/start.md");

    public static ManualPage Interfaces { get; } = new("guides/interfaces.md");

    /// <summary>The page's command-line grain calls, each with its documented response.</summary>
    public IReadOnlyList<(string Command, string Answer)> Calls =>
        [.. _snippets["sh"].SelectMany(shell => Call().Matches(shell)).Select(call => (call.Groups["command"].Value, call.Groups["answer"].Value))];

    /// <summary>Returns the only snippet of a language that contains a text.</summary>
    public string Snippet(string language, string text = "") =>
        _snippets[language].Single(snippet => snippet.Contains(text, StringComparison.Ordinal));

    [GeneratedRegex(@"^```(?<language>\w+)\n(?<text>.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Fence();

    [GeneratedRegex(@"^(?<command>actorctl grain call .*?) +# (?<answer>.+)$", RegexOptions.Multiline)]
    private static partial Regex Call();
}
