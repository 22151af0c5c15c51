using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Generator.Interfaces;

/// <summary>
/// What generated code needs in order to name the obsolete and experimental symbols of an interface. Those attributes are meant for the interface's
/// users, who cannot edit the generated code.
/// </summary>
/// <param name="DiagnosticIds">The diagnostics to suppress.</param>
/// <param name="HasErrors">Whether a symbol is obsolete as an error. That cannot be suppressed, but obsolete code may use such a symbol.</param>
/// <param name="IncludesContract">Whether that applies to the interface itself, which an assembly's attribute then cannot name.</param>
sealed record Restrictions(Items<string> DiagnosticIds, bool HasErrors, bool IncludesContract)
{
    public static readonly Restrictions None = new(Items<string>.None, HasErrors: false, IncludesContract: false);

    const string Obsolete = "System.ObsoleteAttribute";
    const string Experimental = "System.Diagnostics.CodeAnalysis.ExperimentalAttribute";

    public static Restrictions Of(INamedTypeSymbol contract, IReadOnlyList<IMethodSymbol> methods)
    {
        var types = contract.AllInterfaces.Add(contract)
            .Concat(contract.TypeParameters.SelectMany(parameter => parameter.ConstraintTypes))
            .Concat(methods.Select(method => method.ReturnType))
            .Concat(methods.SelectMany(method => method.Parameters).Select(parameter => parameter.Type));
        var attributes = types.SelectMany(SymbolsIn).Concat(methods).SelectMany(symbol => symbol.GetAttributes()).ToList();
        var ids = attributes.Select(DiagnosticIdOf).OfType<string>().Where(SyntaxFacts.IsValidIdentifier).Distinct();
        var ownAttributes = SymbolsIn(contract).SelectMany(symbol => symbol.GetAttributes());
        return new(ids.ToItems(), attributes.Exists(IsError), ownAttributes.Any(IsError));
    }

    /// <summary>Writes the directive that must precede all other code.</summary>
    public void WriteSuppressions(CodeWriter code)
    {
        if (DiagnosticIds.Count > 0) code.Line($"#pragma warning disable {string.Join(", ", DiagnosticIds)}");
    }

    /// <summary>Returns the symbols whose attributes apply where a type is named.</summary>
    static IEnumerable<ISymbol> SymbolsIn(ITypeSymbol type)
    {
        if (type is IArrayTypeSymbol array) return SymbolsIn(array.ElementType);
        if (type is not INamedTypeSymbol named) return [];
        ISymbol?[] own = [named, named.ContainingModule, named.ContainingAssembly];
        var outer = named.ContainingType is { } containing ? SymbolsIn(containing) : [];
        return own.OfType<ISymbol>().Concat(outer).Concat(named.TypeArguments.SelectMany(SymbolsIn));
    }

    static string? DiagnosticIdOf(AttributeData attribute) => attribute.AttributeClass?.ToDisplayString() switch
    {
        Experimental => attribute.ConstructorArguments.FirstOrDefault().Value as string,
        Obsolete => attribute.NamedArguments.FirstOrDefault(argument => argument.Key == "DiagnosticId").Value.Value as string,
        _ => null,
    };

    static bool IsError(AttributeData attribute) =>
        attribute.AttributeClass?.ToDisplayString() == Obsolete && attribute.ConstructorArguments.ElementAtOrDefault(1).Value is true;
}
