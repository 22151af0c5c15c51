using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActorCluster.Generator.Misuse.OldCopies;

/// <summary>Reports lost changes and stale reads of stored data that code has kept from an earlier turn.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class OldCopyAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(MisuseRules.ChangeToCapturedCopy, MisuseRules.ChangeToCopyInField, MisuseRules.ReadOfOldCopy);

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
        var bodies = new SourceBodies(context.Compilation, context.CancellationToken);
        var tracer = new GrainTracer(grain, bodies, new Implementations(context.Compilation));
        foreach (var change in tracer.FindLostChanges().GroupBy(change => change.Site).Select(atSite => atSite.First()))
        {
            var rule = change.Holder.IsField ? MisuseRules.ChangeToCopyInField : MisuseRules.ChangeToCapturedCopy;
            context.ReportDiagnostic(Diagnostic.Create(rule, change.Site.GetLocation(), change.Holder.Name));
        }

        foreach (var read in tracer.FindStaleReads())
            context.ReportDiagnostic(Diagnostic.Create(MisuseRules.ReadOfOldCopy, read.Site.GetLocation(), read.Holder.Name));
    }
}
