using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>
/// Reports a grain call whose task a grain discards before an await. The runtime cannot distinguish that from a call that the handler waits for.
/// This is an analyzer, because a generator cannot see the generated methods that return grain references.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class DiscardedCallAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ImmutableArray.Create(MisuseRules.DiscardedCall);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterSymbolStartAction(Start, SymbolKind.NamedType);
    }

    static void Start(SymbolStartAnalysisContext context)
    {
        if (!GrainSymbols.IsGrainClass((INamedTypeSymbol)context.Symbol)) return;
        var calls = new ConcurrentQueue<IInvocationOperation>();
        context.RegisterOperationAction(found => calls.Enqueue((IInvocationOperation)found.Operation), OperationKind.Invocation);
        context.RegisterSymbolEndAction(end =>
        {
            foreach (var call in calls.Where(call => IsDiscarded(call) && GrainSymbols.IsGrainCall(call)))
            {
                if (!PrecedesAwait(call, calls, new(SymbolEqualityComparer.Default))) continue;
                var method = GrainSymbols.Display(call.TargetMethod);
                end.ReportDiagnostic(Diagnostic.Create(MisuseRules.DiscardedCall, call.Syntax.GetLocation(), method));
            }
        });
    }

    internal static bool IsDiscarded(IOperation task) => task.Parent switch
    {
        IExpressionStatementOperation or ISimpleAssignmentOperation { Target: IDiscardOperation } => true,
        IConversionOperation or IConditionalAccessOperation or IConditionalOperation => IsDiscarded(task.Parent),
        IInvocationOperation { TargetMethod.Name: "ConfigureAwait" or "AsTask" or "ContinueWith" or "WaitAsync" } => IsDiscarded(task.Parent),
        _ => false,
    };

    /// <summary>Checks the function that makes the call, and then the functions of the class that call that one.</summary>
    static bool PrecedesAwait(IInvocationOperation call, IReadOnlyCollection<IInvocationOperation> calls, HashSet<ISymbol> visited)
    {
        if (call.SemanticModel?.GetEnclosingSymbol(call.Syntax.SpanStart) is not IMethodSymbol function) return false;
        if (GrainSymbols.RecordsCalls(function)) return false;
        if (LaterAwaits.Follow(call)) return true;
        return visited.Add(function) && calls
            .Where(outer => SymbolEqualityComparer.Default.Equals(outer.TargetMethod.OriginalDefinition, function))
            .Any(outer => PrecedesAwait(outer, calls, visited));
    }
}
