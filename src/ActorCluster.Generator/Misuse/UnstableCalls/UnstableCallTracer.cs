using ActorCluster.Generator.Arguments;
using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.Misuse.Tracing;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.UnstableCalls;

/// <summary>A grain call that depends on the clock or on randomness.</summary>
/// <param name="Site">The innermost expression of the grain's class, or of a base class, that causes the call.</param>
/// <param name="Callee">The method that is called.</param>
/// <param name="Input">The member that reads the clock or is random.</param>
/// <param name="IsIdentity">Whether the input selects the grain, instead of reaching an argument.</param>
sealed record UnstableCall(SyntaxNode Site, IMethodSymbol Callee, ISymbol Input, bool IsIdentity);

/// <summary>Follows the clock and randomness to the grain calls of a class. Each handler starts without knowledge of the others.</summary>
sealed partial class UnstableCallTracer : CodeTracer
{
    /// <summary>Bounds the work that one call of a large service can cause.</summary>
    const int MaxCallDepth = 8;

    readonly Implementations _implementations;
    readonly List<UnstableCall> _calls = [];

    /// <summary>The delegates that the constructors pass to <c>On</c>, <c>OnEvent</c> and their like.</summary>
    readonly List<Closure> _registered = [];

    bool _isReentrant;

    public UnstableCallTracer(INamedTypeSymbol grain, ProjectCode project) : base(grain, project) => _implementations = project.Implementations;

    public List<UnstableCall> FindCalls()
    {
        foreach (var constructor in SymbolRules.Hierarchy(GrainClass).SelectMany(level => level.InstanceConstructors)) Run(constructor);
        _calls.Clear();

        var handlers = RepeatRules.RepeatedMethodsOf(GrainClass).Select(OverrideOf)
            .Concat(_registered.Select(closure => closure.Function))
            .Distinct<IMethodSymbol>(SymbolEqualityComparer.Default)
            .Where(handler => !RepeatRules.HasOneRun(handler))
            .ToList();
        foreach (var handler in handlers) Run(handler);
        return _calls;
    }

    /// <summary>It is unknown which of several implementations the application injects.</summary>
    protected override List<T> ImplementationsOf<T>(T member) => base.ImplementationsOf(member) is { Count: 1 } only ? only : [member];

    protected override TracedValue Dispatch(IOperation call, IMethodSymbol method, TracedValue target, TracedValue[] arguments)
    {
        if (method.MethodKind == MethodKind.DelegateInvoke) return Invoke(target, arguments);
        if (call is IInvocationOperation invocation && target != Memory.Grain && CallsGrain(invocation))
        {
            Check(invocation, target, arguments);
            return Memory.New();
        }

        if (method.MethodKind == MethodKind.Constructor) return CallConstructor(call, method, target, arguments);
        if (Bodies.Of(method) is not null) return Follow(call, method, target, arguments);
        if (GrainSymbols.IsReference(method.ReturnType) && !LibraryCall.IsContainer(method.ContainingType))
            return DerivedFrom(OwnInputOf(TracedValue.AnyOf(arguments)));

        // The runtime records the calls of a delegate, or runs it in a transaction or in a later turn.
        if (BackgroundDelegates.RunsLater(call) || (ArgumentRules.IsOfRuntime(method) && !LibraryCall.IsContainer(method.ContainingType)))
        {
            if (StateChanges.IsInherited(method) && method.Name.StartsWith("On", StringComparison.Ordinal))
                _registered.AddRange(TracedValue.AnyOf(arguments).Objects.Select(traced => traced.Closure).OfType<Closure>());
            return Memory.New();
        }

        return CallLibrary(call, method, target, arguments);
    }

    static bool CallsGrain(IInvocationOperation call) => GrainSymbols.IsGrainCall(call)
        || (call.Instance?.Type is { } receiver && GrainSymbols.IsReference(receiver) && Redeclarations.HasAttribute(call.TargetMethod, "OneWay"));

    void Run(IMethodSymbol function)
    {
        BeginRun();
        _isReentrant = RepeatRules.IsReentrant(function, GrainClass);
        Inline(function, Memory.Grain, [.. function.Parameters.Select(_ => Memory.New())], site: null);
    }

    TracedValue Follow(IOperation call, IMethodSymbol method, TracedValue target, TracedValue[] arguments) => Frames.Count < MaxCallDepth
        ? Inline(method, method.MethodKind == MethodKind.LocalFunction ? Frames.Peek().This : target, arguments, call)
        : Memory.New();

    void Check(IInvocationOperation call, TracedValue reference, TracedValue[] arguments)
    {
        var callee = call.TargetMethod;
        var isUntyped = !GrainSymbols.IsReference(call.Instance!.Type!);
        var identity = isUntyped && callee.Parameters.FirstOrDefault(p => p.Name == "identity") is { } named ? arguments[named.Ordinal] : reference;
        var ofIdentity = OwnInputOf(identity);

        // The callee drops a one-way call with other values, so it takes effect once.
        var input = ofIdentity ?? (GrainSymbols.IsGrainCall(call) ? InputIn(arguments) : null);
        if (input is null || RepeatRules.AcceptsOtherValues(callee, _implementations)) return;

        // The call leaves after the change has committed, and from then on a reentrant method never runs again.
        if (_isReentrant && Memory.Path.Writes.Keys.Any(slot => slot.Owner is { IsLoaded: true })) return;
        var site = Frames.Select(frame => frame.Site).Prepend(call).FirstOrDefault(IsInGrainClass) ?? call;
        _calls.Add(new(site.Syntax, callee, input, IsIdentity: ofIdentity is not null));
    }

    bool IsInGrainClass(IOperation? operation) => operation is not null && SymbolRules.Hierarchy(GrainClass)
        .SelectMany(level => level.DeclaringSyntaxReferences)
        .Any(part => part.SyntaxTree == operation.Syntax.SyntaxTree && part.Span.Contains(operation.Syntax.Span));
}
