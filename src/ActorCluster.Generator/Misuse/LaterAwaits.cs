using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>Finds out whether a function can wait for something else after one of its operations.</summary>
static class LaterAwaits
{
    public static bool Follow(IOperation operation)
    {
        for (var step = operation; step.Parent is { } parent && !IsFunction(parent); step = parent)
        {
            if (parent is IReturnOperation { Kind: OperationKind.Return }) return AwaitsOnExit(parent);
            if (parent is ILoopOperation loop && loop.Body == step && (IsAwait(loop) || ContainsAwait(step))) return true;
            foreach (var next in SuccessorsOf(step, parent))
            {
                if (ContainsAwait(next)) return true;
                if (next.Kind is OperationKind.Return or OperationKind.Throw) return AwaitsOnExit(next);
                if (next is IBranchOperation { BranchKind: BranchKind.Break } && TargetOf(next) is { } left) return Follow(left);
            }
        }

        return AwaitsOnExit(operation);
    }

    /// <summary>The branches of a condition exclude one another, so only the condition itself has them as successors.</summary>
    static IEnumerable<IOperation> SuccessorsOf(IOperation step, IOperation parent) =>
        parent is IConditionalOperation or ISwitchOperation or ISwitchExpressionOperation && parent.ChildOperations.First() != step
            ? []
            : parent.ChildOperations.SkipWhile(child => child != step).Skip(1);

    static IOperation? TargetOf(IOperation leave) => ScopesOf(leave).FirstOrDefault(scope => scope is ILoopOperation or ISwitchOperation);

    static bool AwaitsOnExit(IOperation operation) => ScopesOf(operation).Any(scope => scope switch
    {
        ITryOperation { Finally: { } cleanup } => !cleanup.Syntax.Contains(operation.Syntax) && ContainsAwait(cleanup),
        IUsingOperation resource => resource.IsAsynchronous,
        IBlockOperation block => block.Operations.OfType<IUsingDeclarationOperation>()
            .Any(resource => resource.IsAsynchronous && resource.Syntax.SpanStart < operation.Syntax.SpanStart),
        _ => false,
    });

    static IEnumerable<IOperation> ScopesOf(IOperation operation)
    {
        for (var scope = operation.Parent; scope is not null && !IsFunction(scope); scope = scope.Parent) yield return scope;
    }

    static bool ContainsAwait(IOperation operation) =>
        !IsFunction(operation) && (IsAwait(operation) || operation.ChildOperations.Any(ContainsAwait));

    static bool IsAwait(IOperation operation) => operation switch
    {
        IAwaitOperation awaited => !IsCompleted(awaited.Operation),
        IForEachLoopOperation loop => loop.IsAsynchronous,
        IUsingOperation resource => resource.IsAsynchronous,
        IUsingDeclarationOperation resource => resource.IsAsynchronous,
        IReturnOperation result => IsPending(result.ReturnedValue),
        _ => false,
    };

    static bool IsCompleted(IOperation task) =>
        task is IPropertyReferenceOperation { Property.Name: "CompletedTask" } or IInvocationOperation { TargetMethod.Name: "FromResult" };

    /// <summary>Returning a task that has not completed is the same as awaiting it.</summary>
    static bool IsPending(IOperation? result) => result switch
    {
        IConversionOperation conversion => IsPending(conversion.Operand),
        IInvocationOperation call => GrainSymbols.IsTask(call.Type)
            && (call.TargetMethod is { IsAsync: true } or { Name: "Delay" or "WhenAll" or "WhenAny" } || GrainSymbols.IsGrainCall(call)),
        _ => false,
    };

    static bool IsFunction(IOperation operation) => operation is IAnonymousFunctionOperation or ILocalFunctionOperation;
}
