using System.Collections.Immutable;
using ActorCluster.Generator.Misuse.Tracing;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActorCluster.Generator.Misuse.OldCopies;

/// <summary>Reports lost changes and stale reads of stored data that code has kept from an earlier turn.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class OldCopyAnalyzer : DiagnosticAnalyzer
{
    readonly Func<Compilation, ProjectCode> _openProject;

    public OldCopyAnalyzer() : this(compilation => new ProjectCode(compilation))
    {
    }

    internal OldCopyAnalyzer(Func<Compilation, ProjectCode> openProject) => _openProject = openProject;

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ImmutableArray.Create(
        MisuseRules.ChangeToCapturedCopy, MisuseRules.ChangeToCopyInField, MisuseRules.ChangeToResultOfService, MisuseRules.ReadOfOldCopy);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            var project = _openProject(start.Compilation);
            start.RegisterSymbolAction(found => Check(found, project), SymbolKind.NamedType);
        });
    }

    static void Check(SymbolAnalysisContext context, ProjectCode project)
    {
        var grain = (INamedTypeSymbol)context.Symbol;
        if (!GrainSymbols.IsGrainClass(grain)) return;
        var tracer = new GrainTracer(grain, project) { SkipsInertCalls = true };
        var lost = tracer.FindLostChanges();
        if (tracer.NeedsFullTrace)
        {
            tracer = new GrainTracer(grain, project);
            lost = tracer.FindLostChanges();
        }

        foreach (var change in lost.GroupBy(change => change.Site).Select(atSite => atSite.First()))
        {
            var rule = change switch
            {
                { Holder.IsField: false } => MisuseRules.ChangeToCapturedCopy,
                { Copy.MayBeClone: true } => MisuseRules.ChangeToResultOfService,
                _ => MisuseRules.ChangeToCopyInField,
            };
            context.ReportDiagnostic(Diagnostic.Create(rule, change.Site.GetLocation(), change.Holder.Name));
        }

        foreach (var read in tracer.FindStaleReads())
            context.ReportDiagnostic(Diagnostic.Create(MisuseRules.ReadOfOldCopy, read.Site.GetLocation(), read.Holder.Name));
    }
}
