using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActorCluster.Generator.Misuse.OldCopies;

/// <summary>Reports a change to a part of the state, or to a value of a durable collection, that code has kept from an earlier turn.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class OldCopyAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(MisuseRules.ChangeToCapturedCopy, MisuseRules.ChangeToCopyInField);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterSymbolAction(Check, SymbolKind.NamedType);
    }

    static void Check(SymbolAnalysisContext context)
    {
        var grain = (INamedTypeSymbol)context.Symbol;
        if (!GrainSymbols.IsGrainClass(grain)) return;
        var changes = new GrainTracer(grain, new SourceBodies(context.Compilation, context.CancellationToken)).FindLostChanges();
        foreach (var change in changes.GroupBy(change => change.Site).Select(atSite => atSite.First()))
        {
            var rule = change.Holder.IsField ? MisuseRules.ChangeToCopyInField : MisuseRules.ChangeToCapturedCopy;
            context.ReportDiagnostic(Diagnostic.Create(rule, change.Site.GetLocation(), change.Holder.Name));
        }
    }
}
