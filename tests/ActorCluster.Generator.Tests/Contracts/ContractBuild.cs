using System.Diagnostics.CodeAnalysis;
using ActorCluster.Generator.Contracts;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;

namespace ActorCluster.Generator.Tests.Contracts;

/// <summary>The result of running the contract generator on a source text.</summary>
/// <param name="Diagnostics">What it reported.</param>
/// <param name="Written">The new text of the contract file, or empty if the file stays as it is.</param>
sealed record ContractBuild(IReadOnlyList<Diagnostic> Diagnostics, string Written)
{
    const string Usings = "using System; using System.Collections.Generic; using System.Text.Json.Serialization; using System.Threading.Tasks; "
        + "using System.Linq; using ActorCluster; using ActorCluster.Grains; using Microsoft.Extensions.DependencyInjection; ";

    public static CSharpCompilation Compile(string source, string name = "shop") => CSharpCompilation.Create(
        name, [CSharpSyntaxTree.ParseText(Usings + source, path: "Shop.cs")], PlatformAssemblies.References,
        new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));

    /// <summary>Returns the contract file after an update, which must succeed.</summary>
    public static string Record(string source, string? file = null)
    {
        var build = Run(source, file, "update");
        Assert.Empty(build.Diagnostics);
        return build.Written.Length > 0 ? build.Written : file ?? "";
    }

    /// <summary>Returns the message of the only diagnostic, which must report an incompatible change.</summary>
    public static string Error(string source, string file)
    {
        var error = Assert.Single(Run(source, file).Diagnostics);
        Assert.Equal("ACTOR015", error.Id);
        return error.GetMessage();
    }

    public static ContractBuild Run(string source, string? file, string mode = "check", params MetadataReference[] libraries)
    {
        var compilation = Compile(source).AddReferences(libraries);
        Assert.Empty(compilation.GetDiagnostics().Where(d => d.Severity == DiagnosticSeverity.Error));
        var result = CSharpGeneratorDriver
            .Create([new ContractGenerator().AsSourceGenerator()], file is null ? [] : [new Text(file)], optionsProvider: new Provider(mode))
            .RunGenerators(compilation).GetRunResult();
        return new(result.Diagnostics, string.Concat(result.GeneratedTrees).Replace("//|", "", StringComparison.Ordinal));
    }

    sealed class Text(string text) : AdditionalText
    {
        public override string Path => "/src/GrainContracts.txt";

        public override SourceText GetText(CancellationToken cancellationToken = default) => SourceText.From(text);
    }

    sealed class Provider(string mode) : AnalyzerConfigOptionsProvider
    {
        public override AnalyzerConfigOptions GlobalOptions { get; } = new Options(mode);

        public override AnalyzerConfigOptions GetOptions(SyntaxTree tree) => GlobalOptions;

        public override AnalyzerConfigOptions GetOptions(AdditionalText textFile) => GlobalOptions;
    }

    sealed class Options(string mode) : AnalyzerConfigOptions
    {
        public override bool TryGetValue(string key, [NotNullWhen(true)] out string? value) =>
            (value = key == "build_property._GrainContractsMode" ? mode : null) is not null;
    }
}
