using System.Collections.Immutable;
using ActorCluster.Generator.RoundTrip;
using ActorCluster.Generator.Workflows;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.OldCopies;

// Calls of methods, constructors and delegates.
sealed partial class GrainTracer
{
    readonly Stack<Frame> _frames = [];

    TracedValue Construct(IObjectCreationOperation creation)
    {
        var created = _memory.New();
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
        var callees = isVirtual && target == _memory.Grain ? [OverrideOf(method)] : implementations.Of(method);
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

    TracedValue Dispatch(IOperation call, IMethodSymbol method, TracedValue target, TracedValue[] arguments)
    {
        if (method.MethodKind == MethodKind.DelegateInvoke) return Invoke(target, arguments);
        if (method.Name == "RunTurnAsync" && StateChanges.IsInherited(method))
            return _memory.NewCollection(_memory.InOwnTurn(() => Invoke(arguments[0], [])));
        if (BackgroundDelegates.RunsLater(call)) return RunLater(method, arguments);
        if (IsPrimaryConstructor(method))
        {
            foreach (var parameter in method.Parameters) _memory.Write(target, parameter.Name, arguments[parameter.Ordinal]);
            return target;
        }

        var inputs = TracedValue.AnyOf(arguments.Prepend(target));
        if (!IsWorthFollowing(method, inputs) || bodies.Of(method) is null) return CallUnknown(call, method, target, arguments);
        var result = Inline(method, method.MethodKind == MethodKind.LocalFunction ? _frames.Peek().This : target, arguments, call);

        // Storing the result of a method such as Clone also stores the changes of its input.
        foreach (var created in result.Objects.Where(traced => traced.Turn == _memory.Turn && !traced.IsLoaded))
            created.Originals = created.Originals.Or(inputs);
        return result;
    }

    /// <summary>Most code of a project never sees stored data, and following it would only cost time.</summary>
    bool IsWorthFollowing(IMethodSymbol method, TracedValue inputs)
    {
        if (method.MethodKind is MethodKind.PropertyGet or MethodKind.LocalFunction) return true;
        var declaringType = method.ContainingType.OriginalDefinition;
        if (SymbolRules.Hierarchy(grain).Any(level => SymbolEqualityComparer.Default.Equals(level.OriginalDefinition, declaringType))) return true;
        return !method.DeclaringSyntaxReferences.IsEmpty && _memory.ReachesStoredData(inputs);
    }

    TracedValue CallUnknown(IOperation call, IMethodSymbol method, TracedValue target, TracedValue[] arguments)
    {
        if (call is IInvocationOperation && Mutations.MutatedBy(call).Any()) NoteChange(target, call);
        else NoteLibraryReads(call, method, target, arguments);
        if (IsCurrent(target) && RemovesByReference(method)) NoteChange(arguments[0], call);
        var result = new LibraryCall(_memory, method, Invoke).Trace(target, arguments);
        if (LibraryCall.IsContainer(method.ContainingType)) return result;
        _memory.NotePassedOn(TracedValue.AnyOf(arguments));
        var passesCopies = call is IInvocationOperation invocation && GrainSymbols.IsGrainCall(invocation);
        return passesCopies ? result : new ServiceCall(_memory, method, target).Trace(arguments).Or(result);
    }

    /// <summary>Such a method does not find an old copy in the collection of the current turn.</summary>
    static bool RemovesByReference(IMethodSymbol method) =>
        method is { Name: "Remove", Parameters: { Length: 1 } parameters } && IsComparedByReference(parameters[0].Type);

    TracedValue Await(IAwaitOperation wait)
    {
        var result = ElementsOf(Trace(wait.Operation));
        _frames.Peek().HasAwaited = true;
        return result;
    }

    TracedValue RunLater(IMethodSymbol receiver, TracedValue[] arguments)
    {
        var state = receiver.Parameters.FirstOrDefault(parameter => parameter.Name == "state");
        foreach (var closure in arguments.SelectMany(argument => argument.Objects).Where(traced => traced.Closure is not null))
            _later.Enqueue(new(closure, state is null ? null : arguments[state.Ordinal], IsKept: false) { IsTimer = receiver.Name == "StartTimer" });
        return _memory.New();
    }

    TracedValue CreateDelegate(IOperation function)
    {
        if (function is IAnonymousFunctionOperation lambda)
        {
            bodies.Add(lambda);
            return Close(lambda.Symbol, _frames.Peek().This);
        }

        if (function is not IMethodReferenceOperation group) return Trace(function);
        if (group.Method.MethodKind == MethodKind.LocalFunction) return Close(group.Method, _frames.Peek().This);
        var target = Trace(group.Instance);
        if (target == _memory.Grain) return Close(group.IsVirtual ? OverrideOf(group.Method) : group.Method, target);
        var held = target with { Holder = target.Holder ?? new($"'{group.Instance?.Syntax}'", IsField: false) };
        return ForAny(implementations.Of(group.Method), method => Close(method, held));

        TracedValue Close(IMethodSymbol method, TracedValue self) =>
            TracedValue.Of(new(_memory.Turn) { Closure = new(method, self, _memory.Path.Writes, function) });
    }

    TracedValue Invoke(TracedValue delegates, TracedValue[] arguments)
    {
        var result = TracedValue.None;
        foreach (var traced in delegates.Objects)
        {
            if (traced.Closure is not { } closure) continue;
            closure.WasInvoked = true;
            if (_memory.IsFromEarlierRun(traced)) _memory.Restore(closure);
            if (StateChanges.ChangesCollection(closure.Function)) NoteChange(closure.Target, closure.Creation);
            result = result.Or(Inline(closure.Function, closure.Target, arguments, closure.Creation));
        }

        return result;
    }

    TracedValue Inline(IMethodSymbol method, TracedValue target, TracedValue[] arguments, IOperation? site)
    {
        var function = SourceBodies.DeclarationOf(method);
        var isRecursive = _frames.Any(frame => SymbolEqualityComparer.Default.Equals(frame.Function, function));
        if (isRecursive || _memory.Path.HasLeft || bodies.Of(function) is not { } body) return TracedValue.None;

        foreach (var parameter in function.Parameters) _memory.Write(parameter, arguments.ElementAtOrDefault(parameter.Ordinal) ?? TracedValue.None);
        var isUnawaited = function.IsAsync && site is IInvocationOperation && (function.ReturnsVoid || DiscardedCallAnalyzer.IsDiscarded(site));
        var frame = new Frame(function, target, site) { UnawaitedArguments = isUnawaited ? TracedValue.AnyOf(arguments) : null };
        var before = _memory.Path;
        _frames.Push(frame);
        Trace(body);
        _frames.Pop();
        _memory.Join(before, [_memory.Path, .. frame.Exits]);

        // A method that always throws may be overridden, so its caller continues.
        _memory.Path = _memory.Path with { HasLeft = false };
        foreach (var output in function.Parameters.Where(parameter => parameter.RefKind == RefKind.Out && parameter.Ordinal < arguments.Length))
            arguments[output.Ordinal] = _memory.Read(output);
        if (!function.IsAsync && !frame.IsIterator) return frame.Result;

        // A task is traced as a collection with its result.
        var wrapper = _memory.NewCollection(frame.Result);
        wrapper.Objects[0].IsQuery = frame.IsIterator;
        return wrapper;
    }

    /// <summary>Returns the method that a virtual call on the grain runs.</summary>
    IMethodSymbol OverrideOf(IMethodSymbol method) => SymbolRules.Hierarchy(grain)
        .SelectMany(level => level.GetMembers(method.Name).OfType<IMethodSymbol>())
        .FirstOrDefault(candidate => Implementations.Overrides(candidate, method)) ?? method;

    /// <summary>A function that is being traced, with the expression that has called it.</summary>
    sealed record Frame(IMethodSymbol Function, TracedValue This, IOperation? Site)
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
