using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActorCluster.Generator.Workflows;

/// <summary>Reports workflow code that a replay would run differently, and common mistakes with operations.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class WorkflowAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ImmutableArray.Create(
        WorkflowRules.Nondeterministic, WorkflowRules.SharedWithStep, WorkflowRules.UnreachableClause, WorkflowRules.LostInRace,
        WorkflowRules.Discarded, WorkflowRules.UnreadWait, WorkflowRules.NondeterministicInProject, WorkflowRules.ChangeInEvent,
        WorkflowRules.PossiblyNondeterministic, WorkflowRules.PossiblyNondeterministicInProject, WorkflowRules.SkippedCompensation);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName(WorkflowSymbols.Context) is null) return;
            var statics = new StaticMembers();
            start.RegisterOperationBlockAction(found => statics.AddChanges(found.OwningSymbol, found.OperationBlocks));
            start.RegisterSymbolStartAction(type => Start(type, statics), SymbolKind.NamedType);
            start.RegisterCompilationEndAction(end => statics.Check().ToList().ForEach(end.ReportDiagnostic));
        });
    }

    static void Start(SymbolStartAnalysisContext context, StaticMembers statics)
    {
        var code = new ClassCode((INamedTypeSymbol)context.Symbol);
        context.RegisterOperationBlockAction(found => code.Add(found.OwningSymbol, found.OperationBlocks));
        context.RegisterSymbolEndAction(end =>
        {
            // Several steps can reach the same method.
            var reported = new HashSet<(string, Location)>();
            var bodies = new SourceBodies(end.Compilation, end.CancellationToken);
            var canceled = new SkippedCompensations(code, bodies).Check().Concat(new CanceledRaces(code, bodies).Check());
            foreach (var problem in Check(code, statics).Concat(canceled))
                if (reported.Add((problem.Id, problem.Location))) end.ReportDiagnostic(problem);
        });
    }

    static IEnumerable<Diagnostic> Check(ClassCode code, StaticMembers statics)
    {
        var steps = code.Steps.Select(step => (Delegate: step, Code: ReachedCode.OfStep(code, step))).ToList();
        foreach (var problem in steps.SelectMany(step => StepCaptures.Check(step.Delegate, step.Code, code))) yield return problem;

        // A function that a step uses is workflow code only if other workflow code reaches it too.
        var entries = code.FunctionsWithContext.Where(function => function.IsOverride || !steps.Exists(step => step.Code.Contains(function)));
        foreach (var operation in ReachedCode.OfWorkflow(code, entries).Operations)
        {
            statics.AddUse(operation);
            if (Nondeterminism.Check(operation, code.Type) is { } nondeterminism) yield return nondeterminism;
            if (UnreachableClauses.Check(operation) is { } clause) yield return clause;
            if (Races.Check(operation, code) is { } race) yield return race;
            if (HashOrder.Check(operation) is { } order) yield return order;
            if (DiscardedOperations.Check(operation, code) is { } discarded) yield return discarded;
            if (UnreadWaits.Check(operation) is { } unread) yield return unread;
            if (StepEvents.Check(operation, steps.Select(step => step.Code), code) is { } handler) yield return handler;
        }
    }
}
