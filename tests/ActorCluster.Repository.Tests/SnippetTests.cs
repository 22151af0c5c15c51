using System.Collections.Immutable;
using System.Text.RegularExpressions;
using ActorCluster.Generator;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActorCluster.Repository.Tests;

/// <summary>
/// Compiles the manual's C# snippets inside the context that the Snippets folder supplies for each page. ActorCluster.Packages.Tests also runs the
/// tutorial's application, and ActorCluster.Cluster.Tests covers the application in hosting.md.
/// </summary>
public partial class SnippetTests
{
    /// <summary>The folders in which a context's page is sought. A guide takes precedence over the reference page of the same name.</summary>
    static readonly string[] Folders = ["guides", "tutorial", "reference"];

    static readonly string[] Usings =
    [
        "System",
        "System.Collections.Generic",
        "System.Linq",
        "System.Threading",
        "System.Threading.Tasks",
        "Microsoft.Extensions.DependencyInjection",
    ];

    static readonly ImmutableArray<DiagnosticAnalyzer> Analyzers =
    [
        .. typeof(TypedGrainGenerator).Assembly.GetTypes()
            .Where(type => type.IsDefined(typeof(DiagnosticAnalyzerAttribute), inherit: false))
            .Select(type => (DiagnosticAnalyzer)Activator.CreateInstance(type)!),
    ];

    /// <summary>Gets the pages that have a context. Message.cs is a part of every context.</summary>
    public static TheoryData<string> Pages => new(
        Directory.GetFiles(Path.Combine(SourceTree.Root, "tests/ActorCluster.Repository.Tests/Snippets"))
            .Select(file => Path.GetFileNameWithoutExtension(file)).Where(page => page != "Message"));

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task Every_snippet_compiles(string page)
    {
        var path = Folders.Select(folder => $"docs/{folder}/{page}.md").First(SourceTree.Documents.Contains);
        var snippets = Snippet().Matches(SourceTree.Read(path)).Select(snippet => snippet.Groups["text"].Value).ToList();
        var left = snippets.ToList();
        var directives = snippets.SelectMany(snippet => UsingDirective().Matches(snippet)).Select(match => match.Value);
        var source = string.Concat(directives.Distinct(StringComparer.Ordinal)) + Place().Replace(Around(page), place =>
        {
            var snippet = snippets.Single(snippet => snippet.Contains(place.Groups["text"].Value, StringComparison.Ordinal));
            left.Remove(snippet);
            return Body().Replace(UsingDirective().Replace(snippet, ""), "{ }");
        });
        Assert.True(left.Count == 0, $"{path} has snippets without a place in Snippets/{page}.cs:\n{string.Join('\n', left)}");

        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable);
        var usings = string.Concat(Usings.Select(name => $"global using {name};\n"));
        var trees = new[] { usings, Around("Message"), source }.Select(text => CSharpSyntaxTree.ParseText(text));
        var compilation = CSharpCompilation.Create(page, trees, PlatformAssemblies.References, options);
        CSharpGeneratorDriver.Create(new TypedGrainGenerator()).RunGeneratorsAndUpdateCompilation(compilation, out var result, out _);
        var problems = await result.WithAnalyzers(Analyzers).GetAllDiagnosticsAsync();

        // A snippet omits code, which causes compiler warnings. It must not cause a warning of ours.
        Assert.DoesNotContain(problems, problem =>
            problem.Severity == DiagnosticSeverity.Error || !problem.Id.StartsWith("CS", StringComparison.Ordinal));
    }

    static string Around(string name) => SourceTree.Read($"tests/ActorCluster.Repository.Tests/Snippets/{name}.cs");

    [GeneratedRegex(@"^```csharp\n(?<text>.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Snippet();

    [GeneratedRegex(@"/\*(?<text>.+?)\*/")]
    private static partial Regex Place();

    /// <summary>Matches a using directive, which must move to the top of the file. It does not match a using statement or declaration.</summary>
    [GeneratedRegex(@"^using (static |\w+ = )?[\w.]+;.*\n", RegexOptions.Multiline)]
    private static partial Regex UsingDirective();

    /// <summary>Matches the ellipsis that stands for a body that the reader writes.</summary>
    [GeneratedRegex(@"(?<=\) )…")]
    private static partial Regex Body();
}
