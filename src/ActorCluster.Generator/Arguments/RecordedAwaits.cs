using ActorCluster.Generator.Misuse;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Arguments;

/// <summary>
/// Finds code that waits for the result of a recorded call, in a delegate and in the project's methods that it uses. The runtime sees only that the
/// delegate is suspended, and not whether it had anything left to do.
/// </summary>
sealed class RecordedAwaits(Compilation compilation, CancellationToken ct)
{
    readonly SourceBodies _bodies = new(compilation, ct);

    public static bool IsCaller(IParameterSymbol parameter) => SymbolRules.NameOf(parameter.Type) == "ActorCluster.IGrainCaller";

    /// <summary>Returns an await that never ends although code follows it, or null.</summary>
    public IAwaitOperation? FindBlocking(IOperation function) => ReachedFrom(function).OfType<IAwaitOperation>()
        .FirstOrDefault(wait => !IsLast(wait) && ReachedFrom(wait.Operation).OfType<IInvocationOperation>().Any(HasRecordedResult));

    static bool HasRecordedResult(IInvocationOperation call)
    {
        var result = Awaitables.ResultOf(call.Type);
        if (result is null || result.SpecialType == SpecialType.System_Void) return false;
        if (SymbolRules.NameOf(result) == "Google.Protobuf.WellKnownTypes.Empty") return false;
        return GrainSymbols.IsGrainCall(call) || (ArgumentRules.IsOfRuntime(call.TargetMethod) && call.TargetMethod.Parameters.Any(IsCaller));
    }

    /// <summary>Returns whether its function does nothing after an operation.</summary>
    static bool IsLast(IOperation operation) => operation.Parent switch
    {
        null or IAnonymousFunctionOperation or ILocalFunctionOperation or IMethodBodyOperation => true,
        IExpressionStatementOperation or IReturnOperation or IConversionOperation => IsLast(operation.Parent),
        ISimpleAssignmentOperation { Target: IDiscardOperation } => IsLast(operation.Parent),
        IConditionalOperation branch => branch.Condition != operation && IsLast(branch),
        IBlockOperation block => block.Operations.SkipWhile(earlier => earlier != operation).Skip(1).All(DoesNothing) && IsLast(block),
        _ => false,
    };

    static bool DoesNothing(IOperation statement) => statement is ILocalFunctionOperation or IReturnOperation { ReturnedValue: null };

    /// <summary>Returns the operations of some code, and those of the asynchronous methods that it calls.</summary>
    IEnumerable<IOperation> ReachedFrom(IOperation code)
    {
        var visited = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
        var pending = new Stack<IOperation>([code]);
        while (pending.Count > 0)
        {
            foreach (var operation in pending.Pop().DescendantsAndSelf())
            {
                yield return operation;
                var method = (operation as IInvocationOperation)?.TargetMethod ?? (operation as IMethodReferenceOperation)?.Method;
                if (method is null || !(method.IsAsync || Awaitables.DepthOf(method.ReturnType) > 0)) continue;
                if (visited.Add(method.OriginalDefinition) && _bodies.Of(method) is { } body) pending.Push(body);
            }
        }
    }
}
