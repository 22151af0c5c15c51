using System.Collections.Immutable;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Tracing;

// Calls of methods, constructors and delegates.
abstract partial class CodeTracer
{
    protected Stack<Frame> Frames { get; } = [];

    /// <summary>Traces the call of one implementation, and replaces the arguments of its output parameters.</summary>
    protected abstract TracedValue Dispatch(IOperation call, IMethodSymbol method, TracedValue target, TracedValue[] arguments);

    TracedValue Construct(IObjectCreationOperation creation)
    {
        var created = Memory.New();
        if (creation.Constructor is { } constructor) Call(creation, constructor, created, creation.Arguments);
        return created;
    }

    TracedValue Call(IOperation call, IMethodSymbol method, TracedValue target, ImmutableArray<IArgumentOperation> arguments)
    {
        var values = method.Parameters.Select(_ => TracedValue.None).ToArray();
        var bound = arguments.Where(argument => argument.Parameter is not null).ToList();
        foreach (var argument in bound.Where(argument => argument.Parameter!.RefKind != RefKind.Out))
            values[argument.Parameter!.Ordinal] = Trace(argument.Value);

        var isVirtual = call is not IInvocationOperation { IsVirtual: false };
        var callees = isVirtual && target == Memory.Grain ? [OverrideOf(method)] : ImplementationsOf(method);
        var result = ForAny(callees, callee => Dispatch(call, callee, target, values));

        // The callee has replaced the values of its output parameters.
        foreach (var argument in bound.Where(argument => IsAssigned(argument.Parameter!)))
            Assign(argument.Value, values[argument.Parameter!.Ordinal]);
        return result;
    }

    /// <summary>Traces each implementation of a member as a branch of its own.</summary>
    TracedValue ForAny<T>(List<T> members, Func<T, TracedValue> trace) =>
        members.Count == 1 ? trace(members[0]) : Either([.. members.Select<T, Func<TracedValue>>(member => () => trace(member))]);

    static bool IsAssigned(IParameterSymbol parameter) => parameter.RefKind == RefKind.Out
        || (parameter is { RefKind: RefKind.Ref, ContainingType.Name: "Interlocked" } && parameter.ContainingSymbol.Name != "Read");

    TracedValue Await(IAwaitOperation wait)
    {
        var result = ElementsOf(Trace(wait.Operation));
        Frames.Peek().HasAwaited = true;
        return result;
    }

    TracedValue CreateDelegate(IOperation function)
    {
        if (function is IAnonymousFunctionOperation lambda)
        {
            Bodies.Add(lambda);
            return Close(lambda.Symbol, Frames.Peek().This);
        }

        if (function is not IMethodReferenceOperation group) return Trace(function);
        if (group.Method.MethodKind == MethodKind.LocalFunction) return Close(group.Method, Frames.Peek().This);
        var target = Trace(group.Instance);
        if (target == Memory.Grain) return Close(group.IsVirtual ? OverrideOf(group.Method) : group.Method, target);
        var held = target with { Holder = target.Holder ?? new($"'{group.Instance?.Syntax}'", IsField: false) };
        return ForAny(ImplementationsOf(group.Method), method => Close(method, held));

        TracedValue Close(IMethodSymbol method, TracedValue self) =>
            TracedValue.Of(new(Memory.Turn) { Closure = new(method, self, Memory.Path.Writes, function) });
    }

    protected TracedValue Invoke(TracedValue delegates, TracedValue[] arguments)
    {
        var result = TracedValue.None;
        foreach (var traced in delegates.Objects)
        {
            if (traced.Closure is not { } closure) continue;
            closure.WasInvoked = true;
            if (Memory.IsFromEarlierRun(traced)) Memory.Restore(closure);
            if (Mutations.ChangesCollection(closure.Function)) NoteChange(closure.Target, closure.Creation);
            result = result.Or(Inline(closure.Function, closure.Target, arguments, closure.Creation));
        }

        return result;
    }

    protected TracedValue Inline(IMethodSymbol method, TracedValue target, TracedValue[] arguments, IOperation? site)
    {
        var function = SourceBodies.DeclarationOf(method);
        var isRecursive = Frames.Any(frame => SymbolEqualityComparer.Default.Equals(frame.Function, function));
        if (isRecursive || Memory.Path.HasLeft || Bodies.Of(function) is not { } body) return TracedValue.None;

        foreach (var parameter in function.Parameters) Memory.Write(parameter, arguments.ElementAtOrDefault(parameter.Ordinal) ?? TracedValue.None);
        var frame = new Frame(function, target, site) { UnawaitedArguments = IsUnawaited(function, site) ? TracedValue.AnyOf(arguments) : null };
        var before = Memory.Path;
        Project.CountTracedCall();
        Frames.Push(frame);
        Trace(body);
        Frames.Pop();
        Memory.Join(before, [Memory.Path, .. frame.Exits]);

        // A method that always throws may be overridden, so its caller continues.
        Memory.Path = Memory.Path with { HasLeft = false };
        foreach (var output in function.Parameters.Where(parameter => parameter.RefKind == RefKind.Out && parameter.Ordinal < arguments.Length))
            arguments[output.Ordinal] = Memory.Read(output);
        if (!function.IsAsync && !frame.IsIterator) return frame.Result;

        // A task is traced as a collection with its result.
        var wrapper = Memory.NewCollection(frame.Result);
        wrapper.Objects[0].IsQuery = frame.IsIterator;
        return wrapper;
    }

    protected static bool IsUnawaited(IMethodSymbol method, IOperation? site) => SourceBodies.DeclarationOf(method).IsAsync
        && site is IInvocationOperation && (method.ReturnsVoid || DiscardedCallAnalyzer.IsDiscarded(site));

    /// <summary>Returns the method that a virtual call on the grain runs.</summary>
    protected IMethodSymbol OverrideOf(IMethodSymbol method) => SymbolRules.Hierarchy(GrainClass)
        .SelectMany(level => level.GetMembers(method.Name).OfType<IMethodSymbol>())
        .FirstOrDefault(candidate => Implementations.Overrides(candidate, method)) ?? method;

    /// <summary>A function that is being traced, with the expression that has called it.</summary>
    protected sealed record Frame(IMethodSymbol Function, TracedValue This, IOperation? Site)
    {
        public TracedValue Result { get; set; } = TracedValue.None;

        public bool IsIterator { get; set; }

        /// <summary>Gets the arguments of a method that its caller does not await, or null.</summary>
        public TracedValue? UnawaitedArguments { get; init; }

        public bool HasAwaited { get; set; }

        /// <summary>Gets the paths that end at a <c>return</c>.</summary>
        public List<CodePath> Exits { get; } = [];
    }
}
