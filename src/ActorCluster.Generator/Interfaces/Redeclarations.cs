using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Interfaces;

/// <summary>
/// Recognizes a method that a derived interface declares again with <c>new</c>, usually to add an attribute. It must agree with the runtime's class
/// of the same name.
/// </summary>
static class Redeclarations
{
    /// <summary>Returns the methods of base interfaces that a method hides, with the most derived one first.</summary>
    public static IEnumerable<IMethodSymbol> HiddenBy(IMethodSymbol method)
    {
        // Two overloads stay overloads if a type argument gives them the same signature.
        var declared = method.OriginalDefinition;
        var hidden = SameInBases(declared).Select(other => other.OriginalDefinition).ToList();
        return SameInBases(method).Where(other => hidden.Contains(other.OriginalDefinition, SymbolEqualityComparer.Default));
    }

    /// <summary>Returns whether a method, or one that it hides, has an attribute of the runtime, such as <c>ReadOnly</c>.</summary>
    public static bool HasAttribute(IMethodSymbol method, string name) =>
        HiddenBy(method).Prepend(method).Any(declaration => WireNames.Attributes(declaration, name).Any());

    static IEnumerable<IMethodSymbol> SameInBases(IMethodSymbol method) =>
        from contract in method.ContainingType is { TypeKind: TypeKind.Interface } type ? type.AllInterfaces : []
        from other in contract.GetMembers(method.Name).OfType<IMethodSymbol>()
        where !other.IsStatic && other.Arity == method.Arity && Overloads.HaveSameSignature(other, method)
        select other;
}
