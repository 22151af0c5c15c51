using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Generator.Contracts;

/// <summary>A member with its JSON name.</summary>
sealed record StoredMember(string Name, ISymbol Symbol, ITypeSymbol Type)
{
    /// <summary>For a private field, the name that it has without attributes.</summary>
    public string? FieldName { get; init; }

    /// <summary>For a private field, the property from which it is read if its own name is absent.</summary>
    public string? Alias { get; init; }

    public INamedTypeSymbol? Converter { get; init; } = JsonStyle.ConverterOn(Symbol);
}

/// <summary>
/// Finds the members that can hold stored data, and their JSON names. It reads only declarations, so editing a method or an accessor changes nothing.
/// </summary>
sealed class StoredMembers(Compilation compilation, JsonStyle style)
{
    /// <summary>Returns the members of a type, including those that an attribute excludes.</summary>
    public IEnumerable<StoredMember> Of(INamedTypeSymbol type)
    {
        // A reference assembly has no private members. They are skipped in an IDE too, so that it agrees with the build.
        var members = SymbolRules.Hierarchy(type).Where(level => !SymbolRules.IsFramework(level)).SelectMany(level => level.GetMembers())
            .Where(member => !member.IsStatic && (IsOwn(member) || IsPublic(member))).ToList();
        var fields = members.OfType<IFieldSymbol>().ToList();
        var properties = members.OfType<IPropertySymbol>().Where(property => !property.IsIndexer).ToList();
        foreach (var property in properties.Where(property => !IsComputed(property, fields)).OrderByDescending(ShapeChecker.IsSettable))
            yield return new(NameOf(property, style.Convert(property.Name)), property, property.Type);

        var names = new HashSet<string>();
        foreach (var field in fields.Where(field => field.AssociatedSymbol is null && !IsLock(field)))
        {
            var member = IsPublic(field) ? new(NameOf(field, style.Convert(field.Name)), field, field.Type) : DescribePrivate(field, properties);

            // A base class can have a field with the same name.
            yield return names.Add(member.Name) ? member : member with { Name = $"{field.ContainingType.Name}.{SourceName(field)}" };
        }
    }

    public IEnumerable<string> GettersOf(INamedTypeSymbol type) =>
        from property in SymbolRules.Hierarchy(type).SelectMany(level => level.GetMembers()).OfType<IPropertySymbol>()
        where IsPublic(property) && !SymbolRules.IsIgnored(property)
        select NameOf(property, style.Convert(property.Name));

    StoredMember DescribePrivate(IFieldSymbol field, List<IPropertySymbol> properties)
    {
        var stem = Stem(SourceName(field));
        var fieldName = "_" + stem;
        var propertyName = stem.Length == 0 ? "" : char.ToUpperInvariant(stem[0]) + stem.Substring(1);
        var isIncluded = SymbolRules.JsonAttribute(field, "JsonInclude") is not null;
        var name = NameOf(field, isIncluded ? style.Convert(field.Name) : fieldName);
        var view = properties.Find(property => property.Name == propertyName && Same(property.Type, field.Type));
        return new(name, field, field.Type)
        {
            FieldName = fieldName,
            Alias = !isIncluded && stem.Length > 0 && name == fieldName ? style.Convert(propertyName) : null,
            Converter = JsonStyle.ConverterOn(field) ?? (view is null ? null : JsonStyle.ConverterOn(view)),
        };
    }

    bool IsComputed(IPropertySymbol property, List<IFieldSymbol> fields) =>
        IsOwn(property) && !ShapeChecker.IsSettable(property) && !SymbolRules.IsIgnored(property)
        && !fields.Exists(field => Same(field.AssociatedSymbol, property));

    bool IsOwn(ISymbol member) => Same(member.ContainingAssembly, compilation.Assembly);

    /// <summary>Returns whether a field is declared as in <c>readonly object _gate = new()</c>.</summary>
    static bool IsLock(IFieldSymbol field) => field.IsReadOnly && field.Type.SpecialType == SpecialType.System_Object
        && field.DeclaringSyntaxReferences.Select(reference => reference.GetSyntax()).OfType<VariableDeclaratorSyntax>()
            .Any(declaration => declaration.Initializer?.Value is BaseObjectCreationExpressionSyntax);

    /// <summary>The field of a captured constructor parameter is named &lt;name&gt;P.</summary>
    static string SourceName(IFieldSymbol field) =>
        field.Name.StartsWith("<", StringComparison.Ordinal) ? field.Name.Substring(1, field.Name.LastIndexOf('>') - 1) : field.Name;

    static string Stem(string name) => name.StartsWith("m_", StringComparison.Ordinal) ? name.Substring(2) : name.TrimStart('_');

    /// <summary>In a positional record, <c>[WireName]</c> is on the constructor's parameter.</summary>
    static string NameOf(ISymbol member, string otherwise) =>
        member.ContainingType.InstanceConstructors.SelectMany(constructor => constructor.Parameters).Where(parameter => parameter.Name == member.Name)
            .Prepend(member).Select(WireNames.PinnedOn).FirstOrDefault(name => name is not null)
        ?? JsonStyle.NameIn(member, "JsonPropertyName") ?? otherwise;

    static bool IsPublic(ISymbol member) => member.DeclaredAccessibility == Accessibility.Public;

    static bool Same(ISymbol? left, ISymbol? right) => SymbolEqualityComparer.Default.Equals(left?.OriginalDefinition, right?.OriginalDefinition);
}
