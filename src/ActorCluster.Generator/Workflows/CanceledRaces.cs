using ActorCluster.Generator.Misuse;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>
/// Finds work with <c>CancellationToken.None</c> after a race whose end the code has not checked. A cancellation ends a race too, and the runtime
/// cannot distinguish such work from a compensation. Each method takes whether a race is unchecked before some code, and returns that for its end.
/// </summary>
sealed class CanceledRaces(ClassCode code, SourceBodies bodies)
{
    const string Message = "A cancellation also ends Task.WhenAny, and sets IsCompleted, so a canceled instance would run this operation as "
        + "if the race had a result. Await the winner first, as in 'await await Task.WhenAny(…)'.";

    readonly Dictionary<(IOperation Body, bool IsUnchecked), bool> _functions = [];
    readonly List<Diagnostic> _found = [];
    bool _returnsUnchecked;

    public IEnumerable<Diagnostic> Check()
    {
        foreach (var body in code.FunctionsWithContext.Select(code.BodyOf).OfType<IOperation>()) AfterFunction(body, isUnchecked: false);
        return _found;
    }

    static bool IsProtected(IInvocationOperation call) => call.Arguments.Any(argument => IsNone(argument.Value))
        && (WorkflowSymbols.IsOperation(call.TargetMethod) || call.Arguments.Any(argument => WorkflowSymbols.IsContext(argument.Value.Type)));

    static bool IsNone(IOperation token) => token switch
    {
        IConversionOperation conversion => IsNone(conversion.Operand),
        IDefaultValueOperation or IPropertyReferenceOperation { Property.Name: "None" } =>
            token.Type is { } type && SymbolRules.NameOf(type) == "System.Threading.CancellationToken",
        _ => false,
    };

    /// <summary>With one task, <c>WhenAny</c> only hides its exception on purpose. No cancellation ends a race of protected operations.</summary>
    static bool IsCancelableRace(IOperation? task)
    {
        if (!WorkflowSymbols.IsWhenAny(task)) return false;
        var racers = task!.Descendants().Where(part => part.Type is { } type && GrainSymbols.IsTask(type) && part is not IConversionOperation)
            .Where(part => Races.ReceiverOf(part) == task)
            .ToList();
        return racers.Count == 0 || (racers.Count > 1 && !racers.TrueForAll(racer => CallOf(racer) is { } call && IsProtected(call)));
    }

    /// <summary>Returns the call that has created a task, also through a variable, or null.</summary>
    static IInvocationOperation? CallOf(IOperation? task) => task switch
    {
        IInvocationOperation { TargetMethod.Name: "ConfigureAwait" } configured => CallOf(configured.Instance),
        IConversionOperation conversion => CallOf(conversion.Operand),
        ILocalReferenceOperation variable => task.Ancestors().Last().Descendants().OfType<IVariableDeclaratorOperation>()
            .FirstOrDefault(declared => variable.RefersTo(declared.Symbol))?.Initializer?.Value as IInvocationOperation,
        _ => task as IInvocationOperation,
    };

    /// <summary>Returns whether a value of a condition shows that an operation has succeeded.</summary>
    static bool ShowsSuccess(IOperation condition, bool value) => condition switch
    {
        IUnaryOperation { OperatorKind: UnaryOperatorKind.Not } negation => ShowsSuccess(negation.Operand, !value),
        IBinaryOperation both when both.OperatorKind == (value ? BinaryOperatorKind.ConditionalAnd : BinaryOperatorKind.ConditionalOr) =>
            ShowsSuccess(both.LeftOperand, value) || ShowsSuccess(both.RightOperand, value),
        _ => value && condition is IPropertyReferenceOperation { Property.Name: "IsCompletedSuccessfully" },
    };

    bool AfterFunction(IOperation body, bool isUnchecked)
    {
        if (_functions.TryGetValue((body, isUnchecked), out var known)) return known;
        _functions[(body, isUnchecked)] = isUnchecked; // The function may be recursive.
        var outer = _returnsUnchecked;
        _returnsUnchecked = false;
        var after = After(body, isUnchecked) | _returnsUnchecked;
        _returnsUnchecked = outer;
        return _functions[(body, isUnchecked)] = after;
    }

    bool After(IOperation? operation, bool isUnchecked)
    {
        switch (operation)
        {
            case null or ILocalFunctionOperation or INameOfOperation:
                return isUnchecked;
            case IAnonymousFunctionOperation lambda:
                AfterFunction(lambda.Body, isUnchecked);
                return isUnchecked;
            case ITryOperation attempt:
                return After(attempt.Body, isUnchecked); // Its other blocks are where compensations belong.
            case IConditionalOperation branch:
                isUnchecked = After(branch.Condition, isUnchecked);
                return After(branch.WhenTrue, isUnchecked && !ShowsSuccess(branch.Condition, true))
                    | After(branch.WhenFalse, isUnchecked && !ShowsSuccess(branch.Condition, false));
            case ILoopOperation:
                return AfterAny(operation, AfterAny(operation, isUnchecked));
            case ISwitchOperation or ISwitchExpressionOperation:
                return AfterAny(operation, isUnchecked);
            case IReturnOperation or IThrowOperation:
                isUnchecked = AfterAll(operation, isUnchecked);
                _returnsUnchecked |= isUnchecked && operation is IReturnOperation;
                return false;
            case IAwaitOperation wait:
                isUnchecked = After(wait.Operation, isUnchecked);
                var awaited = CallOf(wait.Operation);
                if (WorkflowSymbols.IsWhenAny(awaited)) return isUnchecked || IsCancelableRace(awaited);
                return isUnchecked && awaited is not null && (IsProtected(awaited) || BodyOf(awaited) is not null);
            case IInvocationOperation call:
                return AfterCall(call, isUnchecked);
            case IPropertyReferenceOperation { Property.Name: "IsCanceled" or "IsCancellationRequested" }:
            case IPropertyReferenceOperation { Property.Name: "Result" or "Status", Instance.Type: { } owner } when GrainSymbols.IsTask(owner):
                return false;
            default:
                return AfterAll(operation, isUnchecked);
        }
    }

    bool AfterCall(IInvocationOperation call, bool isUnchecked)
    {
        var step = WorkflowSymbols.StepOf(call);
        foreach (var child in call.ChildOperations.Where(child => step is null || child != step.Parent)) isUnchecked = After(child, isUnchecked);
        var isWait = WorkflowSymbols.IsContext(call.TargetMethod.ContainingType) && step is null;
        if (isUnchecked && !isWait && IsProtected(call)) _found.Add(WorkflowRules.LostInRace.At(call, Message));
        if (call.TargetMethod.Name == "ThrowIfCancellationRequested") return false;
        if (BodyOf(call) is not { } body) return isUnchecked;

        // A helper that returns the task of an operation throws when its caller awaits that.
        var returnsOperation = !call.TargetMethod.IsAsync && body.Descendants().OfType<IReturnOperation>().Any(exit =>
            CallOf(exit.ReturnedValue) is { } returned && WorkflowSymbols.IsOperation(returned.TargetMethod) && !IsProtected(returned));
        return AfterFunction(body, isUnchecked) && !(returnsOperation && call.Parent is IAwaitOperation && !IsProtected(call));
    }

    bool AfterAll(IOperation operation, bool isUnchecked) =>
        operation.ChildOperations.Aggregate(isUnchecked, (before, child) => After(child, before));

    /// <summary>Any child can be skipped, so a check in one does not count for the others.</summary>
    bool AfterAny(IOperation operation, bool isUnchecked) =>
        operation.ChildOperations.Aggregate(isUnchecked, (before, child) => After(child, before) | before);

    IOperation? BodyOf(IInvocationOperation call) =>
        WorkflowSymbols.HoldsTask(call.Type) ? code.BodyOf(call.TargetMethod) ?? bodies.Of(call.TargetMethod) : null;
}
