using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Contracts;

/// <summary>A member with its JSON name. The alias is another name under which stored data is read into it.</summary>
sealed record StoredMember(string Name, ISymbol Symbol, ITypeSymbol Type, string? Alias);

/// <summary>Finds the members that the serializer stores, and their JSON names. A test keeps the two in agreement.</summary>
sealed class StoredMembers(Compilation compilation, JsonStyle style, CancellationToken ct)
{
    /// <summary>Returns the members of a type, including those that an attribute excludes.</summary>
    public IEnumerable<StoredMember> Of(INamedTypeSymbol type)
    {
        // A reference assembly has no private members. They are skipped in an IDE too, so that it agrees with the build.
        var members = SymbolRules.Hierarchy(type).Where(level => !SymbolRules.IsFramework(level)).SelectMany(level => level.GetMembers())
            .Where(member => !member.IsStatic && (IsOwn(member) || IsPublic(member))).ToList();
        var fields = members.OfType<IFieldSymbol>().ToList();
        foreach (var property in members.OfType<IPropertySymbol>().Where(p => !p.IsIndexer).OrderByDescending(ShapeChecker.IsSettable))
        {
            if (Describe(property, fields) is { } stored) yield return stored;
        }

        foreach (var field in fields.Where(field => field.AssociatedSymbol is null && !FieldUses.IsLock(field)))
        {
            var isNamed = IsPublic(field) || SymbolRules.JsonAttribute(field, "JsonInclude") is not null;
            var stem = Stem(field.Name);
            var name = NameOf(field, isNamed ? style.Convert(field.Name) : "_" + stem);
            var getter = !isNamed && stem.Length > 0 && name == "_" + stem ? style.Convert(char.ToUpperInvariant(stem[0]) + stem.Substring(1)) : null;
            yield return new(name, field, field.Type, getter);
        }
    }

    /// <summary>Returns the name of a field without its prefix. The field of a captured constructor parameter is named &lt;name&gt;P.</summary>
    static string Stem(string name) => name.StartsWith("<", StringComparison.Ordinal) ? Stem(name.Substring(1, name.LastIndexOf('>') - 1))
        : name.StartsWith("m_", StringComparison.Ordinal) ? name.Substring(2)
        : name.TrimStart('_');

    /// <summary>Returns what a property stores, or null if it is computed. Removes the fields that it accounts for.</summary>
    StoredMember? Describe(IPropertySymbol property, List<IFieldSymbol> fields)
    {
        var member = new StoredMember(NameOf(property, style.Convert(property.Name)), property, property.Type, Alias: null);
        if (!IsOwn(property) || fields.Exists(field => Same(field.AssociatedSymbol, property))) return member;
        var getter = GetterFields.Of(property, compilation, ct);
        if (getter.Cache is { } cache && SymbolRules.JsonAttribute(cache, "JsonInclude") is null) fields.RemoveAll(field => Same(field, cache));
        var returned = GetterFields.ReturnedBy(property, compilation, ct);
        var exposed = fields.Find(field => !IsPublic(field)
            && (returned is IParameterSymbol ? field.Name == $"<{returned.Name}>P" : Same(field, returned)));
        if (ShapeChecker.IsSettable(property) || SymbolRules.IsIgnored(property))
        {
            if (exposed is not null) fields.Remove(exposed);
            return member;
        }

        return IsPublic(property) && exposed is not null && !SymbolRules.IsIgnored(exposed) && fields.Remove(exposed)
            ? member with { Type = exposed.Type, Alias = "_" + Stem(exposed.Name) }
            : null;
    }

    bool IsOwn(ISymbol member) => Same(member.ContainingAssembly, compilation.Assembly);

    static string NameOf(ISymbol member, string otherwise) => JsonStyle.NameIn(member, "JsonPropertyName") ?? otherwise;

    static bool IsPublic(ISymbol member) => member.DeclaredAccessibility == Accessibility.Public;

    static bool Same(ISymbol? left, ISymbol? right) => SymbolEqualityComparer.Default.Equals(left?.OriginalDefinition, right?.OriginalDefinition);
}
