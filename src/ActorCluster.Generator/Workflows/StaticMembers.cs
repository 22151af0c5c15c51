using ActorCluster.Generator.Misuse;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Finds the static members that a class changes. A replay sees other values, and no check at run time covers them.</summary>
static class StaticMembers
{
    /// <summary>Returns the static members that an operation assigns or mutates. A lazy initialization gives the same value everywhere.</summary>
    public static IEnumerable<ISymbol> ChangedBy(IOperation operation) => operation is ICoalesceAssignmentOperation
        ? []
        : Mutations.AssignedBy(operation).Concat(Mutations.MutatedBy(operation)).Select(Mutations.RootOf).Select(MemberOf).OfType<ISymbol>();

    public static Diagnostic? Check(IOperation operation, ClassCode code) => MemberOf(operation) is { } member && code.Changes(member)
        ? WorkflowRules.Nondeterministic.At(
            operation, GrainSymbols.Display(member), "is static and changes, so a replay can see another value. Use it only inside flow.Step.")
        : null;

    static ISymbol? MemberOf(IOperation value) => value is IFieldReferenceOperation or IPropertyReferenceOperation
        && value is IMemberReferenceOperation { Member: { IsStatic: true } member }
            ? member.OriginalDefinition
            : null;
}
