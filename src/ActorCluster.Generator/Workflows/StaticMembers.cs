using System.Collections.Concurrent;
using ActorCluster.Generator.Misuse;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>
/// Finds the static members that workflow code uses, and that any code of the project changes. A replay sees other values, and no check at run time
/// covers them. This class is thread-safe.
/// </summary>
sealed class StaticMembers
{
    const string Problem = "is static and changes, so a replay can see another value. Use it only inside flow.Step.";

    /// <summary>The changed members, and whether each is certain to differ. One that is only set to a value can be a setting.</summary>
    readonly ConcurrentDictionary<ISymbol, bool> _changed = new(SymbolEqualityComparer.Default);
    readonly ConcurrentDictionary<IOperation, ISymbol> _uses = new();

    /// <summary>Notes what the code of a member changes after the initialization of its class and of the program.</summary>
    public void AddChanges(ISymbol member, IEnumerable<IOperation> blocks)
    {
        if (member is IMethodSymbol { MethodKind: MethodKind.StaticConstructor }) return;
        var operations = blocks.SelectMany(block => block.Descendants());

        // The lambdas of the entry point, such as its endpoints, run later.
        if (member is IMethodSymbol { IsStatic: true, Name: "Main" or WellKnownMemberNames.TopLevelStatementsEntryPointMethodName })
            operations = operations.Where(operation => operation.Ancestors().Any(IsFunction));
        var isOfWorkflow = member.ContainingType is { } type && WorkflowSymbols.IsWorkflow(type) && !member.IsStatic;
        foreach (var operation in operations)
        {
            var isCertain = isOfWorkflow || operation is not ISimpleAssignmentOperation;
            foreach (var changed in ChangedBy(operation)) _changed.AddOrUpdate(changed, isCertain, (_, wasCertain) => wasCertain || isCertain);
        }
    }

    public void AddUse(IOperation workflowCode)
    {
        if (MemberOf(workflowCode) is { } member) _uses[workflowCode] = member;
    }

    /// <summary>Returns the problems, after all code has been added.</summary>
    public IEnumerable<Diagnostic> Check() =>
        from use in _uses
        where _changed.ContainsKey(use.Value)
        let rule = _changed[use.Value] ? WorkflowRules.NondeterministicInProject : WorkflowRules.PossiblyNondeterministicInProject
        select rule.At(use.Key, GrainSymbols.Display(use.Value), Problem);

    /// <summary>Returns the static members that an operation assigns or mutates. A lazy initialization gives the same value everywhere.</summary>
    static IEnumerable<ISymbol> ChangedBy(IOperation operation) => operation is ICoalesceAssignmentOperation
        ? []
        : Mutations.AssignedBy(operation).Concat(Mutations.MutatedBy(operation)).Select(Mutations.RootOf).Select(MemberOf).OfType<ISymbol>();

    static bool IsFunction(IOperation operation) => operation is IAnonymousFunctionOperation or ILocalFunctionOperation;

    static ISymbol? MemberOf(IOperation value) => value is IFieldReferenceOperation or IPropertyReferenceOperation
        && value is IMemberReferenceOperation { Member: { IsStatic: true } member }
            ? member.OriginalDefinition
            : null;
}
