using ActorCluster.Generator.Misuse.Tracing;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.OldCopies;

// What calls do with stored data.
sealed partial class GrainTracer
{
    protected override TracedValue Dispatch(IOperation call, IMethodSymbol method, TracedValue target, TracedValue[] arguments)
    {
        if (method.MethodKind == MethodKind.DelegateInvoke) return Invoke(target, arguments);
        if (method.Name == "RunTurnAsync" && StateChanges.IsInherited(method)) return RunTurn(arguments[0]);
        if (BackgroundDelegates.RunsLater(call)) return RunLater(method, arguments);
        if (IsPrimaryConstructor(method))
        {
            foreach (var parameter in method.Parameters) Memory.Write(target, parameter.Name, arguments[parameter.Ordinal]);
            return target;
        }

        var inputs = TracedValue.AnyOf(arguments.Prepend(target));
        if (!IsWorthFollowing(method, inputs) || Bodies.Of(method) is null) return CallUnknown(call, method, target, arguments);
        if (TrySkip(call, method, inputs)) return Memory.New();
        var result = Inline(method, method.MethodKind == MethodKind.LocalFunction ? Frames.Peek().This : target, arguments, call);

        // Storing the result of a method such as Clone also stores the changes of its input.
        foreach (var created in result.Objects.Where(traced => traced.Turn == Memory.Turn && !traced.IsLoaded))
            created.Originals = created.Originals.Or(inputs);
        return result;
    }

    /// <summary>Most code of a project never sees stored data, and following it would only cost time.</summary>
    bool IsWorthFollowing(IMethodSymbol method, TracedValue inputs)
    {
        if (method.MethodKind is MethodKind.PropertyGet or MethodKind.LocalFunction) return true;
        var declaringType = method.ContainingType.OriginalDefinition;
        var ownTypes = SymbolRules.Hierarchy(GrainClass).Select(level => level.OriginalDefinition);
        if (ownTypes.Contains(declaringType, SymbolEqualityComparer.Default)) return true;
        return !method.DeclaringSyntaxReferences.IsEmpty && Memory.ReachesStoredData(inputs);
    }

    TracedValue CallUnknown(IOperation call, IMethodSymbol method, TracedValue target, TracedValue[] arguments)
    {
        if (call is IInvocationOperation && Mutations.MutatedBy(call).Any()) NoteChange(target, call);
        else NoteLibraryReads(call, method, target, arguments);
        if (IsCurrent(target) && RemovesByReference(method)) NoteChange(arguments[0], call);
        var result = new LibraryCall(Memory, method, Invoke).Trace(target, arguments);
        if (LibraryCall.IsContainer(method.ContainingType)) return result;
        Memory.NotePassedOn(TracedValue.AnyOf(arguments));
        var passesCopies = call is IInvocationOperation invocation && GrainSymbols.IsGrainCall(invocation);
        return passesCopies ? result : new ServiceCall(Memory, method, target).Trace(arguments).Or(result);
    }

    /// <summary>Such a method does not find an old copy in the collection of the current turn.</summary>
    static bool RemovesByReference(IMethodSymbol method) =>
        method is { Name: "Remove", Parameters: { Length: 1 } parameters } && IsComparedByReference(parameters[0].Type);

    protected override TracedValue ReadComputed(IPropertySymbol property, TracedValue owner) =>
        new ServiceCall(Memory, property.GetMethod!, owner).Trace([]).Or(Memory.New());

    TracedValue RunTurn(TracedValue code)
    {
        _hasStartedOtherTurn = true;
        return Memory.NewCollection(Memory.InOwnTurn(() => Invoke(code, [])));
    }

    TracedValue RunLater(IMethodSymbol receiver, TracedValue[] arguments)
    {
        _hasStartedOtherTurn = true;
        var state = receiver.Parameters.FirstOrDefault(parameter => parameter.Name == "state");
        foreach (var closure in arguments.SelectMany(argument => argument.Objects).Where(traced => traced.Closure is not null))
            _later.Enqueue(new(closure, state is null ? null : arguments[state.Ordinal], IsKept: false) { IsTimer = receiver.Name == "StartTimer" });
        return Memory.New();
    }
}
