using ActorCluster.Generator.Misuse.Delegates;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>Recognizes delegates that can run after the turn that created them.</summary>
static class BackgroundDelegates
{
    const string RunInBackground = "RunInBackground";

    /// <summary>Returns the call or object creation that takes a lambda or a method group as an argument, or null.</summary>
    public static IOperation? ReceiverOf(IOperation function) => function.Parent switch
    {
        IDelegateCreationOperation or IConversionOperation => ReceiverOf(function.Parent),
        IArgumentOperation argument => argument.Parent,
        _ => null,
    };

    /// <summary>Returns the name of a receiver that runs its delegate in the background, or null. An awaited task is a part of its turn.</summary>
    public static string? NameOf(IOperation? receiver) => receiver switch
    {
        IInvocationOperation { TargetMethod: { Name: RunInBackground } method } when StateChanges.IsInherited(method) => RunInBackground,
        IInvocationOperation { TargetMethod: var method } when StartsTask(method) && IsNotAwaited(receiver) => GrainSymbols.Display(method),
        IObjectCreationOperation when SymbolRules.NameOf(receiver.Type) == "System.Threading.Timer" => "a Timer",
        IObjectCreationOperation when SymbolRules.NameOf(receiver.Type) == "System.Threading.Thread" && !JoinsThread(receiver) => "a Thread",
        _ => null,
    };

    /// <summary>Returns whether a receiver runs its delegate after the current turn: in the background, or as a timer's tick or a handler.</summary>
    public static bool RunsLater(IOperation receiver)
    {
        if (NameOf(receiver) is not null || KeepsCancellationCallback(receiver)) return true;
        if (receiver is not IInvocationOperation { TargetMethod: var method } || !StateChanges.IsInherited(method)) return false;
        if (method.Name.StartsWith("On", StringComparison.Ordinal)) return true;
        return method.Name == "StartTimer" && !method.Parameters.Any(RecordsCall);
    }

    /// <summary>Returns how the delegate of a named receiver can change the state.</summary>
    public static string FixFor(string name) => name == RunInBackground
        ? "Make the change inside work.RunTurnAsync."
        : "Use StartTimer, or call a method of the grain through a reference.";

    /// <summary>Returns how the delegate of a named receiver gets a turn.</summary>
    public static string TurnFor(string name) => name == RunInBackground ? "Move that code into work.RunTurnAsync." : FixFor(name);

    /// <summary>A registration in a local variable is disposed within its turn.</summary>
    public static bool KeepsCancellationCallback(IOperation receiver) =>
        receiver is IInvocationOperation { TargetMethod: { Name: "Register" or "UnsafeRegister" } method }
        && SymbolRules.NameOf(method.ContainingType) == "System.Threading.CancellationToken" && IsNotAwaited(receiver);

    static bool RecordsCall(IParameterSymbol parameter) =>
        parameter.Type is INamedTypeSymbol { DelegateInvokeMethod: { } signature } && GrainSymbols.RecordsCalls(signature);

    static bool StartsTask(IMethodSymbol method) =>
        method.Name is "Run" or "StartNew" or "ContinueWith" && SymbolNames.NamespaceOf(method) == "System.Threading.Tasks";

    /// <summary>A task in a local variable, an argument or a result is probably awaited. One in a field is kept for a later turn.</summary>
    static bool IsNotAwaited(IOperation task) => task.Parent switch
    {
        IExpressionStatementOperation => true,
        IAssignmentOperation { Target: IDiscardOperation or IMemberReferenceOperation } assignment =>
            assignment.Parent is not IAwaitOperation && !IsAwaitedLater(assignment),
        IConversionOperation or IArgumentOperation { Parameter.ContainingSymbol.Name: "Unwrap" } => IsNotAwaited(task.Parent),
        IInvocationOperation { TargetMethod.Name: "ConfigureAwait" or "ContinueWith" or "Unwrap" } => IsNotAwaited(task.Parent),
        _ => false,
    };

    /// <summary>A field can also keep a task that its own turn awaits.</summary>
    static bool IsAwaitedLater(IAssignmentOperation assignment) => assignment.Target is IMemberReferenceOperation { Member: var member }
        && GrainCode.FunctionAround(assignment).Descendants().OfType<IAwaitOperation>()
            .Where(wait => wait.Syntax.SpanStart > assignment.Syntax.Span.End).SelectMany(wait => wait.Descendants())
            .Any(part => SymbolEqualityComparer.Default.Equals((part as IMemberReferenceOperation)?.Member, member));

    static bool JoinsThread(IOperation operation) => operation.Parent is { } parent
        ? JoinsThread(parent)
        : operation.Descendants().Any(part => part is IInvocationOperation { TargetMethod: { Name: "Join", ContainingType.Name: "Thread" } });
}
