using System.Collections.Immutable;
using ActorCluster.Generator.Misuse.Tracing;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActorCluster.Generator.Misuse.UnstableCalls;

/// <summary>Reports a handler's grain call whose arguments or identity differ when the handler runs again.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class UnstableCallAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ImmutableArray.Create(MisuseRules.UnstableCall);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            var project = new ProjectCode(start.Compilation);
            start.RegisterSymbolAction(found => Check(found, project), SymbolKind.NamedType);
        });
    }

    static void Check(SymbolAnalysisContext context, ProjectCode project)
    {
        // An abstract class is checked through its derived classes, whose interfaces can add [Transaction] to its methods.
        var grain = (INamedTypeSymbol)context.Symbol;
        if (grain.IsAbstract || !GrainSymbols.IsGrainClass(grain)) return;
        var calls = new UnstableCallTracer(grain, project).FindCalls();
        foreach (var call in calls.GroupBy(call => call.Site, (_, atSite) => atSite.First()))
        {
            var callee = GrainSymbols.Display(call.Callee);
            var (use, result) = call.IsIdentity
                ? ($"the identity of the grain on which it calls {callee}", "the call takes effect on a second grain")
                : ($"an argument of {callee}", "the call is rejected and the handler fails");
            var input = call.Input is IMethodSymbol { MethodKind: MethodKind.Constructor }
                ? $"new {call.Input.ContainingType.Name}"
                : GrainSymbols.Display(call.Input);
            context.ReportDiagnostic(Diagnostic.Create(MisuseRules.UnstableCall, call.Site.GetLocation(), grain.Name, input, use, result));
        }
    }
}
