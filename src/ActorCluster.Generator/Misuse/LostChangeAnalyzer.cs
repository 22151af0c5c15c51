using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>Reports changes to <c>State</c> that no turn commits. Code that is ported from Orleans can rely on such changes.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class LostChangeAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ImmutableArray.Create(
        MisuseRules.ChangeBeforeThrow, MisuseRules.ChangeInDeactivation, MisuseRules.ChangeInBackground, MisuseRules.ChangeInConstructor,
        MisuseRules.ChangeInDisposal);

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
        var operations = new ConcurrentQueue<IOperation>();
        context.RegisterOperationAction(found => operations.Enqueue(found.Operation), StateChanges.Kinds.Add(OperationKind.MethodReference));
        context.RegisterSymbolEndAction(end =>
        {
            foreach (var change in ChangesAmong([.. operations]))
                if (Check(change, grain) is { } problem) end.ReportDiagnostic(problem);
        });
    }

    /// <summary>Returns whether ACTOR055 reports a change in a delegate of a receiver, given all operations of the class.</summary>
    internal static bool ReportsDelegateOf(IOperation receiver, INamedTypeSymbol grain, List<IOperation> operations) =>
        ChangesAmong(operations).Intersect(receiver.ChildOperations.OfType<IArgumentOperation>().SelectMany(argument => argument.Descendants()))
            .Any(change => Check(change, grain)?.Id == MisuseRules.ChangeInBackground.Id);

    /// <summary>Returns the changes, and the uses of the class's functions that make one directly or through each other.</summary>
    static List<IOperation> ChangesAmong(List<IOperation> operations)
    {
        var changes = operations.FindAll(StateChanges.IsChange);
        var uses = operations.ToLookup<IOperation, ISymbol?>(OwnFunctionOf, SymbolEqualityComparer.Default);
        var visited = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
        for (var i = 0; i < changes.Count; i++)
            if (changes[i] is not IMethodReferenceOperation && FunctionAround(changes[i]) is { } function && visited.Add(function))
                changes.AddRange(uses[function]);
        return changes;
    }

    static IMethodSymbol? OwnFunctionOf(IOperation use) => use switch
    {
        IInvocationOperation { Instance: null or IInstanceReferenceOperation } call => call.TargetMethod.OriginalDefinition,
        IMethodReferenceOperation { Instance: null or IInstanceReferenceOperation } group => group.Method.OriginalDefinition,
        _ => null,
    };

    static ISymbol? FunctionAround(IOperation operation) => operation.SemanticModel?.GetEnclosingSymbol(operation.Syntax.SpanStart);

    static Diagnostic? Check(IOperation change, INamedTypeSymbol grain)
    {
        var location = change.Syntax.GetLocation();
        if (StateChanges.IsChange(change) && LaterThrows.Discard(change, grain)) return Diagnostic.Create(MisuseRules.ChangeBeforeThrow, location);

        var step = change;
        var mayRunLater = false;
        for (; step.Parent is { } parent; step = parent)
        {
            if (step is ILocalFunctionOperation) return null;
            if (step is not (IAnonymousFunctionOperation or IMethodReferenceOperation)) continue;
            var receiver = BackgroundDelegates.ReceiverOf(step);
            if (BackgroundDelegates.NameOf(receiver) is { } name)
                return Diagnostic.Create(MisuseRules.ChangeInBackground, location, name, BackgroundDelegates.FixFor(name));

            // The framework runs a delegate for the surrounding code, as in ForEach. Other receivers, such as StartTimer, can give it a turn.
            if (receiver is not IInvocationOperation call || !RoundTrip.SymbolRules.IsFramework(call.TargetMethod.ContainingType)) return null;
            mayRunLater |= call.TargetMethod.Name is not ("ForEach" or "For");
        }

        if (step.SemanticModel?.GetDeclaredSymbol(step.Syntax) is not IMethodSymbol method) return null;
        if (method is { Name: "OnDeactivateAsync", IsOverride: true }) return Diagnostic.Create(MisuseRules.ChangeInDeactivation, location);
        if (DisposalOf(method, grain) is { } disposal) return Diagnostic.Create(MisuseRules.ChangeInDisposal, location, disposal.Name);

        // A constructor often keeps a delegate for later turns, for example in a dictionary of commands.
        return method.MethodKind == MethodKind.Constructor && !mayRunLater ? Diagnostic.Create(MisuseRules.ChangeInConstructor, location) : null;
    }

    /// <summary>Returns the member of a disposal interface that a method implements, or null. A grain method may also be named Dispose.</summary>
    static ISymbol? DisposalOf(IMethodSymbol method, INamedTypeSymbol grain)
    {
        var declared = grain.AllInterfaces
            .Where(contract => RoundTrip.SymbolRules.NameOf(contract) is "System.IDisposable" or "System.IAsyncDisposable")
            .SelectMany(contract => contract.GetMembers())
            .FirstOrDefault(member => SymbolEqualityComparer.Default.Equals(grain.FindImplementationForInterfaceMember(member), method));
        return declared ?? (method.OverriddenMethod is { } overridden ? DisposalOf(overridden, grain) : null);
    }
}
