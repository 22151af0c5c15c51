using System.Collections.Immutable;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>Recognizes operations that change a grain's <c>State</c>. It does not follow variables or the methods of the state's own types.</summary>
static class StateChanges
{
    public static readonly ImmutableArray<OperationKind> Kinds = ImmutableArray.Create(
        OperationKind.SimpleAssignment, OperationKind.CompoundAssignment, OperationKind.CoalesceAssignment, OperationKind.DeconstructionAssignment,
        OperationKind.Increment, OperationKind.Decrement, OperationKind.Invocation);

    public static bool IsChange(IOperation operation) => operation is IInvocationOperation call
        ? IsInState(call.Instance) && Mutations.ChangesCollection(call.TargetMethod)
        : Mutations.AssignedBy(operation).Any(IsInState);

    /// <summary>Returns whether a member belongs to the base classes of grains.</summary>
    public static bool IsInherited(ISymbol member) => SymbolNames.NamespaceOf(member) == "ActorCluster.Grains";

    public static bool IsState(IMemberReferenceOperation reference) =>
        reference is { Member.Name: "State", Instance: IInstanceReferenceOperation } && IsInherited(reference.Member);

    /// <summary>Returns whether an attribute excludes a field or an automatic property. Any other ignored property can show stored data.</summary>
    static bool IsNeverStored(ISymbol member) => member.ContainingType.GetMembers().OfType<IFieldSymbol>().Any(field =>
        SymbolEqualityComparer.Default.Equals(field.AssociatedSymbol ?? field, member)
        && (SymbolRules.IsIgnored(member) || SymbolRules.IsIgnored(field)));

    static bool IsInState(IOperation? value) => value switch
    {
        IMemberReferenceOperation member => IsState(member) || (!IsNeverStored(member.Member) && IsInState(member.Instance)),
        IArrayElementReferenceOperation element => IsInState(element.ArrayReference),
        _ => false,
    };
}
