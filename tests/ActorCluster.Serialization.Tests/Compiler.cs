using System.Reflection;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Serialization.Tests;

/// <summary>Compiles source code that tests generate.</summary>
static class Compiler
{
    const string Usings = """
        global using System; global using System.Collections.Concurrent; global using System.Collections.Generic;
        global using System.Collections.Immutable; global using System.Linq; global using System.Numerics;
        global using System.Text.Json.Serialization;
        global using System.Threading; global using System.Threading.Tasks; global using ActorCluster;
        """;

    static readonly CSharpParseOptions Latest = new(LanguageVersion.Preview);

    static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).Split('.')[0] is "System" or "ActorCluster" or "Google")
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    public static CSharpCompilation Create(string name, string source, OptimizationLevel level = OptimizationLevel.Release) =>
        CSharpCompilation.Create(
        name,
        [CSharpSyntaxTree.ParseText(Usings, Latest), CSharpSyntaxTree.ParseText(source, Latest)],
        References,
        new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: level));

    public static Assembly Load(Compilation compilation)
    {
        using var image = new MemoryStream();
        Assert.Empty(compilation.Emit(image).Diagnostics.Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error).Take(5));
        return Assembly.Load(image.ToArray());
    }

    public static IReadOnlyList<Diagnostic> Diagnose(Compilation compilation)
    {
        var result = CSharpGeneratorDriver.Create(new RoundTripGenerator()).RunGenerators(compilation).GetRunResult();
        Assert.Null(result.Results.Single().Exception);
        return result.Diagnostics;
    }
}
