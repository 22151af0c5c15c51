using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Delegates;

/// <summary>Finds code that blocks on a task which its own function has given to the grain's scheduler.</summary>
sealed class BlockingWaits(GrainCode code, ScheduledTasks tasks)
{
    /// <summary>Returns the name of the method that has started a task for which an operation waits in vain, or null.</summary>
    public string? StarterAwaitedBy(IOperation wait) =>
        (from value in ValuesBlockedOn(wait)
         let path = new List<IOperation>()
         from task in PartsOf(value, wait, path).ToList()
         let starter = tasks.StarterOf(task)
         where starter is not null && !MayHaveEnded(task, starter, path, wait)
         select starter).FirstOrDefault();

    static IEnumerable<IOperation> ValuesBlockedOn(IOperation operation) => operation switch
    {
        IPropertyReferenceOperation { Property: { Name: "Result" } result, Instance: { } task } when ScheduledTasks.IsOfTasks(result) => [task],
        IInvocationOperation { TargetMethod.Name: "GetResult", Instance: { } awaiter } => [awaiter],
        IInvocationOperation { TargetMethod: { Name: "Wait" or "WaitAll" } method } call when ScheduledTasks.IsOfTasks(method) && !Polls(call) =>
            InputsOf(call),
        _ => [],
    };

    static bool Polls(IInvocationOperation wait) => ScheduledTasks.ArgumentsOf(wait).Any(timeout => timeout.ConstantValue.Value is 0);

    static IEnumerable<IOperation> InputsOf(IInvocationOperation call) =>
        call.Instance is { } instance ? [instance] : ScheduledTasks.ArgumentsOf(call);

    /// <summary>
    /// Code that has used the task may know that it has ended. During an await, the task of <c>StartNew</c> runs, because it is queued immediately,
    /// and a continuation runs if the code awaits its antecedent.
    /// </summary>
    static bool MayHaveEnded(IOperation task, string starter, List<IOperation> path, IOperation wait)
    {
        var function = GrainCode.FunctionAround(wait);
        var between = function.Descendants()
            .Where(other => other.Syntax.SpanStart >= task.Syntax.Span.End && other.Syntax.Span.End <= wait.Syntax.SpanStart).ToList();
        var used = between.Except(path).Where(use => use.Parent is not IInvocationOperation { TargetMethod.Name: "Start" or "Add" })
            .Select(GrainCode.VariableOf).OfType<ISymbol>().ToList();
        if (UsesAny(path.OfType<ILocalReferenceOperation>())) return true;
        var antecedents = task.Descendants().Where(part => GrainSymbols.IsTask(part.Type));
        return between.Exists(other => other is IAwaitOperation && GrainCode.FunctionAround(other) == function)
            && (!starter.StartsWith("Continue", StringComparison.Ordinal) || UsesAny(antecedents));

        bool UsesAny(IEnumerable<IOperation> values) => values.Select(GrainCode.VariableOf).Intersect(used, SymbolEqualityComparer.Default).Any();
    }

    /// <summary>Returns a task or a collection of tasks, and the values from which it comes. It adds each of them to a path.</summary>
    IEnumerable<IOperation> PartsOf(IOperation value, IOperation wait, List<IOperation> path)
    {
        if (path.Contains(value)) return [];
        path.Add(value);
        var parts = value switch
        {
            ILocalReferenceOperation variable => ValuesOf(variable, wait),
            IAnonymousFunctionOperation selector => selector.Descendants().OfType<IReturnOperation>()
                .Where(result => GrainCode.FunctionAround(result) == selector).SelectMany(result => result.ChildOperations),
            IInvocationOperation { TargetMethod.Name: "Select" } call => ScheduledTasks.ArgumentsOf(call).Skip(1),
            IInvocationOperation { TargetMethod.Name: "GetAwaiter" or "ConfigureAwait" or "Unwrap" or "WhenAll" or "ToArray" or "ToList" } call =>
                InputsOf(call),
            IConversionOperation or IDelegateCreationOperation or IArrayCreationOperation or IArrayInitializerOperation
                or ICollectionExpressionOperation or ISpreadOperation => value.ChildOperations,
            _ => [],
        };
        return parts.SelectMany(part => PartsOf(part, wait, path)).Prepend(value);
    }

    /// <summary>Returns the only value of a variable and the elements that are added to it, if the waiting function has computed them.</summary>
    IEnumerable<IOperation> ValuesOf(ILocalReferenceOperation variable, IOperation wait)
    {
        var added = code.Operations.OfType<IInvocationOperation>()
            .Where(call => call.TargetMethod.Name == "Add")
            .Where(call => SymbolEqualityComparer.Default.Equals(GrainCode.VariableOf(call.Instance), variable.Local))
            .SelectMany(ScheduledTasks.ArgumentsOf);
        return code.SourcesOf(variable).ToList() is { Count: 1 } sources
            ? sources.Concat(added).Where(value => GrainCode.FunctionAround(value) == GrainCode.FunctionAround(wait))
            : [];
    }
}
