using System.Text.RegularExpressions;

namespace ActorCluster.Repository.Tests;

/// <summary>The identifiers in the code that users read: that of the manual, the templates and the examples.</summary>
static class ManualNames
{
    static readonly Regex Code = new("```.*?```|`[^`]+`", RegexOptions.Singleline);
    static readonly Regex Comment = new(@"(?<!:)//.*");
    static readonly Regex Identifier = new(@"\b[A-Z]\w*");

    static readonly HashSet<string> Names =
        [.. CodeOfPages().Concat(CodeOfPrograms()).SelectMany(code => Identifier.Matches(code)).Select(match => match.Value)];

    public static bool Contains(Type type) => type.Name.Split('`')[0] is var name
        && (Names.Contains(name) || (type.IsAssignableTo(typeof(Attribute)) && Names.Contains(name[..^nameof(Attribute).Length])));

    static IEnumerable<string> CodeOfPages() =>
        from page in SourceTree.Documents
        where page.Split('/') is ["README.md"] or ["docs", not "internals", ..] or ["examples", ..] or ["src", .., "README.md"]
        from code in Code.Matches(SourceTree.Read(page))
        select code.Value;

    static IEnumerable<string> CodeOfPrograms() =>
        from folder in new[] { "examples", "src/ActorCluster.Templates/content" }
        from file in SourceTree.Files(Path.Combine(SourceTree.Root, folder), "*.cs")
        select Comment.Replace(File.ReadAllText(file), "");
}
