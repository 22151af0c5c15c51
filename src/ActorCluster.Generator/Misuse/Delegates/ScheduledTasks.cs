using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Delegates;

/// <summary>Recognizes the tasks that run on <c>TaskScheduler.Current</c>.</summary>
sealed class ScheduledTasks(GrainCode code)
{
    const string Tasks = "System.Threading.Tasks";

    /// <summary>Returns whether a class has its own scheduler. It must agree with <c>UseGrainSchedulerAttribute.AppliesTo</c>.</summary>
    public static bool HasScheduler(INamedTypeSymbol grain) =>
        SymbolRules.Hierarchy(grain).Concat<ISymbol>(SymbolRules.Hierarchy(grain).Select(level => level.ContainingAssembly))
            .SelectMany(place => GrainSymbols.AttributesOf(place, "ActorCluster.Grains.UseGrainSchedulerAttribute"))
            .FirstOrDefault()?.ConstructorArguments.FirstOrDefault().Value is not false;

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

    public static bool IsOfTasks(ISymbol member) => SymbolNames.NamespaceOf(member) == Tasks;

    public static bool ChoosesThread(IOperation argument) => argument.Type is { } type && SymbolNames.NamespaceOf(type) == Tasks && type.Name switch
    {
        "TaskScheduler" => argument is not IPropertyReferenceOperation { Property: { Name: "Current", IsStatic: true } },
        "TaskCreationOptions" or "TaskContinuationOptions" =>
            argument.ConstantValue.Value is not int options || (options & (int)TaskCreationOptions.LongRunning) != 0,
        _ => false,
    };

    bool IsStarted(IOperation created) => code.Operations.Exists(other =>
        other is IInvocationOperation { TargetMethod.Name: "Start", Instance: { } task }
        && !ArgumentsOf(other).Any(ChoosesThread) && code.SourcesOf(task).Contains(created));
}
