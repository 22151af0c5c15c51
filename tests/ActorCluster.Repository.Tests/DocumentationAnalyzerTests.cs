using ActorCluster.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActorCluster.Repository.Tests;

public class DocumentationAnalyzerTests
{
    [Fact]
    public async Task Only_user_facing_members_without_a_complete_summary_are_reported()
    {
        const string source = """
            using System.ComponentModel;

            /// <summary>A documented record.</summary>
            public record Visible(int Positional)
            {
                public int Missing { get; set; }

                /// <summary>not a sentence</summary>
                protected void Fragment() { }

                /// <summary>
                /// Returns zero.
                /// </summary>
                public int Documented() => 0;

                public override string ToString() => "";

                internal int Internal;
            }

            [EditorBrowsable(EditorBrowsableState.Never)]
            public class Hidden { public int Member; }

            class InternalType { public int Member; }
            """;
        var compilation = CSharpCompilation.Create(
            "library",
            [CSharpSyntaxTree.ParseText(source)],
            [MetadataReference.CreateFromFile(typeof(object).Assembly.Location)],
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));

        var reported = await compilation.WithAnalyzers([new DocumentationAnalyzer()]).GetAnalyzerDiagnosticsAsync();

        var names = reported.Select(diagnostic => source.Substring(diagnostic.Location.SourceSpan.Start, diagnostic.Location.SourceSpan.Length));
        Assert.Equal(["Fragment", "Missing"], names.Order(StringComparer.Ordinal));
    }
}
