using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Interfaces;

/// <summary>Names overloads by their parameter types, so that reordering them never redirects a call.</summary>
static class Overloads
{
    /// <summary>
    /// Returns the default wire name of a method, such as <c>Add</c> or <c>Add_String_Int32</c>. Only the declaring interface and its bases count,
    /// so a method keeps its name in an interface that inherits it, unless <see cref="WireNames.Among"/> finds the name taken there.
    /// </summary>
    public static string NameOf(IMethodSymbol method) =>
        InterfaceReader.MembersOf(method.ContainingType).Count(m => m.Name == method.Name) > 1 ? WithTypes(method) : method.Name;

    public static string WithTypes(IMethodSymbol method) =>
        string.Join("_", method.Parameters.Select(parameter => NameOf(parameter.Type)).DefaultIfEmpty("Void").Prepend(method.Name));

    public static bool HaveSameSignature(IMethodSymbol left, IMethodSymbol right) => left.Name == right.Name
        && left.Parameters.Select(p => (ISymbol)p.Type).SequenceEqual(right.Parameters.Select(p => p.Type), SymbolEqualityComparer.Default);

    static string NameOf(ITypeSymbol type) => type switch
    {
        IArrayTypeSymbol array => NameOf(array.ElementType) + "Array",
        INamedTypeSymbol named => named.Name + string.Concat(named.TypeArguments.Select(NameOf)),
        ITypeParameterSymbol parameter => $"T{parameter.Ordinal + 1}",
        _ => type.Name,
    };
}
