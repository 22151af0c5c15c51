using System.Text.RegularExpressions;
using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Generator.Contracts;

/// <summary>The options of a <c>[GrainJson]</c> context that change the JSON of a type.</summary>
/// <param name="Naming">The name of the property naming policy, or null.</param>
/// <param name="NamesEnums">Whether all enums are written by name.</param>
/// <param name="Converters">The converter classes.</param>
sealed record JsonStyle(string? Naming, bool NamesEnums, IReadOnlyList<INamedTypeSymbol> Converters)
{
    static readonly Regex LeadingCapitals = new(@"^\p{Lu}(\p{Lu}(?=\p{Lu}|$))*");
    static readonly Regex WordBoundary = new(@"(?<=[\p{Ll}\d])(?=\p{Lu})|(?<=\p{Lu})(?=\p{Lu}\p{Ll})");

    /// <summary>Distinguishes the descriptions of one type under different options.</summary>
    public string Suffix => (Naming is null ? "" : "~" + Naming) + (NamesEnums ? "~EnumNames" : "") + (Converters.Count > 0 ? "~Converters" : "");

    public static JsonStyle Of(INamedTypeSymbol owner)
    {
        var options = SymbolRules.Hierarchy(owner).SelectMany(level => WireNames.Attributes(level, "GrainJson"))
            .Select(attribute => attribute.ConstructorArguments.FirstOrDefault().Value).OfType<ISymbol>()
            .Select(context => SymbolRules.JsonAttribute(context, "JsonSourceGenerationOptions")).FirstOrDefault();
        var named = (options?.NamedArguments ?? []).Where(option => !option.Value.IsNull).ToLookup(option => option.Key, option => option.Value);
        var hasWebDefaults = options?.ConstructorArguments.FirstOrDefault().Value is 1;
        var naming = named["PropertyNamingPolicy"].Select(policy => Entry.WithoutNamespace(policy.ToCSharpString())).FirstOrDefault()
            ?? (hasWebDefaults ? "CamelCase" : null);
        return new(
            naming == "Unspecified" ? null : naming,
            named["UseStringEnumConverter"].Any(flag => flag.Value is true),
            [.. named["Converters"].SelectMany(list => list.Values).Select(converter => converter.Value).OfType<INamedTypeSymbol>()]);
    }

    public static INamedTypeSymbol? ConverterOn(ISymbol symbol) => SymbolRules.JsonAttribute(symbol, "JsonConverter") is { } attribute
        ? attribute.ConstructorArguments.Where(argument => argument.Kind == TypedConstantKind.Type).Select(argument => argument.Value)
            .OfType<INamedTypeSymbol>().FirstOrDefault() ?? attribute.AttributeClass
        : null;

    public static bool WritesEnumNames(INamedTypeSymbol converter) =>
        SymbolRules.IsAssignableTo(converter, "System.Text.Json.Serialization.JsonStringEnumConverter");

    public static string? NameIn(ISymbol symbol, string attribute) =>
        SymbolRules.JsonAttribute(symbol, attribute)?.ConstructorArguments.FirstOrDefault().Value as string;

    public INamedTypeSymbol? ConverterOf(ITypeSymbol type) => Converters.FirstOrDefault(converter => Converts(converter, type)) ?? ConverterOn(type);

    public string Convert(string name) => Naming switch
    {
        "CamelCase" => LeadingCapitals.Replace(name, match => match.Value.ToLowerInvariant()),
        "SnakeCaseLower" => WordBoundary.Replace(name, "_").ToLowerInvariant(),
        "SnakeCaseUpper" => WordBoundary.Replace(name, "_").ToUpperInvariant(),
        "KebabCaseLower" => WordBoundary.Replace(name, "-").ToLowerInvariant(),
        "KebabCaseUpper" => WordBoundary.Replace(name, "-").ToUpperInvariant(),
        _ => name,
    };

    static bool Converts(INamedTypeSymbol converter, ITypeSymbol type) =>
        SymbolRules.Hierarchy(converter).FirstOrDefault(level => SymbolRules.IsFramework(level) && level.Arity == 1) is { } typed
            ? SymbolEqualityComparer.Default.Equals(typed.TypeArguments[0], type)
            : type.TypeKind == TypeKind.Enum && WritesEnumNames(converter);
}
