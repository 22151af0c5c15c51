using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Delegates;

/// <summary>Recognizes the tasks that run on <c>TaskScheduler.Current</c>, and the code that blocks on them.</summary>
sealed class ScheduledTasks(GrainCode code)
{
    const string Tasks = "System.Threading.Tasks";

    /// <summary>Returns whether a class has its own scheduler. It must agree with <c>UseGrainSchedulerAttribute.AppliesTo</c>.</summary>
    public static bool HasScheduler(INamedTypeSymbol grain) =>
        SymbolRules.Hierarchy(grain).Concat<ISymbol>(SymbolRules.Hierarchy(grain).Select(level => level.ContainingAssembly))
            .SelectMany(place => GrainSymbols.AttributesOf(place, "ActorCluster.Grains.UseGrainSchedulerAttribute"))
            .FirstOrDefault()?.ConstructorArguments.FirstOrDefault().Value is true;

    public static IEnumerable<IOperation> ArgumentsOf(IOperation call) =>
        call.ChildOperations.OfType<IArgumentOperation>().Select(argument => argument.Value);

    /// <summary>Returns the name of the method with which an operation gives a delegate to the current scheduler, or null.</summary>
    public string? StarterOf(IOperation operation)
    {
        var name = operation switch
        {
            IInvocationOperation { TargetMethod: { Name: "ContinueWith" } method } when IsOfTasks(method) => method.Name,
            IInvocationOperation
            {
                TargetMethod: { Name: "StartNew" or "ContinueWhenAll" or "ContinueWhenAny" } method,
                Instance: IPropertyReferenceOperation { Property: var factory },
            } when IsOfTasks(factory) => method.Name,
            IObjectCreationOperation { Type.Name: "Task", Constructor: { } constructor } when IsOfTasks(constructor) && IsStarted(operation) =>
                "Task.Start",
            _ => null,
        };
        return name is not null && !ArgumentsOf(operation).Any(ChoosesThread) ? name : null;
    }

    /// <summary>
    /// Returns the starter of a continuation for which an operation waits in vain, or null. Blocked code runs only the tasks that it has started
    /// since its last await.
    /// </summary>
    public string? BlockedOn(IOperation operation) =>
        TasksBlockedOn(operation).OfType<ILocalReferenceOperation>().Select(task => EarlierStarterOf(task, operation))
            .FirstOrDefault(starter => starter is not null);

    static bool IsOfTasks(ISymbol member) => SymbolNames.NamespaceOf(member) == Tasks;

    static bool ChoosesThread(IOperation argument) => argument.Type is { } type && SymbolNames.NamespaceOf(type) == Tasks && type.Name switch
    {
        "TaskScheduler" => argument is not IPropertyReferenceOperation { Property: { Name: "Current", IsStatic: true } },
        "TaskCreationOptions" or "TaskContinuationOptions" =>
            argument.ConstantValue.Value is not int options || (options & (int)TaskCreationOptions.LongRunning) != 0,
        _ => false,
    };

    static IEnumerable<IOperation> TasksBlockedOn(IOperation operation) => operation switch
    {
        IPropertyReferenceOperation { Property: { Name: "Result" } result, Instance: { } task } when IsOfTasks(result) => [task],
        IInvocationOperation { TargetMethod.Name: "GetResult", Instance: { } awaiter } => awaiter.Descendants(),
        IInvocationOperation { TargetMethod: { Name: "Wait" or "WaitAll" } method } when IsOfTasks(method) => operation.Descendants(),
        _ => [],
    };

    bool IsStarted(IOperation created) => code.Operations.Exists(other =>
        other is IInvocationOperation { TargetMethod.Name: "Start", Instance: { } task }
        && !ArgumentsOf(other).Any(ChoosesThread) && code.SourcesOf(task).Contains(created));

    /// <summary>The task of <c>StartNew</c> is queued immediately, so it runs during the await. A continuation can be pending after it.</summary>
    string? EarlierStarterOf(ILocalReferenceOperation task, IOperation wait)
    {
        var function = GrainCode.FunctionAround(wait);
        if (code.SourcesOf(task).ToList() is not { Count: 1 } sources || GrainCode.FunctionAround(sources[0]) != function) return null;
        var source = sources[0];
        if (StarterOf(source) is not { } starter || !starter.StartsWith("Continue", StringComparison.Ordinal)) return null;
        var between = function.Descendants()
            .Where(other => other.Syntax.SpanStart >= source.Syntax.Span.End && other.Syntax.Span.End <= wait.Syntax.SpanStart).ToList();

        // Code that has used the task or one of its antecedents meanwhile may know that it has ended.
        var related = source.Descendants().Append(task).Where(part => GrainSymbols.IsTask(part.Type)).Select(GrainCode.VariableOf).OfType<ISymbol>();
        var isUsed = between.Select(GrainCode.VariableOf).Intersect(related, SymbolEqualityComparer.Default).Any();
        return !isUsed && between.Exists(other => other is IAwaitOperation && GrainCode.FunctionAround(other) == function) ? starter : null;
    }
}
