using ActorCluster.Generator.Misuse;
using ActorCluster.Generator.Misuse.Delegates;
using ActorCluster.Generator.Misuse.OldCopies;
using ActorCluster.Generator.Misuse.UnstableCalls;
using ActorCluster.Generator.Tests.Contracts;
using ActorCluster.Generator.Workflows;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActorCluster.Generator.Tests;

/// <summary>Compiles valid C# with its generated code, and runs the checks for misuse on it.</summary>
static class MisuseBuild
{
    public static async Task<List<Diagnostic>> RunAsync(string source)
    {
        CSharpGeneratorDriver.Create(new TypedGrainGenerator(), new UnstableIndexGenerator())
            .RunGeneratorsAndUpdateCompilation(ContractBuild.Compile("using System.Linq;\n" + source), out var compiled, out var generated);
        DiagnosticAnalyzer[] analyzers =
        [
            new DiscardedCallAnalyzer(), new IneffectiveAttributeAnalyzer(), new LostChangeAnalyzer(), new OldCopyAnalyzer(), new WorkflowAnalyzer(),
            new UnstableCallAnalyzer(), new EscapingDelegateAnalyzer(), new TimeoutCatchAnalyzer(), new ReadOnlyStreamAnalyzer(),
        ];
        var analyzed = await compiled.WithAnalyzers([.. analyzers]).GetAllDiagnosticsAsync();
        Assert.DoesNotContain(analyzed, found => found.Severity == DiagnosticSeverity.Error && found.Id.StartsWith("CS", StringComparison.Ordinal));
        return [.. generated.Where(found => !found.IsSuppressed), .. analyzed.Where(found => !found.Id.StartsWith("CS", StringComparison.Ordinal))];
    }

    public static Task AssertErrorAsync(string source, string id, string text) => AssertAsync(source, id, DiagnosticSeverity.Error, text);

    public static Task AssertWarningAsync(string source, string id, string text) => AssertAsync(source, id, DiagnosticSeverity.Warning, text);

    public static async Task AssertAsync(string source, string id, DiagnosticSeverity severity, string text)
    {
        var found = Assert.Single(await RunAsync(source));
        Assert.Equal((id, severity), (found.Id, found.Severity));
        Assert.Contains(text, found.GetMessage());
        Assert.True(found.Location.IsInSource);
    }
}
