using System.Collections.Immutable;
using ActorCluster.Generator.Misuse;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.RoundTrip;

/// <summary>A member, a parameter or a result that holds values.</summary>
/// <param name="Name">Its name for messages.</param>
/// <param name="Location">Its location, or that of the nearest member in source code that leads to it.</param>
/// <param name="IsCertain">Whether its values are certain to be serialized without a converter that the compiler cannot see.</param>
sealed record Place(string Name, Location Location, bool IsCertain)
{
    /// <summary>Gets the names of the types that lead to it, separated by vertical bars.</summary>
    public string Types { get; init; } = "";

    public Place At(ISymbol symbol) => this with { Location = symbol.Locations.FirstOrDefault(location => location.IsInSource) ?? Location };
}

/// <summary>Walks the types that are reachable from a state, a parameter, a result or a table item.</summary>
/// <param name="compilation">The compilation.</param>
/// <param name="contract">The type whose <c>[GrainJson]</c> attribute may supply converters, or null.</param>
/// <param name="ct">Cancels the walk.</param>
sealed class ShapeChecker(Compilation compilation, INamedTypeSymbol? contract, CancellationToken ct)
{
    /// <summary>The diagnostic property that identifies the member.</summary>
    public const string MemberKey = "Member";

    /// <summary>The diagnostic property with the <see cref="Place.Types"/>.</summary>
    public const string TypesKey = "Types";

    /// <summary>A generic type can expand without end, as <c>Tree&lt;T&gt;</c> with a member of type <c>Tree&lt;List&lt;T&gt;&gt;</c> does.</summary>
    const int MaxVariants = 32;

    readonly Dictionary<ISymbol, HashSet<(string Type, bool IsCertain)>> _visited = new(SymbolEqualityComparer.Default);
    readonly List<ITypeSymbol?> _converted = ConvertedTypes(contract);

    public List<Diagnostic> Diagnostics { get; } = [];

    public void Check(ITypeSymbol type, Place place)
    {
        ct.ThrowIfCancellationRequested();
        if (type.TypeKind is TypeKind.Error or TypeKind.TypeParameter || HasConverter(type) || SymbolRules.IsScalar(type)) return;
        if (SymbolRules.HasLibraryContract(type)) return;
        place = place with { Types = $"{place.Types}|{SymbolRules.NameOf(type)}" };
        if (SymbolRules.WhyUnsupported(type) is { } reason)
            Report(place.IsCertain ? RoundTripRules.NotSerializable : RoundTripRules.NotStored, place, reason);
        else if (SymbolRules.IsUntyped(type)) Report(RoundTripRules.Untyped, place, type.ToDisplayString());
        else if (type is IArrayTypeSymbol array) Check(array.ElementType, place);
        else if (type is INamedTypeSymbol named && SymbolRules.IsFramework(type)) CheckArguments(named, place);
        else if (type is INamedTypeSymbol own && IsFirstVisit(own, place)) CheckMembers(own, place);
    }

    void CheckArguments(INamedTypeSymbol type, Place place)
    {
        foreach (var argument in type.TypeArguments) Check(argument, place);
    }

    void CheckMembers(INamedTypeSymbol type, Place outer)
    {
        var cases = SymbolRules.CasesOf(type);
        foreach (var one in cases) Check(one, outer);
        if (cases.Count > 0) return;

        var members = SymbolRules.Hierarchy(type).Where(level => !SymbolRules.IsFramework(level)).SelectMany(level => level.GetMembers())
            .Where(member => !member.IsStatic).ToList();
        var isCollection = SymbolRules.IsCustomCollection(type);
        if (isCollection) CheckArguments(type.AllInterfaces.First(i => SymbolRules.NameOf(i) == "System.Collections.Generic.IEnumerable"), outer);
        var excluded = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
        foreach (var property in members.OfType<IPropertySymbol>().Where(p => !p.IsIndexer))
        {
            var getter = GetterFields.Of(property, compilation, ct);
            if (SymbolRules.IsIgnored(property)) excluded.UnionWith(getter.Used.Where(field => Excludes(property, getter, field, members, outer)));
            else if (IsExcluded(property)) excluded.UnionWith(getter.Used);
            else if (GeneratedBy(property, getter) is var (generated, input) && excluded.Add(generated))
                Report(RoundTripRules.GeneratedOnRead, PlaceOf(generated, outer), $"'{property.Name}' takes it from {input} on first use");
            else if (getter.Cache is { } cache && SymbolRules.JsonAttribute(cache, "JsonInclude") is null && excluded.Add(cache))
                CheckCache(cache, property, outer);
            else if (!isCollection && IsSettable(property))
            {
                excluded.UnionWith(getter.Used);
                Check(property.Type, PlaceOf(property, outer));
            }
        }

        foreach (var field in members.OfType<IFieldSymbol>().Where(f => !excluded.Contains(f.OriginalDefinition)))
        {
            var member = field.AssociatedSymbol ?? field;
            if (member is IEventSymbol || IsExcluded(member) || SymbolRules.IsRebuilt(field.Type)) continue;
            var place = PlaceOf(member, outer) with { IsCertain = false };
            if (isCollection && member.DeclaredAccessibility == Accessibility.Public && !field.IsReadOnly)
                Report(RoundTripRules.CollectionMember, place);
            else if (!isCollection && !(member is IPropertySymbol property && IsSettable(property)) && !FieldUses.IsLock(field))
                Check(field.Type, place);
        }
    }

    /// <summary>
    /// Returns the field that only a getter fills, if the value comes from the clock or from randomness and is not stored with its object. A
    /// read-only call and the caller's copy of a reply would each generate their own.
    /// </summary>
    (IFieldSymbol Field, string Input)? GeneratedBy(IPropertySymbol property, GetterFields getter)
    {
        if (property.SetMethod is not null || getter.Filled is not { } field || FieldUses.IsAssignedOutside(field, property)) return null;
        if (IsExcluded(field) || SymbolRules.JsonAttribute(field, "JsonInclude") is not null) return null;
        if (SymbolRules.WhyUnsupported(field.Type) is not null) return null;

        // The serializer runs a public getter, and then stores its field, unless that looks like a cache.
        if (property.DeclaredAccessibility == Accessibility.Public && getter.Cache is null) return null;
        return new UnstableInputs(compilation, includesStatics: false, ct).Find(property) is { } input ? (field.OriginalDefinition, input) : null;
    }

    /// <summary>A cache and a value that is captured on first use have the same code, so only the author can say which one a field is.</summary>
    void CheckCache(IFieldSymbol cache, IPropertySymbol property, Place outer)
    {
        if (SymbolRules.IsIgnored(cache) || SymbolRules.IsRebuilt(cache.Type) || FieldUses.IsAssignedOutside(cache, property)) return;
        Report(RoundTripRules.Cache, PlaceOf(cache, outer), $"'{property.Name}' computes it from other members");
    }

    /// <summary>
    /// Returns whether the attribute of an ignored property excludes a field that its getter uses. It may mean only that view of the field if other
    /// code uses the field too, which is reported.
    /// </summary>
    bool Excludes(IPropertySymbol property, GetterFields getter, IFieldSymbol field, List<ISymbol> members, Place outer)
    {
        if (SymbolRules.IsIgnored(field) || SymbolRules.WhyUnsupported(field.Type) is not null) return true;
        if (field.DeclaredAccessibility == Accessibility.Public || SymbolRules.JsonAttribute(field, "JsonInclude") is not null) return false;
        var holdsValue = Same(field, GetterFields.ReturnedBy(property, compilation, ct)) || Same(field, getter.Filled)
            || GetterFields.TakesArgument(property, field, compilation, ct);
        if (!holdsValue || members.OfType<IPropertySymbol>().Any(Shows)) return false;
        if (FieldUses.IsUsedOutside(field, property))
            Report(RoundTripRules.Cache, PlaceOf(field, outer), $"it holds the value of '{property.Name}', which has [JsonIgnore]");
        return true;

        bool Shows(IPropertySymbol other) => other.GetMethod?.DeclaredAccessibility == Accessibility.Public && !SymbolRules.IsIgnored(other)
            && GetterFields.Of(other, compilation, ct).Used.Any(used => Same(used, field));
    }

    static bool Same(ISymbol? left, ISymbol? right) => SymbolEqualityComparer.Default.Equals(left?.OriginalDefinition, right?.OriginalDefinition);

    bool IsFirstVisit(INamedTypeSymbol type, Place place)
    {
        if (!_visited.TryGetValue(type.OriginalDefinition, out var variants)) _visited[type.OriginalDefinition] = variants = [];
        return variants.Count < MaxVariants && variants.Add((type.ToDisplayString(), place.IsCertain));
    }

    bool HasConverter(ITypeSymbol type) => SymbolRules.JsonAttribute(type, "JsonConverter") is not null
        || _converted.Exists(converted => converted is null || SymbolRules.Hierarchy(type).Contains(converted, SymbolEqualityComparer.Default));

    void Report(DiagnosticDescriptor rule, Place place, string detail = "")
    {
        var properties = ImmutableDictionary<string, string?>.Empty.Add(MemberKey, place.Name).Add(TypesKey, place.Types);
        Diagnostics.Add(Diagnostic.Create(rule, place.Location, properties, place.Name, detail));
    }

    static Place PlaceOf(ISymbol member, Place outer)
    {
        // The compiler stores a captured constructor parameter in a field named <name>P.
        var name = member.Name.StartsWith("<", StringComparison.Ordinal) ? member.Name.Substring(1, member.Name.LastIndexOf('>') - 1) : member.Name;
        return outer.At(member) with { Name = $"{member.ContainingType.Name}.{name}" };
    }

    static bool IsExcluded(ISymbol member) => SymbolRules.IsIgnored(member)
        || SymbolRules.JsonAttribute(member, "JsonConverter") is not null || SymbolRules.JsonAttribute(member, "JsonExtensionData") is not null;

    public static bool IsSettable(IPropertySymbol property) => property is { GetMethod: { } getter, SetMethod: { } setter }
        && ((getter.DeclaredAccessibility, setter.DeclaredAccessibility) is (Accessibility.Public, Accessibility.Public)
            || SymbolRules.JsonAttribute(property, "JsonInclude") is not null);

    /// <summary>Returns the types that the converters of a contract's context handle. Null stands for a factory, which may handle any type.</summary>
    static List<ITypeSymbol?> ConvertedTypes(INamedTypeSymbol? contract) =>
    [
        .. SymbolRules.Hierarchy(contract).SelectMany(level => level.GetAttributes())
            .Where(attribute => SymbolRules.NameOf(attribute.AttributeClass) == "ActorCluster.GrainJsonAttribute")
            .Select(attribute => attribute.ConstructorArguments.FirstOrDefault().Value).OfType<ISymbol>()
            .SelectMany(context => SymbolRules.JsonAttribute(context, "JsonSourceGenerationOptions")?.NamedArguments ?? [])
            .Where(option => option is { Key: "Converters", Value.IsNull: false }).SelectMany(option => option.Value.Values)
            .Select(converter => converter.Value).OfType<ITypeSymbol>().Where(converter => converter.Name != "JsonStringEnumConverter")
            .Select(ConvertedBy),
    ];

    /// <summary>Returns the type that a converter handles, or null for a factory.</summary>
    public static ITypeSymbol? ConvertedBy(ITypeSymbol? converter) =>
        SymbolRules.Hierarchy(converter).FirstOrDefault(level => level is { Name: "JsonConverter", Arity: 1 })?.TypeArguments[0];
}
