using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Finds uses of <c>Task.WhenAny</c> that lose a signal, a failure or a cancellation.</summary>
static class Races
{
    public static Diagnostic? Check(IOperation operation, ClassCode code) => operation switch
    {
        IInvocationOperation call when AwaitsSignal(call.TargetMethod, code) && IsAbandoned(call) => WorkflowRules.LostInRace.At(
            call, "If this method loses, it keeps waiting and can consume a signal. Race the wait itself, or give it a token that you cancel."),
        IBinaryOperation { OperatorKind: BinaryOperatorKind.Equals or BinaryOperatorKind.NotEquals } comparison when IgnoresOutcome(comparison) =>
            WorkflowRules.LostInRace.At(comparison, "An operation also wins if it fails or the workflow is canceled. Await the winner."),
        _ => null,
    };

    /// <summary>Returns the operation that uses a value, also through an argument or a collection expression.</summary>
    public static IOperation? ReceiverOf(IOperation value) => value.Ancestors().FirstOrDefault(parent => !IsPartOfArgument(parent));

    /// <summary>A wait consumes a signal only while code awaits it. A method that has lost a race still does, unless a token ends the wait.</summary>
    static bool AwaitsSignal(IMethodSymbol method, ClassCode code) => code.BodyOf(method)?.Descendants().Any(part =>
        part is IAwaitOperation { Operation: IInvocationOperation { TargetMethod.Name: "WaitForSignal" or "WaitForKeyedSignal" } wait }
        && WorkflowSymbols.IsOperation(wait.TargetMethod)
        && !wait.Arguments.Any(argument => argument is { Parameter.Name: "cancellation", ArgumentKind: ArgumentKind.Explicit })) == true;

    /// <summary>A variable outside of loops can still be awaited.</summary>
    static bool IsAbandoned(IInvocationOperation wait)
    {
        if (ReceiverOf(wait) is not IVariableInitializerOperation { Parent: IVariableDeclaratorOperation variable }) return IsInRace(wait);
        return wait.Ancestors().OfType<ILoopOperation>().Any() && wait.UsesOf(variable.Symbol).Any(IsInRace);
    }

    static bool IgnoresOutcome(IBinaryOperation comparison)
    {
        var operands = comparison.ChildOperations.Select(operand => operand is IConversionOperation conversion ? conversion.Operand : operand);
        if (!operands.All(operand => WorkflowSymbols.HoldsTask(operand.Type))) return false;
        var uses = operands.OfType<ILocalReferenceOperation>().SelectMany(task => comparison.UsesOf(task.Local)).ToList();
        return uses.Exists(IsInRace) && uses.TrueForAll(use => IsInRace(use) || ReceiverOf(use) is IBinaryOperation);
    }

    static bool IsInRace(IOperation task) => WorkflowSymbols.IsWhenAny(ReceiverOf(task));

    static bool IsPartOfArgument(IOperation operation) => operation
        is IArgumentOperation or IConversionOperation or ICollectionExpressionOperation or IArrayInitializerOperation or IArrayCreationOperation;
}
