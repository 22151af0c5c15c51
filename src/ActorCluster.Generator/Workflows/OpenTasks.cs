using ActorCluster.Generator.Misuse;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Recognizes tasks that workflow code reads before it has awaited or checked them. It follows the order of the source code.</summary>
static class OpenTasks
{
    /// <summary>Returns whether <c>Result</c> or <c>GetResult</c> is used on a task that may not have completed.</summary>
    public static bool IsReadBy(IOperation read) => read.ChildOperations.FirstOrDefault() switch
    {
        IInvocationOperation { TargetMethod.Name: "GetAwaiter" or "ConfigureAwait" } awaiter => IsReadBy(awaiter),
        IInvocationOperation { TargetMethod.Name: "FromResult" } or IAwaitOperation => false,
        IInvocationOperation call when StartsTask(call) => true,
        ILocalReferenceOperation task when IsStartedHere(task) => !task.UsesOf(task.Local).Any(use => Precedes(use, task) && Settles(use, task)),

        // Another method may have awaited it.
        IFieldReferenceOperation or IPropertyReferenceOperation { Instance: null or IInstanceReferenceOperation } or null => false,
        IParameterReferenceOperation { Parameter.ContainingSymbol: not IMethodSymbol { MethodKind: MethodKind.LambdaMethod } } => false,
        var task => !FollowsWait(task) && !TakesTasks(task),
    };

    static bool StartsTask(IOperation? value) => value is IInvocationOperation { TargetMethod: { Name: not "FromResult" } method }
        && GrainSymbols.IsTask(method.OriginalDefinition.ReturnType);

    static bool IsStartedHere(ILocalReferenceOperation task) => task.Ancestors().Last().Descendants().Any(part =>
        part is IVariableDeclaratorOperation variable && task.RefersTo(variable.Symbol) && StartsTask(variable.Initializer?.Value));

    static bool Settles(IOperation use, IOperation read) => Races.ReceiverOf(use) switch
    {
        IAwaitOperation or IBinaryOperation or IIsPatternOperation => true,
        IPropertyReferenceOperation property => ChecksStatus(property),
        IInvocationOperation call when WorkflowSymbols.IsWhenAny(call) || call.TargetMethod.Name == "GetAwaiter" => false,
        _ => FollowsWait(read),
    };

    /// <summary>An await of anything but a new operation may have been the wait for this task.</summary>
    static bool FollowsWait(IOperation read) => read.Ancestors().Last().Descendants().Any(part => Precedes(part, read) && part switch
    {
        IAwaitOperation wait => !(wait.Operation is IInvocationOperation call && WorkflowSymbols.IsOperation(call.TargetMethod)),
        IInvocationOperation call => call.TargetMethod.Name is "WaitUntil" or "FromResult" or "SetResult" or "TrySetResult",
        _ => part is IPropertyReferenceOperation property && ChecksStatus(property),
    });

    static bool TakesTasks(IOperation read) => read.Ancestors().Last().Descendants()
        .Any(part => part is IParameterReferenceOperation { Parameter: var parameter } && WorkflowSymbols.HoldsTask(parameter.Type)
            && parameter.ContainingSymbol is not IMethodSymbol { MethodKind: MethodKind.LambdaMethod });

    static bool ChecksStatus(IPropertyReferenceOperation reference) =>
        reference.Property.Name is "IsCompleted" or "IsCompletedSuccessfully" or "Status" && GrainSymbols.IsTask(reference.Property.ContainingType);

    static bool Precedes(IOperation first, IOperation second) => first.Syntax.Span.End <= second.Syntax.SpanStart;
}
