using ActorCluster.Generator.Misuse;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Finds operations that clean up after a cancellation, but that the same cancellation skips because they have no token.</summary>
sealed class SkippedCompensations(ClassCode code, SourceBodies bodies)
{
    readonly HashSet<IOperation> _visited = [];

    public IEnumerable<Diagnostic> Check()
    {
        if (!code.Operations.Any(operation => WorkflowSymbols.IsContext(operation.Type)) || ContinuesAfterCancellation(code.Type)) return [];
        var clauses = code.Operations.OfType<ITryOperation>().SelectMany(CanceledPaths.BlocksOf)
            .Select(block => (Code: (IOperation?)block, Name: block.Parent is ITryOperation ? "a finally block" : "a catch block"));
        var disposals = code.Type.GetMembers("DisposeAsync").Select(method => (Code: code.BodyOf(method), Name: "DisposeAsync"));
        return
            from cleanup in clauses.Concat(disposals)
            from call in CallsIn(cleanup.Code)
            where LacksToken(call)
            select WorkflowRules.SkippedCompensation.At(call, GrainSymbols.Display(call.TargetMethod), cleanup.Name);
    }

    static bool ContinuesAfterCancellation(INamedTypeSymbol? type) => type is not null
        && (ContinuesAfterCancellation(type.ContainingType) || GrainSymbols.AttributesOf(type, WorkflowSymbols.Namespace + ".WorkflowAttribute")
            .SelectMany(attribute => attribute.NamedArguments).Any(option => option is { Key: "StaysCanceled", Value.Value: false }));

    /// <summary>A helper that takes the same optional token as an operation passes it on, so it needs one too.</summary>
    static bool LacksToken(IInvocationOperation call) => call.Arguments.Any(argument => IsOptionalToken(argument.Parameter) && IsNull(argument.Value))
        && (WorkflowSymbols.IsOperation(call.TargetMethod) || call.Arguments.Any(argument => WorkflowSymbols.IsContext(argument.Value.Type)));

    static bool IsOptionalToken(IParameterSymbol? parameter) =>
        parameter?.Type is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } nullable
        && SymbolRules.NameOf(nullable.TypeArguments[0]) == "System.Threading.CancellationToken";

    /// <summary>The literal <c>default</c> is null here, unlike <c>default(CancellationToken)</c>.</summary>
    static bool IsNull(IOperation token) => token switch
    {
        IConversionOperation conversion => IsNull(conversion.Operand),
        IDefaultValueOperation => token.Type?.Name != "CancellationToken",
        _ => token.ConstantValue is { HasValue: true, Value: null },
    };

    static bool Refers(IOperation? value, ISymbol variable) =>
        value is not null && SymbolEqualityComparer.Default.Equals(StepCaptures.VariableOf(value), variable);

    static bool AddsItem(IMethodSymbol method) =>
        method.Name is "Push" or "Enqueue" or "Insert" || method.Name.StartsWith("Add", StringComparison.Ordinal);

    /// <summary>Returns the calls that some code makes during a cancellation, also through helpers and through delegates that it has kept.</summary>
    IEnumerable<IInvocationOperation> CallsIn(IOperation? operation)
    {
        if (operation is null or ILocalFunctionOperation or INameOfOperation || !_visited.Add(operation)) return [];
        var step = WorkflowSymbols.StepOf(operation);
        var parts = CanceledPaths.ChildrenOf(operation).Where(child => step is null || child != step.Parent).Concat(ReachedFrom(operation));
        return operation is IInvocationOperation call ? parts.SelectMany(CallsIn).Prepend(call) : parts.SelectMany(CallsIn);
    }

    IEnumerable<IOperation> ReachedFrom(IOperation use) => use switch
    {
        IInvocationOperation call when WorkflowSymbols.HoldsTask(call.Type) => BodyOf(call.TargetMethod),
        IMethodReferenceOperation group => BodyOf(group.Method),
        _ when StepCaptures.VariableOf(use) is { } variable =>
            code.Operations.SelectMany(other => ValuesGivenTo(variable, other)).SelectMany(DelegatesIn),
        _ => [],
    };

    IEnumerable<IOperation> BodyOf(IMethodSymbol function) => (code.BodyOf(function) ?? bodies.Of(function)) is { } body ? [body] : [];

    /// <summary>Returns what an operation stores in a variable, or in the object that it holds, such as a stack of compensations.</summary>
    static IEnumerable<IOperation> ValuesGivenTo(ISymbol variable, IOperation operation) => operation switch
    {
        IVariableDeclaratorOperation { Initializer: { } initializer } local when SymbolEqualityComparer.Default.Equals(local.Symbol, variable) =>
            [initializer.Value],
        IAssignmentOperation assignment when Refers(Mutations.RootOf(assignment.Target), variable) => [assignment.Value],
        IInvocationOperation call when Refers(call.Instance, variable) && AddsItem(call.TargetMethod) => call.Arguments,
        _ => [],
    };

    /// <summary>A delegate that a method has consumed, such as the selector of <c>Select</c>, is not a part of the method's result.</summary>
    static IEnumerable<IOperation> DelegatesIn(IOperation value) => value switch
    {
        IDelegateCreationOperation => [value],
        IInvocationOperation { Parent: not IObjectOrCollectionInitializerOperation } => [],
        _ => value.ChildOperations.SelectMany(DelegatesIn),
    };
}
