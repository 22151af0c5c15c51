using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Delegates;

/// <summary>Reports the delegates of a grain that run outside a turn or in parallel with it, and waits for those that cannot start.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class EscapingDelegateAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ImmutableArray.Create(
        MisuseRules.RacingContinuation, MisuseRules.BlockedScheduler, MisuseRules.CallbackWithoutTurn, MisuseRules.CallbackOfService);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterSymbolStartAction(Start, SymbolKind.NamedType);
    }

    static void Start(SymbolStartAnalysisContext context)
    {
        var grain = (INamedTypeSymbol)context.Symbol;
        if (!GrainSymbols.IsGrainClass(grain)) return;
        var blocks = new ConcurrentQueue<IOperation>();
        context.RegisterOperationBlockAction(found =>
        {
            foreach (var block in found.OperationBlocks) blocks.Enqueue(block);
        });
        context.RegisterSymbolEndAction(end =>
        {
            var bodies = new SourceBodies(end.Compilation, end.CancellationToken);
            foreach (var problem in Check(new GrainCode(grain, [.. blocks.SelectMany(block => block.DescendantsAndSelf())], bodies)))
                end.ReportDiagnostic(problem);
        });
    }

    static IEnumerable<Diagnostic> Check(GrainCode code)
    {
        var (callbacks, tasks) = (new ForeignCallbacks(code), new ScheduledTasks(code));
        var (waits, turns) = (new BlockingWaits(code, tasks), new TurnCode(code, callbacks));
        var hasScheduler = ScheduledTasks.HasScheduler(code.Class);
        foreach (var operation in code.Operations)
        {
            if (callbacks.Of(operation) is var (receiver, values) && TurnMembers.FirstIn(values.SelectMany(code.ReachedBy)) is { } member)
            {
                var rule = ForeignCallbacks.HasOwnThread(operation) ? MisuseRules.CallbackWithoutTurn : MisuseRules.CallbackOfService;
                if (!LostChangeAnalyzer.ReportsDelegateOf(operation, code.Class, code.Operations))
                    yield return At(operation, rule, member, receiver, BackgroundDelegates.TurnFor(receiver));
            }
            else if (hasScheduler)
            {
                if (waits.StarterAwaitedBy(operation) is { } starter && turns.Contains(operation))
                    yield return At(operation, MisuseRules.BlockedScheduler, starter);
            }
            else if (tasks.StarterOf(operation) is { } starter && turns.Contains(operation)
                && new SharedData(code).FirstIn([.. ScheduledTasks.ArgumentsOf(operation).SelectMany(code.ReachedBy)]) is { } use)
            {
                yield return At(operation, MisuseRules.RacingContinuation, starter, use);
            }
        }
    }

    static Diagnostic At(IOperation operation, DiagnosticDescriptor rule, params object[] arguments) =>
        Diagnostic.Create(rule, operation.Syntax.GetLocation(), arguments);
}
