using ActorCluster.Generator.Misuse;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>The code of a class that runs as a part of its workflow code, or of one step.</summary>
sealed class ReachedCode(ClassCode code, bool isStep)
{
    readonly HashSet<ISymbol> _symbols = new(SymbolEqualityComparer.Default);

    public List<IOperation> Operations { get; } = [];

    public static ReachedCode OfWorkflow(ClassCode code, IEnumerable<IMethodSymbol> entries)
    {
        var reached = new ReachedCode(code, isStep: false);
        foreach (var entry in entries) reached.Enter(entry);
        reached.Expand();
        return reached;
    }

    public static ReachedCode OfStep(ClassCode code, IOperation step)
    {
        var reached = new ReachedCode(code, isStep: true);
        reached.Enter(TargetOf(step is IDelegateCreationOperation creation ? creation.Target : step));
        reached.Expand();
        return reached;
    }

    public bool Contains(ISymbol function) => _symbols.Contains(function.OriginalDefinition);

    static ISymbol? TargetOf(IOperation function) => function switch
    {
        IAnonymousFunctionOperation lambda => lambda.Symbol,
        IMethodReferenceOperation group => group.Method,
        ILocalReferenceOperation variable => variable.Local,
        _ => null,
    };

    /// <summary>The framework and the context run a delegate for their caller, as in <c>Select</c>. Others may pass it to a step.</summary>
    static bool RunsInPlace(IOperation function) => function.Parent switch
    {
        IInvocationOperation { TargetMethod.MethodKind: MethodKind.DelegateInvoke } => true,
        IArgumentOperation { Parameter.OriginalDefinition.Type.TypeKind: TypeKind.Delegate, Parent: IInvocationOperation call } =>
            WorkflowSymbols.TakesWorkflowCode(call.TargetMethod)
            || (SymbolRules.IsFramework(call.TargetMethod.ContainingType) && ThreadEscapes.Describe(call, call.TargetMethod) is null),
        _ => false,
    };

    void Enter(ISymbol? symbol)
    {
        if (symbol is not null && code.BodyOf(symbol) is { } body && _symbols.Add(symbol.OriginalDefinition)) Operations.Add(body);
    }

    void Expand()
    {
        for (var i = 0; i < Operations.Count; i++) Follow(Operations[i]);
    }

    void Follow(IOperation operation)
    {
        if (operation is INameOfOperation or ILocalFunctionOperation) return;
        if (operation is IDelegateCreationOperation or ILocalReferenceOperation && !isStep && !RunsInPlace(operation)) return;
        Enter(TargetOf(operation) ?? UnstableInputs.MemberOf(operation));
        if (operation is IPropertyReferenceOperation reference) Enter(reference.Property.GetMethod);
        if (operation is not IAnonymousFunctionOperation) Operations.AddRange(operation.ChildOperations);
    }
}
