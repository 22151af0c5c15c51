using ActorCluster.Generator.Misuse.Tracing;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.UnstableCalls;

// How expressions, constructors and libraries pass an unstable input on.
sealed partial class UnstableCallTracer
{
    const string RandomClass = "System.Random";

    /// <summary>The instances of <see cref="Random"/> that the handler has created with a stable seed.</summary>
    readonly HashSet<TracedObject> _seeded = [];

    /// <summary>A decision such as <c>Now &gt; due</c> is nearly always the same in the next run, and a token is not sent.</summary>
    protected override bool IsTraced(ITypeSymbol type) => type.SpecialType != SpecialType.System_Boolean && type.Name != nameof(CancellationToken);

    protected override TracedValue Evaluate(IOperation operation) => operation switch
    {
        ICompoundAssignmentOperation compound => Assign(compound.Target, Combine(compound)),
        IBinaryOperation or IUnaryOperation or IConversionOperation { OperatorMethod: not null } => Combine(operation),
        IInterpolatedStringOperation or IInterpolationOperation => Combine(operation),
        IArrayElementReferenceOperation element => Choose(Trace(element.ArrayReference), element.Indices),
        IPropertyReferenceOperation access when IsListElement(access) => Choose(Trace(access.Instance), [access.Arguments[0].Value]),
        _ => base.Evaluate(operation),
    };

    protected override TracedValue ReadMember(IMemberReferenceOperation reference, TracedValue owner)
    {
        var input = OwnInputOf(owner) ?? (UnstableInputs.SourceOf(reference.Member) is null ? null : reference.Member);
        return input is null ? base.ReadMember(reference, owner) : DerivedFrom(input);
    }

    protected override TracedValue CloneOf(TracedValue originals)
    {
        var clone = DerivedFrom(OwnInputOf(originals));
        foreach (var name in originals.Objects.SelectMany(original => original.Parts.Keys).Distinct().ToList())
            Memory.Write(clone, name, Memory.Read(originals, name));
        return clone;
    }

    static bool IsListElement(IPropertyReferenceOperation access) => access.Arguments.Length == 1
        && access.Arguments[0].Value.Type?.SpecialType == SpecialType.System_Int32
        && LibraryCall.IsContainer(access.Property.ContainingType);

    static ISymbol? OwnInputOf(TracedValue value) => value.Objects.Select(traced => traced.UnstableInput).FirstOrDefault(input => input is not null);

    /// <summary>Searches values and their parts. A grain is passed as a reference, without its fields.</summary>
    ISymbol? InputIn(IEnumerable<TracedValue> values) => values
        .Where(value => value != Memory.Grain)
        .SelectMany(value => Memory.Reachable(value))
        .Select(traced => traced.UnstableInput)
        .FirstOrDefault(input => input is not null);

    TracedValue DerivedFrom(ISymbol? input) => TracedValue.Of(new(Memory.Turn) { UnstableInput = input });

    TracedValue Combine(IOperation operation)
    {
        var operands = operation.ChildOperations.Select(Trace).ToList();
        return operation.Type is { } type && !IsTraced(type) ? TracedValue.None : DerivedFrom(InputIn(operands));
    }

    /// <summary>A random index makes any element unstable.</summary>
    TracedValue Choose(TracedValue list, IEnumerable<IOperation> indices) =>
        OwnInputOf(TraceAll(indices)) is { } input ? DerivedFrom(input) : Memory.Read(list, TracedMemory.Element);

    TracedValue CallConstructor(IOperation call, IMethodSymbol constructor, TracedValue created, TracedValue[] arguments)
    {
        var type = constructor.ContainingType;
        if (LibraryCall.IsContainer(type)) return new LibraryCall(Memory, constructor, Invoke).Trace(created, arguments);

        // Any other call of a constructor comes from a constructor of the same object.
        var isNew = call is IObjectCreationOperation;
        if (isNew && (ComputesFromInputs(type) || GrainSymbols.IsReference(type) || type.BaseType?.Name == "GrainReferenceBase"))
        {
            var input = UnstableInputs.SourceOf(constructor) is null ? InputIn(arguments) : constructor;
            created.Objects[0].UnstableInput = input;
            if (input is null && SymbolRules.NameOf(type) == RandomClass) _seeded.Add(created.Objects[0]);
            return created;
        }

        var hasBody = Bodies.Of(constructor) is not null;
        if (!hasBody)
            foreach (var parameter in constructor.Parameters) Memory.Write(created, MemberFor(parameter), arguments[parameter.Ordinal]);
        if (isNew) RunInitializers(call, constructor, created);
        return hasBody ? Follow(call, constructor, created, arguments) : created;
    }

    /// <summary>A constructor of another project is assumed to store each argument in the member of the same name.</summary>
    static string MemberFor(IParameterSymbol parameter) => parameter.DeclaringSyntaxReferences.IsEmpty
        ? parameter.ContainingType.MemberNames.FirstOrDefault(name => name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase))
            ?? parameter.Name
        : parameter.Name;

    void RunInitializers(IOperation creation, IMethodSymbol constructor, TracedValue created)
    {
        if (Frames.Count >= MaxCallDepth) return;
        Frames.Push(new(constructor, created, creation));
        foreach (var initializer in SymbolRules.Hierarchy(constructor.ContainingType).SelectMany(Bodies.InitializersOf))
        {
            ISymbol? member = (initializer as IFieldInitializerOperation)?.InitializedFields[0];
            member ??= (initializer as IPropertyInitializerOperation)?.InitializedProperties[0];
            var value = Trace((initializer as ISymbolInitializerOperation)?.Value ?? initializer);
            if (member is not null && !IsNotStored(member)) Memory.Write(created, member.Name, value);
        }

        Frames.Pop();
    }

    TracedValue CallLibrary(IOperation call, IMethodSymbol method, TracedValue target, TracedValue[] arguments)
    {
        if (IsSource(method, target))
        {
            // Such a method fills or shuffles its argument.
            if (method.ReturnsVoid) Memory.AddElements(TracedValue.AnyOf(arguments), DerivedFrom(method));
            return DerivedFrom(method);
        }

        var result = new LibraryCall(Memory, method, Invoke).Trace(target, arguments);
        if (LibraryCall.IsContainer(method.ContainingType) || !ComputesFromInputs(method.ContainingType)) return result;
        if (GrainSymbols.IsTask(method.ReturnType) || method.Name == nameof(GetType)) return result;
        var computed = DerivedFrom(InputIn(arguments.Prepend(target)));
        if (!Mutations.MutatedBy(call).Any()) return computed;

        // A StringBuilder keeps what it gets, and returns itself.
        Memory.AddElements(target, computed);
        return target;
    }

    /// <summary>A <see cref="Random"/> in a field continues its sequence in the next run, or begins it again, whatever its seed is.</summary>
    bool IsSource(IMethodSymbol method, TracedValue target) => SymbolRules.NameOf(method.ContainingType) == RandomClass
        ? !target.Objects.Any(_seeded.Contains)
        : UnstableInputs.SourceOf(method) is not null;

    /// <summary>The result of any other library may not depend on the arguments, as a price does not depend on the ID of its request.</summary>
    static bool ComputesFromInputs(INamedTypeSymbol type) => SymbolRules.NameOf(type) is var name
        && (name.StartsWith("System.", StringComparison.Ordinal) || name.StartsWith("Google.Protobuf.", StringComparison.Ordinal));
}
