using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Delegates;

/// <summary>
/// Finds the delegates that a grain passes to something that calls them outside a turn. An object that the grain has created, or a part of its state,
/// usually calls back within the turn that uses it, so it counts only if its type is known not to.
/// </summary>
sealed class ForeignCallbacks(GrainCode code)
{
    static readonly string[] TypesWithThreads =
    [
        "System.Timers.Timer", "System.IO.FileSystemWatcher", "System.Diagnostics.Process", "System.IO.Ports.SerialPort",
        "System.ComponentModel.BackgroundWorker",
    ];

    /// <summary>Returns the name of what an operation passes delegates to, with the values that it passes, or null.</summary>
    public (string Receiver, IEnumerable<IOperation> Values)? Of(IOperation operation) => operation switch
    {
        IEventAssignmentOperation { Adds: true, EventReference: IEventReferenceOperation source } subscription
            when IsService(source) && !IsRemovedAgain(subscription, source.Event) => ($"the event {source.Event.Name}", [subscription.HandlerValue]),
        IAssignmentOperation { Target: IMemberReferenceOperation { Type.TypeKind: TypeKind.Delegate, Instance: { } owner } target } assignment
            and not ICompoundAssignmentOperation { OperatorKind: BinaryOperatorKind.Subtract }
            when IsService(owner) => (GrainSymbols.Display(target.Member), [assignment.Value]),
        IInvocationOperation or IObjectCreationOperation when !IsDisposedInScope(operation) && NameOf(operation) is { } name =>
            (name, operation.ChildOperations.OfType<IArgumentOperation>().Select(argument => argument.Value)),
        _ => null,
    };

    /// <summary>Returns whether the receiver of an operation's delegates is known to call them from a thread of its own.</summary>
    public static bool HasOwnThread(IOperation operation) => operation switch
    {
        IEventAssignmentOperation { EventReference: IEventReferenceOperation { Instance.Type: { } type } } => HasThreads(type),
        IInvocationOperation call when IsKnownToCallLater(call.TargetMethod) || BackgroundDelegates.KeepsCancellationCallback(call) => true,
        _ => BackgroundDelegates.NameOf(operation) is not null,
    };

    static bool HasThreads(ITypeSymbol type) => Array.Exists(TypesWithThreads, name => SymbolRules.IsAssignableTo(type, name));

    static bool IsDisposedInScope(IOperation registration) => GrainCode.AncestorsOf(registration)
        .TakeWhile(outer => outer is not (IBlockOperation or IExpressionStatementOperation))
        .Any(outer => outer is IUsingOperation or IUsingDeclarationOperation);

    /// <summary>A function that also removes its handler listens only while its own turn runs.</summary>
    static bool IsRemovedAgain(IOperation subscription, IEventSymbol subscribed) => GrainCode.FunctionAround(subscription).Descendants().Any(other =>
        other is IEventAssignmentOperation { Adds: false, EventReference: IEventReferenceOperation removed }
        && other.Syntax.SpanStart > subscription.Syntax.Span.End && SymbolEqualityComparer.Default.Equals(removed.Event, subscribed));

    static bool IsKnownToCallLater(IMethodSymbol method) => (SymbolRules.NameOf(method.ContainingType), method.Name)
        is ("System.Threading.ThreadPool", _)
        or ("System.TimeProvider", "CreateTimer")
        or ("System.Runtime.InteropServices.PosixSignalRegistration", "Create")
        || (method.Name is "OnChange" or "RegisterChangeCallback" or "RegisterPostEvictionCallback"
            && SymbolRules.IsFramework(method.ContainingType));

    static bool Subscribes(IMethodSymbol method) => method.Name is "On" or "OnChange" or "AddHandler" or "AddListener"
        || method.Name.StartsWith("Subscribe", StringComparison.Ordinal) || method.Name.StartsWith("Register", StringComparison.Ordinal);

    static IOperation? TargetOf(IInvocationOperation call) => call.TargetMethod.IsExtensionMethod ? call.Arguments[0].Value : call.Instance;

    string? NameOf(IOperation receiver)
    {
        if (BackgroundDelegates.NameOf(receiver) is { } name) return name;
        if (receiver is not IInvocationOperation { TargetMethod: var method } call) return null;
        var callsLater = HasOwnThread(call) || (Subscribes(method) && TargetOf(call) is { } target && IsService(target));
        return callsLater ? GrainSymbols.Display(method) : null;
    }

    bool IsService(IOperation value) => IsService(value, []);

    /// <summary>Returns whether a value is injected, static or known to have threads, or comes from such a value.</summary>
    bool IsService(IOperation value, HashSet<IOperation> visited) => visited.Add(value) && code.SourcesOf(value).Any(source => source switch
    {
        { Type: { } type } when HasThreads(type) => true,
        IParameterReferenceOperation { Parameter.ContainingSymbol: IMethodSymbol { MethodKind: MethodKind.Constructor } } => true,
        IMemberReferenceOperation { Instance: var owner } => owner is null || IsService(owner, visited),
        IAwaitOperation wait => IsService(wait.Operation, visited),
        ICoalesceOperation coalesce => IsService(coalesce.Value, visited),
        IInvocationOperation call => TargetOf(call) is { } target
            ? IsService(target, visited)
            : call.Type is { } result && SymbolRules.NameOf(result) == "System.IObservable",
        _ => false,
    });
}
