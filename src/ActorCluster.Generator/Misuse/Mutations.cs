using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>Finds what an operation changes. It does not follow aliases or the methods of the application's types.</summary>
static class Mutations
{
    static readonly HashSet<string> CollectionChanges =
    [
        "Add", "AddFirst", "AddLast", "AddRange", "Clear", "Dequeue", "Enqueue", "ExceptWith", "Insert", "InsertRange", "IntersectWith", "Pop",
        "Push", "Remove", "RemoveAll", "RemoveAt", "RemoveFirst", "RemoveLast", "RemoveRange", "RemoveWhere", "Reverse", "Sort", "TryAdd",
        "TryDequeue", "TryPop", "UnionWith",
    ];

    /// <summary>Returns the variables, members and elements that an operation assigns.</summary>
    public static IEnumerable<IOperation> AssignedBy(IOperation operation) => operation switch
    {
        IAssignmentOperation assignment => Flatten(assignment.Target),
        IIncrementOrDecrementOperation step => [step.Target],
        IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } argument => [argument.Value],
        _ => [],
    };

    /// <summary>Returns the objects whose members or elements an operation changes.</summary>
    public static IEnumerable<IOperation> MutatedBy(IOperation operation) =>
        operation is IInvocationOperation { Instance: { } instance } call && Mutates(call.TargetMethod)
            ? [instance]
            : AssignedBy(operation).Select(OwnerOf).OfType<IOperation>();

    /// <summary>Returns the start of a path such as <c>order.Lines[0]</c>.</summary>
    public static IOperation RootOf(IOperation value) => OwnerOf(value) is { } owner ? RootOf(owner) : value;

    /// <summary>Immutable collections have methods with the same names, which return a copy.</summary>
    public static bool ChangesCollection(IMethodSymbol method) => CollectionChanges.Contains(method.Name)
        && SymbolNames.NamespaceOf(method)
            is "System.Collections.Generic" or "System.Collections.Concurrent" or "Google.Protobuf.Collections";

    static IOperation? OwnerOf(IOperation value) => value switch
    {
        IMemberReferenceOperation { Instance: not IInstanceReferenceOperation } member => member.Instance,
        IArrayElementReferenceOperation element => element.ArrayReference,
        _ => null,
    };

    static IEnumerable<IOperation> Flatten(IOperation target) => target is ITupleOperation tuple ? tuple.Elements.SelectMany(Flatten) : [target];

    static bool Mutates(IMethodSymbol method) => ChangesCollection(method)
        || (SymbolRules.NameOf(method.ContainingType) == "System.Text.StringBuilder" && method.ReturnType.Name == "StringBuilder");
}
