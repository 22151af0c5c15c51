using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Interfaces;

/// <summary>Describes the type parameters and type arguments of generic grain types.</summary>
static class Generics
{
    /// <summary>Returns what the type arguments add to a kind. It must agree with <c>GenericGrains.SuffixOf</c> in the runtime.</summary>
    public static string SuffixOf(INamedTypeSymbol type) =>
        (type.ContainingType is { } outer ? SuffixOf(outer) : "") + string.Concat(type.TypeArguments.Select(argument => "-" + NameOf(argument)));

    /// <summary>Returns the <c>where</c> clauses of a type, as C# source.</summary>
    public static string ConstraintsOf(INamedTypeSymbol type, SymbolDisplayFormat format) =>
        type.ToDisplayString(format.AddGenericsOptions(SymbolDisplayGenericsOptions.IncludeTypeConstraints))
            .Substring(type.ToDisplayString(format).Length);

    static string NameOf(ITypeSymbol type) => type switch
    {
        IArrayTypeSymbol array => $"array{(array.IsSZArray ? "" : array.Rank)}-{NameOf(array.ElementType)}",
        INamedTypeSymbol named => WireNames.Of(named).Split('.').Last().ToLowerInvariant() + SuffixOf(named),
        ITypeParameterSymbol parameter => $"T{parameter.Ordinal + 1}",
        _ => "object",
    };
}
