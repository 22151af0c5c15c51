using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Delegates;

/// <summary>Finds what a delegate shares with the rest of its grain without synchronization.</summary>
sealed class SharedData(GrainCode code)
{
    /// <summary>Describes the first such use among the operations that a delegate runs, such as "changes sum", or returns null.</summary>
    public string? FirstIn(List<IOperation> reached)
    {
        if (TurnMembers.FirstIn(reached) is { } member) return $"uses {member}";
        var exposed = reached.FindAll(operation => !IsSynchronized(operation));
        if (exposed.SelectMany(ChangedBy).FirstOrDefault(variable => IsShared(variable, reached)) is { } changed) return $"changes {changed.Name}";
        var read = exposed.Select(GrainCode.VariableOf).Where(variable => variable is IFieldSymbol or IPropertySymbol).ToList();
        if (read.Count == 0) return null;
        var changedInTurns = code.Operations.Where(operation => !IsInitialization(operation)).SelectMany(ChangedBy);
        return read.Intersect(changedInTurns, SymbolEqualityComparer.Default).FirstOrDefault() is { } used ? $"uses {used.Name}" : null;
    }

    /// <summary>Each task usually fills another element of an array, and a concurrent collection is made for parallel use.</summary>
    static IEnumerable<ISymbol> ChangedBy(IOperation operation) =>
        Mutations.MutatedBy(operation)
            .Where(owner => owner.Type is { TypeKind: not TypeKind.Array } type && SymbolNames.NamespaceOf(type) != "System.Collections.Concurrent")
            .Select(Mutations.RootOf).Concat(Mutations.AssignedBy(operation)).Select(GrainCode.VariableOf).OfType<ISymbol>();

    /// <summary>A variable is captured unless the delegate or one of its helpers declares it.</summary>
    static bool IsShared(ISymbol variable, List<IOperation> reached) => variable is IFieldSymbol or IPropertySymbol
        || (variable.Locations.FirstOrDefault() is { } declared && !reached.Select(DeclarationAround)
            .Any(own => own.SyntaxTree == declared.SourceTree && own.Span.Contains(declared.SourceSpan)));

    /// <summary>The parameters of a local function are outside of its body.</summary>
    static SyntaxNode DeclarationAround(IOperation operation) => (operation.Parent as ILocalFunctionOperation ?? operation).Syntax;

    static bool IsSynchronized(IOperation operation) => GrainCode.AncestorsOf(operation).Any(outer => outer is ILockOperation)
        || (operation as IArgumentOperation ?? operation.Parent) is IArgumentOperation { Parameter.ContainingType.Name: "Interlocked" or "Volatile" };

    static bool IsInitialization(IOperation operation) =>
        operation.Parent is null || GrainCode.FunctionAround(operation) is IConstructorBodyOperation;
}
