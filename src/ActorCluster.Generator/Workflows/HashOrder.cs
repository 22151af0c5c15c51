using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Finds workflow code that depends on hash codes, which differ between processes, or on the order that they give a collection.</summary>
static class HashOrder
{
    const string Unordered = "has another order in each process. Sort it first, for example with OrderBy on its key.";

    public static Diagnostic? Check(IOperation value) => IsHashed(value.Type) && UsesOrder(value, depth: 0)
        ? WorkflowRules.Nondeterministic.At(value, (value.Type!.ContainingType ?? value.Type).Name, Unordered)
        : null;

    /// <summary>Returns whether a call computes a hash code that another process may compute differently.</summary>
    public static bool ComputesHash(IOperation use) => use is IInvocationOperation { TargetMethod: var method } call && method.Name switch
    {
        "Combine" or "ToHashCode" => SymbolRules.NameOf(method.ContainingType) == "System.HashCode",
        "GetHashCode" => (SymbolRules.IsFramework(method.ContainingType) || method.ContainingType.IsRecord)
            && !HasStableHash(call.Arguments.IsEmpty ? call.Instance?.Type : call.Arguments[0].Value.Type),
        _ => false,
    };

    static bool HasStableHash(ITypeSymbol? type) => type?.TypeKind == TypeKind.Enum
        || type?.SpecialType is >= SpecialType.System_Boolean and <= SpecialType.System_Double or SpecialType.System_DateTime
        || SymbolRules.NameOf(type) is "System.Guid" or "System.DateOnly" or "System.DateTimeOffset" or "System.TimeSpan";

    static bool IsHashed(ITypeSymbol? type) => type is INamedTypeSymbol named && SymbolRules.IsFramework(named) && named.Name switch
    {
        "Builder" => IsHashed(named.ContainingType),
        "ImmutableDictionary" or "IImmutableDictionary" or "ImmutableHashSet" or "IImmutableSet" or "FrozenDictionary" or "FrozenSet" =>
            named.Arity > 0 && !HasStableHash(named.TypeArguments[0]),

        // The buckets of a concurrent dictionary also depend on the number of processors.
        _ => named.Name is "ConcurrentDictionary" or "Hashtable",
    };

    /// <param name="value">A hashed collection, or a sequence in its order.</param>
    /// <param name="depth">The number of variables through which the sequence has passed.</param>
    static bool UsesOrder(IOperation value, int depth) => value.Parent switch
    {
        // That operation is checked separately.
        IConversionOperation or IPropertyReferenceOperation or IInvocationOperation when IsHashed(value.Parent.Type) => false,
        IConversionOperation or ITranslatedQueryOperation or ICollectionExpressionOperation => UsesOrder(value.Parent, depth),
        ISpreadOperation { Parent: { } collection } => !IsHashed(collection.Type) && UsesOrder(collection, depth),
        IPropertyReferenceOperation { Property.Name: "Keys" or "Values" or "Items" } view => UsesOrder(view, depth),
        IPropertyReferenceOperation { Property.IsIndexer: true } or IArrayElementReferenceOperation => !IsLookup(value.Type),
        IInvocationOperation call => call.TargetMethod.Name is "GetEnumerator" or "ForEach" or "CopyTo" || (Copies(call) && UsesOrder(call, depth)),
        IArgumentOperation { Parent: IInvocationOperation call } argument => IsSequence(argument) && IsOrderedBy(call, depth),
        IArgumentOperation { Parent: IObjectCreationOperation copy } argument => IsSequence(argument) && !Sorts(copy.Type) && UsesOrder(copy, depth),
        IForEachLoopOperation loop => loop.Collection == value && loop.Body.DescendantsAndSelf().Any(DependsOnOrder),
        IVariableInitializerOperation { Parent: IVariableDeclaratorOperation variable } => UsesOrder(variable.Symbol, value, depth + 1),
        ISimpleAssignmentOperation { Target: ILocalReferenceOperation target } assignment =>
            assignment.Value == value && UsesOrder(target.Local, value, depth + 1),
        IReturnOperation => !IsLookup(value.Type),
        _ => false,
    };

    static bool UsesOrder(ILocalSymbol variable, IOperation value, int depth)
    {
        if (IsHashed(variable.Type) || depth > 3) return false;
        var uses = value.UsesOf(variable).Where(use => use.Syntax.SpanStart >= value.Syntax.Span.End).ToList();
        return !uses.Exists(IsSorted) && uses.Exists(use => UsesOrder(use, depth));
    }

    static bool IsOrderedBy(IInvocationOperation call, int depth)
    {
        if (!SymbolRules.IsFramework(call.TargetMethod.ContainingType)) return true;

        // A selector that starts operations runs in the order of the source, whatever happens to its results.
        if (WorkflowSymbols.HoldsTask(call.Type)) return true;
        if (IsHashed(call.Type) || Sorts(call.Type)) return false;
        return Copies(call) ? UsesOrder(call, depth) : call.TargetMethod.Name
            is not ("Any" or "All" or "Contains" or "Count" or "LongCount" or "Sum" or "Average" or "Min" or "Max" or "Single" or "SingleOrDefault"
            or "SetEquals" or "Overlaps" or "IsSubsetOf" or "IsSupersetOf" or "IsProperSubsetOf" or "IsProperSupersetOf" or "ExceptWith");
    }

    static bool Copies(IInvocationOperation call) => call.TargetMethod.Name
        is "Select" or "SelectMany" or "Where" or "Cast" or "OfType" or "Distinct" or "GroupBy" or "AsEnumerable" or "Reverse"
        or "Concat" or "Append" or "Prepend" or "Except" or "Intersect" or "Union"
        or "ToList" or "ToArray" or "ToImmutableList" or "ToImmutableArray" or "ToHashSet" or "ToDictionary" or "ToLookup"
        && call.Type?.SpecialType != SpecialType.System_String;

    /// <summary>A loop that only adds or counts has the same result in any order.</summary>
    static bool DependsOnOrder(IOperation part) => part switch
    {
        IInvocationOperation call => call.TargetMethod.ContainingType.Name != "LoggerExtensions",
        ICompoundAssignmentOperation assignment => assignment.Type?.SpecialType == SpecialType.System_String,
        IAssignmentOperation or IAwaitOperation or IReturnOperation or IBranchOperation { BranchKind: not BranchKind.Continue } => true,
        _ => false,
    };

    static bool IsSequence(IArgumentOperation argument) => argument.Parameter?.OriginalDefinition.Type
        is IArrayTypeSymbol or { Name: "IEnumerable" or "IReadOnlyCollection" or "ICollection" or "IReadOnlyList" or "IList" or "List" };

    static bool IsLookup(ITypeSymbol? type) => IsHashed(type) || type?.Name is "Dictionary" or "IDictionary" or "IReadOnlyDictionary" or "ILookup";

    static bool Sorts(ITypeSymbol? type) => type?.Name
        is "IOrderedEnumerable" or "SortedSet" or "SortedDictionary" or "SortedList" or "ImmutableSortedSet" or "ImmutableSortedDictionary";

    static bool IsSorted(IOperation use) =>
        use.Ancestors().FirstOrDefault(parent => parent is not (IConversionOperation or IArgumentOperation))
            is IInvocationOperation { TargetMethod.Name: "Sort" };
}
