using System.Runtime.CompilerServices;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator;

/// <summary>
/// Caches the names by which the checks recognize symbols, because the compiler formats a name again for each request. An entry lives as long as its
/// symbol. This class is thread-safe.
/// </summary>
static class SymbolNames
{
    static readonly ConditionalWeakTable<INamespaceSymbol, string> Namespaces = new();
    static readonly ConditionalWeakTable<ITypeSymbol, string> Types = new();

    public static string? NamespaceOf(ISymbol symbol) =>
        symbol.ContainingNamespace is { } scope ? Namespaces.GetValue(scope, static missing => missing.ToDisplayString()) : null;

    /// <summary>Returns the namespace and the name of a type, without its type arguments.</summary>
    public static string Of(ITypeSymbol type) => Types.GetValue(type.OriginalDefinition, static missing => $"{NamespaceOf(missing)}.{missing.Name}");

    /// <summary>Returns whether the display string of a type is a given qualified name. Most types are ruled out without formatting it.</summary>
    public static bool IsDisplayedAs(ITypeSymbol? type, string name) =>
        type is not null && name.Contains(type.Name) && type.ToDisplayString() == name;
}
