using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Generator.Interfaces;

/// <summary>Reads the attributes that set the names in calls, and reports their conflicts.</summary>
static class WireNames
{
    /// <summary>Returns the name that callers send.</summary>
    public static string Of(ISymbol symbol) => PinnedOn(symbol) ?? (symbol is IMethodSymbol method ? Overloads.NameOf(method) : symbol.Name);

    /// <summary>
    /// Returns the name that callers send for one of the methods of an interface. Methods that become overloads only there, such as those of
    /// <c>IHandles&lt;Open&gt;</c> and <c>IHandles&lt;Close&gt;</c>, are named by their parameter types too.
    /// </summary>
    public static string Among(IMethodSymbol method, IEnumerable<IMethodSymbol> methods, bool isGrain)
    {
        var name = Declared(method);
        var isPinned = (isGrain ? Redeclarations.HiddenBy(method) : []).Prepend(method).Any(declaration => PinnedOn(declaration) is not null);
        var isTaken = methods.Any(other => other.Name == method.Name && !Overloads.HaveSameSignature(other, method) && Declared(other) == name);
        return isTaken && !isPinned ? Overloads.WithTypes(method) : name;

        string Declared(IMethodSymbol one) => isGrain ? OfGrainMethod(one) : Of(one);
    }

    public static string? PinnedOn(ISymbol symbol) => Values(symbol, "WireName").FirstOrDefault();

    /// <summary>Returns the default kind for the name of an interface: <c>Shop.ICart</c> gives <c>cart</c>.</summary>
    public static string KindOf(string name) => WithoutPrefix(name.Substring(name.LastIndexOf('.') + 1)).ToLowerInvariant();

    /// <summary>Returns the kind that references to an interface address.</summary>
    public static string KindOf(INamedTypeSymbol type) => Values(type, "Grain").FirstOrDefault() ?? KindOf(Of(type));

    /// <summary>Returns the name that callers send for an interface, with its namespace.</summary>
    public static string QualifiedOf(INamedTypeSymbol type)
    {
        var name = PinnedOn(type) ?? type.Name;
        return name.Contains('.') || type.ContainingNamespace.IsGlobalNamespace
            ? name
            : $"{GeneratedNames.Unescaped(type.ContainingNamespace.ToDisplayString())}.{name}";
    }

    public static string WithoutPrefix(string name) => name.Length > 1 && name[0] == 'I' && char.IsUpper(name[1]) ? name.Substring(1) : name;

    public static string Display(ISymbol symbol) => symbol.ToDisplayString(SymbolDisplayFormat.CSharpShortErrorMessageFormat);

    public static IEnumerable<Problem> Check(INamedTypeSymbol type, IReadOnlyList<IMethodSymbol> methods)
    {
        foreach (var problem in CheckSyntax(type)) yield return problem;
        var hasKind = Attributes(type, "Grain").Any();
        if (!hasKind && Values(type, "WireAlias").FirstOrDefault(alias => KindOf(alias) != KindOf(Of(type))) is { } renamed)
            yield return Problem.At(type, Rules.KindNotPinned, Display(type), renamed, KindOf(renamed));

        var owners = new Dictionary<string, IMethodSymbol>();
        foreach (var method in methods)
        {
            foreach (var name in AcceptedBy(method, Among(method, methods, InterfaceReader.IsGrainInterface(type))))
            {
                if (!owners.TryGetValue(name, out var other)) owners.Add(name, method);
                else yield return Problem.At(method, Rules.MethodNameConflict, Display(other), Display(method), name);
            }

            foreach (var problem in CheckSyntax(method).Concat(CheckParameters(method))) yield return problem;
        }
    }

    /// <summary>A redeclaration keeps the name of the method that it hides. That of an observer is an overload.</summary>
    static string OfGrainMethod(IMethodSymbol method) =>
        PinnedOn(method) ?? (Redeclarations.HiddenBy(method).FirstOrDefault() is { } hidden ? OfGrainMethod(hidden) : Overloads.NameOf(method));

    static IEnumerable<Problem> CheckParameters(IMethodSymbol method)
    {
        var names = new HashSet<string>(Values(method, "WireRemoved"));
        IParameterSymbol? added = null;
        foreach (var parameter in method.Parameters.Where(p => !InterfaceReader.IsToken(p.Type)))
        {
            foreach (var problem in CheckSyntax(parameter)) yield return problem;
            foreach (var name in AcceptedBy(parameter, Of(parameter)).Where(name => !names.Add(name)))
                yield return Problem.At(parameter, Rules.ParameterNameConflict, Display(method), name);

            if (Attributes(parameter, "WireAdded").Any())
            {
                added = parameter;
                if (!parameter.IsOptional && !IsNullable(parameter))
                    yield return Problem.At(parameter, Rules.InvalidAddedParameter, Display(method), parameter.Name,
                        "it must be optional or nullable");
            }
            else if (added is not null)
            {
                yield return Problem.At(parameter, Rules.InvalidAddedParameter, Display(method), added.Name,
                    $"it must come after '{parameter.Name}'");
            }
        }
    }

    static IEnumerable<Problem> CheckSyntax(ISymbol symbol) =>
        from name in Values(symbol, "WireName").Concat(Values(symbol, "WireAlias")).Concat(Values(symbol, "WireRemoved"))
        where !(symbol is INamedTypeSymbol ? name.Split('.') : [name]).All(SyntaxFacts.IsValidIdentifier)
        select Problem.At(symbol, Rules.InvalidWireName, symbol.Name, name);

    public static bool IsNullable(IParameterSymbol parameter) => parameter.Type.IsValueType
        ? parameter.Type.OriginalDefinition.SpecialType == SpecialType.System_Nullable_T
        : parameter.NullableAnnotation != NullableAnnotation.NotAnnotated;

    static IEnumerable<string> AcceptedBy(ISymbol symbol, string name) => Values(symbol, "WireAlias").Prepend(name).Distinct();

    public static IEnumerable<string> Values(ISymbol symbol, string attribute) =>
        Attributes(symbol, attribute).Where(a => a.ConstructorArguments.Length == 1).Select(a => a.ConstructorArguments[0].Value as string ?? "");

    public static IEnumerable<AttributeData> Attributes(ISymbol symbol, string name) =>
        symbol.GetAttributes().Where(a => SymbolNames.IsDisplayedAs(a.AttributeClass, $"ActorCluster.{name}Attribute"));
}
