using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Tracing;

// Reads and writes of variables, members and elements.
abstract partial class CodeTracer
{
    const string State = "State";

    TracedValue ReadVariable(ISymbol variable) => Memory.HeldBy(new($"'{variable.Name}'", IsField: false), Memory.Read(variable));

    TracedValue ReadParameter(IParameterSymbol parameter) =>
        IsPrimaryConstructor(parameter.ContainingSymbol) ? ReadField(Frames.Peek().This, parameter) : ReadVariable(parameter);

    /// <summary>The parameters of a primary constructor are fields. It is the only constructor of a project that has no body.</summary>
    protected bool IsPrimaryConstructor(ISymbol function) =>
        function is IMethodSymbol { MethodKind: MethodKind.Constructor, DeclaringSyntaxReferences.IsEmpty: false } constructor
        && Bodies.Of(constructor) is null;

    TracedValue OwnerOf(IMemberReferenceOperation reference) => reference.Instance is null ? Memory.Grain : Trace(reference.Instance);

    TracedValue ReadMember(IMemberReferenceOperation reference) => ReadMember(reference, OwnerOf(reference));

    protected virtual TracedValue ReadMember(IMemberReferenceOperation reference, TracedValue owner)
    {
        if (StateChanges.IsState(reference)) return Memory.Read(TracedMemory.Store(State), State);
        NoteRead(owner, LibraryCall.IsContainer(reference.Member.ContainingType) ? TracedMemory.Element : NameOf(reference.Member), reference);
        if (reference is not IPropertyReferenceOperation access) return ReadField(owner, reference.Member);

        return ForAny(ImplementationsOf(access.Property), property => ReadProperty(access, property, owner));
    }

    TracedValue ReadProperty(IPropertyReferenceOperation access, IPropertySymbol property, TracedValue owner)
    {
        if (Bodies.Of(property.GetMethod) is not null) return Call(access, property.GetMethod!, owner, access.Arguments);

        TraceAll(access.Arguments);
        if (LibraryCall.IsContainer(property.ContainingType))
        {
            // A dictionary is traced as a collection of its values, and an entry as its value.
            if (property.Name is "Values" or "Value") return owner;
            return property.IsIndexer || property.Name is "Result" or "Current" ? ElementsOf(owner) : TracedValue.None;
        }

        return MayBeComputed(property) ? ReadComputed(property, owner) : ReadField(owner, property);
    }

    /// <summary>Returns the value of a getter whose code is unknown.</summary>
    protected virtual TracedValue ReadComputed(IPropertySymbol property, TracedValue owner) => Memory.New();

    /// <summary>A getter whose code is unknown may return a clone.</summary>
    static bool MayBeComputed(IPropertySymbol property)
    {
        if (property.SetMethod is not null || property.ContainingType.IsAnonymousType) return false;
        if (!property.DeclaringSyntaxReferences.IsEmpty) return property.IsAbstract;
        if (SymbolRules.IsAssignableTo(property.ContainingType, "Google.Protobuf.IMessage")) return false;
        return !GrainSymbols.AttributesOf(property.GetMethod!, "System.Runtime.CompilerServices.CompilerGeneratedAttribute").Any();
    }

    TracedValue ReadField(TracedValue owner, ISymbol field)
    {
        if (IsNotStored(field)) return TracedValue.None;
        var value = Memory.Read(owner, NameOf(field));
        return owner.Objects.Contains(Memory.Grain.Objects[0]) ? Memory.HeldBy(new(GrainSymbols.Display(field), IsField: true), value) : value;
    }

    static string NameOf(ISymbol field) =>
        field.IsStatic ? field.ToDisplayString() : ((field as IFieldSymbol)?.CorrespondingTupleField ?? field).Name;

    protected static bool IsNotStored(ISymbol member)
    {
        if (SymbolRules.IsIgnored(member)) return true;
        return member is IPropertySymbol && member.ContainingType.GetMembers($"<{member.Name}>k__BackingField").Any(SymbolRules.IsIgnored);
    }

    protected TracedValue Assign(IOperation target, TracedValue value, ITypeSymbol? sourceType = null)
    {
        switch (target)
        {
            case IVariableDeclaratorOperation variable: Memory.Write(variable.Symbol, value); break;
            case ILocalReferenceOperation local: Memory.Write(local.Local, value); break;
            case IParameterReferenceOperation parameter: AssignParameter(parameter, value); break;
            case IDeclarationExpressionOperation declaration: Assign(declaration.Expression, value, sourceType); break;
            case ITupleOperation tuple: Deconstruct(tuple, value, sourceType ?? IteratedTypeOf(tuple)); break;
            case IArrayElementReferenceOperation element: AssignElement(Trace(element.ArrayReference), value, element); break;
            case IMemberReferenceOperation member: AssignMember(member, value); break;
        }

        return value;
    }

    void AssignParameter(IParameterReferenceOperation reference, TracedValue value)
    {
        var parameter = reference.Parameter;
        if (!IsPrimaryConstructor(parameter.ContainingSymbol))
        {
            Memory.Write(parameter, value);
            return;
        }

        if (parameter.ContainingType.IsReferenceType) NoteChange(Frames.Peek().This, reference, parameter.Name);
        Memory.Write(Frames.Peek().This, parameter.Name, value);
    }

    void Deconstruct(ITupleOperation targets, TracedValue value, ITypeSymbol? sourceType)
    {
        var isEntry = LibraryCall.IsEntry(sourceType);
        for (var i = 0; i < targets.Elements.Length; i++)
        {
            if (isEntry) Assign(targets.Elements[i], i == 0 ? TracedValue.None : value);
            else Assign(targets.Elements[i], sourceType is { IsTupleType: true } ? Memory.Read(value, TupleItem(i)) : TracedValue.None);
        }
    }

    static ITypeSymbol? IteratedTypeOf(ITupleOperation variables) =>
        variables.Syntax.FirstAncestorOrSelf<ForEachVariableStatementSyntax>() is { } loop
            ? variables.SemanticModel.GetForEachStatementInfo(loop).ElementType
            : null;

    void AssignElement(TracedValue collection, TracedValue value, IOperation target)
    {
        NoteChange(collection, target);
        Memory.AddElements(collection, value);
    }

    void AssignMember(IMemberReferenceOperation target, TracedValue value)
    {
        if (StateChanges.IsState(target))
        {
            Memory.Write(TracedMemory.Store(State), State, value);
            return;
        }

        var owner = OwnerOf(target);
        if (IsNotStored(target.Member)) return;
        if (target is not IPropertyReferenceOperation access) AssignField(target, owner, value);
        else ForAny(ImplementationsOf(access.Property), property => AssignProperty(access, property, owner, value));
    }

    TracedValue AssignProperty(IPropertyReferenceOperation access, IPropertySymbol property, TracedValue owner, TracedValue value)
    {
        if (Bodies.Of(property.SetMethod) is not null)
            Inline(property.SetMethod!, owner, [.. access.Arguments.Select(argument => Trace(argument.Value)), value], access);
        else if (property.IsIndexer) AssignElement(owner, value, access);
        else AssignField(access, owner, value);
        return value;
    }

    void AssignField(IMemberReferenceOperation target, TracedValue owner, TracedValue value)
    {
        if (owner.Objects.Contains(Memory.Grain.Objects[0])) NoteUpdate(target.Member);
        NoteChange(target.Instance?.Type is { IsValueType: true } ? ObjectAround(target.Instance) : owner, target, NameOf(target.Member));
        Memory.Write(owner, NameOf(target.Member), value);
    }

    /// <summary>Returns the object that contains a struct. A struct in a variable is a copy in plain C# too.</summary>
    TracedValue ObjectAround(IOperation value) => value switch
    {
        IFieldReferenceOperation { Instance: { Type.IsValueType: true } outer } => ObjectAround(outer),
        IFieldReferenceOperation field => OwnerOf(field),
        IArrayElementReferenceOperation element => Trace(element.ArrayReference),
        _ => TracedValue.None,
    };

    TracedValue Subscribe(IEventAssignmentOperation assignment)
    {
        if (assignment.EventReference is not IEventReferenceOperation reference) return TracedValue.None;
        var owner = OwnerOf(reference);
        var name = NameOf(reference.Event);
        Memory.Write(owner, name, assignment.Adds ? Trace(assignment.HandlerValue).Or(Memory.Read(owner, name)) : TracedValue.None);
        return TracedValue.None;
    }
}
