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

    /// <summary>Returns the starter of a task on which an operation blocks without being able to run it inline, or null.</summary>
    public string? BlockedOn(IOperation operation) => operation switch
    {
        IPropertyReferenceOperation { Property: { Name: "Result" } result, Instance: { } task } when IsOfTasks(result) =>
            Awaited(task, operation, inlines: true),
        IInvocationOperation { TargetMethod.Name: "GetResult", Instance: IInvocationOperation { Instance: { } task } } =>
            Awaited(task, operation, inlines: true),
        IInvocationOperation { TargetMethod: { Name: "Wait" or "WaitAll" or "WaitAny" } method } wait when IsOfTasks(method) =>
            TasksOf(wait).Select(task => Awaited(task, wait, Inlines(wait))).FirstOrDefault(name => name is not null),
        _ => null,
    };

    static bool IsOfTasks(ISymbol member) => SymbolNames.NamespaceOf(member) == Tasks;

    static bool ChoosesThread(IOperation argument) => argument.Type is { } type && SymbolNames.NamespaceOf(type) == Tasks && type.Name switch
    {
        "TaskScheduler" => argument is not IPropertyReferenceOperation { Property: { Name: "Current", IsStatic: true } },
        "TaskCreationOptions" or "TaskContinuationOptions" =>
            argument.ConstantValue.Value is not int options || (options & (int)TaskCreationOptions.LongRunning) != 0,
        _ => false,
    };

    /// <summary>.NET runs a queued task on the waiting thread only if the wait has no limit.</summary>
    static bool Inlines(IInvocationOperation wait) => wait.TargetMethod.Name != "WaitAny" && ArgumentsOf(wait).All(argument =>
        argument.Type?.Name is not ("Int32" or "TimeSpan" or "CancellationToken")
        || argument is { ConstantValue.Value: -1 } or IMemberReferenceOperation { Member.Name: "InfiniteTimeSpan" or "None" });

    static IEnumerable<IOperation> TasksOf(IInvocationOperation call) => call.Instance is { } task
        ? [task]
        : ArgumentsOf(call).SelectMany(argument => argument.DescendantsAndSelf())
            .Where(part => GrainSymbols.IsTask(part.Type) && GrainCode.FunctionAround(part) == GrainCode.FunctionAround(call))
            .Where(part => part.Parent is not IInvocationOperation);

    bool IsStarted(IOperation created) => code.Operations.Exists(other =>
        other is IInvocationOperation { TargetMethod.Name: "Start", Instance: { } task }
        && !ArgumentsOf(other).Any(ChoosesThread) && code.SourcesOf(task).Contains(created));

    string? Awaited(IOperation task, IOperation wait, bool inlines)
    {
        while (task is IConversionOperation conversion) task = conversion.Operand;
        if (task is ILocalReferenceOperation local ? MayHaveEnded(local, wait) : GrainCode.VariableOf(task) is not null) return null;
        if (code.SourcesOf(task).ToList() is not { Count: 1 } sources) return null;
        var source = sources[0];
        if (GrainCode.FunctionAround(source) != GrainCode.FunctionAround(wait)) return null;
        if (StarterOf(source) is { } starter) return inlines && starter is "StartNew" or "Task.Start" ? null : starter;

        // Following only earlier assignments ends the recursion for a variable that is assigned a task derived from itself.
        if (source != task && source.Syntax.Span.End > task.Syntax.SpanStart) return null;
        return source is IInvocationOperation { TargetMethod: { Name: "ConfigureAwait" or "Unwrap" or "WhenAll" or "WhenAny" } method } derived
            ? TasksOf(derived).Select(inner => Awaited(inner, wait, inlines && method.Name == "ConfigureAwait")).FirstOrDefault(n => n is not null)
            : null;
    }

    /// <summary>Code that has awaited something since it started a task, or that checks the task's status, may not block at all.</summary>
    static bool MayHaveEnded(ILocalReferenceOperation task, IOperation wait) => GrainCode.FunctionAround(wait).Descendants().Any(other =>
        other.Syntax.SpanStart > task.Local.Locations[0].SourceSpan.Start && other.Syntax.SpanStart < wait.Syntax.SpanStart
        && (other is IAwaitOperation
            || (other is IPropertyReferenceOperation { Property.Name: "IsCompleted" or "IsCompletedSuccessfully" or "Status" } status
                && SymbolEqualityComparer.Default.Equals(GrainCode.VariableOf(status.Instance), task.Local))));
}
