using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>Recognizes operations that change a grain's <c>State</c>. It does not follow variables or the methods of the state's own types.</summary>
static class StateChanges
{
    public static readonly ImmutableArray<OperationKind> Kinds = ImmutableArray.Create(
        OperationKind.SimpleAssignment, OperationKind.CompoundAssignment, OperationKind.CoalesceAssignment, OperationKind.DeconstructionAssignment,
        OperationKind.Increment, OperationKind.Decrement, OperationKind.Invocation);

    static readonly HashSet<string> CollectionChanges =
    [
        "Add", "AddFirst", "AddLast", "AddRange", "Clear", "Dequeue", "Enqueue", "ExceptWith", "Insert", "InsertRange", "IntersectWith", "Pop",
        "Push", "Remove", "RemoveAll", "RemoveAt", "RemoveFirst", "RemoveLast", "RemoveRange", "RemoveWhere", "Reverse", "Sort", "TryAdd",
        "TryDequeue", "TryPop", "UnionWith",
    ];

    public static bool IsChange(IOperation operation) => operation switch
    {
        IAssignmentOperation assignment => IsInState(assignment.Target),
        IIncrementOrDecrementOperation step => IsInState(step.Target),
        IInvocationOperation call => IsInState(call.Instance) && ChangesCollection(call.TargetMethod),
        _ => false,
    };

    /// <summary>Returns whether a member belongs to the base classes of grains.</summary>
    public static bool IsInherited(ISymbol member) => SymbolNames.NamespaceOf(member) == "ActorCluster.Grains";

    public static bool IsState(IMemberReferenceOperation reference) =>
        reference is { Member.Name: "State", Instance: IInstanceReferenceOperation } && IsInherited(reference.Member);

    static bool IsInState(IOperation? value) => value switch
    {
        IMemberReferenceOperation member => IsState(member) || IsInState(member.Instance),
        IArrayElementReferenceOperation element => IsInState(element.ArrayReference),
        ITupleOperation tuple => tuple.Elements.Any(IsInState),
        _ => false,
    };

    /// <summary>Immutable collections have methods with the same names, which return a copy.</summary>
    public static bool ChangesCollection(IMethodSymbol method) => CollectionChanges.Contains(method.Name)
        && SymbolNames.NamespaceOf(method)
            is "System.Collections.Generic" or "System.Collections.Concurrent" or "Google.Protobuf.Collections";
}
