using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Generator.Contracts;

/// <summary>Describes types by their JSON, and collects an entry for each application type that they reach.</summary>
sealed class TypeCatalog(Compilation compilation, CancellationToken ct)
{
    /// <summary>A generic type can expand without end, so it is described inside itself only this many times.</summary>
    const int MaxExpansions = 3;

    static readonly SymbolDisplayFormat Plain = SymbolDisplayFormat.FullyQualifiedFormat
        .WithGlobalNamespaceStyle(SymbolDisplayGlobalNamespaceStyle.Omitted)
        .AddMiscellaneousOptions(SymbolDisplayMiscellaneousOptions.ExpandValueTuple);

    static readonly SymbolDisplayFormat Unqualified = new(genericsOptions: SymbolDisplayGenericsOptions.IncludeTypeParameters);

    readonly Dictionary<string, Entry> _entries = [];
    readonly Dictionary<ISymbol, ILookup<ISymbol?, INamedTypeSymbol>> _subtypes = new(SymbolEqualityComparer.Default);
    readonly Stack<ISymbol> _path = new();

    public IEnumerable<Entry> Entries => _entries.Values;

    public static IEnumerable<INamedTypeSymbol> TypesIn(INamespaceOrTypeSymbol scope) =>
        scope.GetTypeMembers().Concat(scope.GetMembers().OfType<INamespaceOrTypeSymbol>().SelectMany(TypesIn));

    public static string FullName(ITypeSymbol type) => type.ToDisplayString(Plain).Replace(" ", "");

    /// <summary>Returns the name of a type in the contract file. Collections that have the same JSON have the same name.</summary>
    /// <param name="type">The type.</param>
    /// <param name="style">The options with which it is serialized.</param>
    /// <param name="converter">The converter of the member that has the type, or null.</param>
    public string Describe(ITypeSymbol type, JsonStyle style, INamedTypeSymbol? converter = null)
    {
        ct.ThrowIfCancellationRequested();
        if (type is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } nullable)
            return Describe(nullable.TypeArguments[0], style, converter) + "?";
        converter ??= style.ConverterOf(type);
        if (converter is not null && !JsonStyle.WritesEnumNames(converter)) return $"converter<{converter.Name}>";
        return type switch
        {
            ITypeParameterSymbol parameter => $"T{parameter.Ordinal + 1}",
            IArrayTypeSymbol { ElementType.SpecialType: SpecialType.System_Byte, Rank: 1 } => "bytes",
            IArrayTypeSymbol array => Generic(array.Rank == 1 ? "list" : $"array{array.Rank}", [array.ElementType], style),
            INamedTypeSymbol { TypeKind: TypeKind.Enum } named => DescribeEnum(named, converter is not null || style.NamesEnums),
            INamedTypeSymbol named => DescribeNamed(named, style),
            _ => "object",
        };
    }

    /// <summary>Returns the concrete types that derive from a type, in this project and in the type's own.</summary>
    public IEnumerable<INamedTypeSymbol> SubtypesOf(INamedTypeSymbol type) => SubtypesIn(compilation.Assembly)[type.OriginalDefinition]
        .Concat(SubtypesIn(type.ContainingAssembly)[type.OriginalDefinition].Where(other => other.DeclaredAccessibility == Accessibility.Public))
        .Select(other => other.Arity > 0 && other.Arity == type.Arity ? other.Construct([.. type.TypeArguments]) : other)
        .Where(other => BasesOf(other).Contains(type, SymbolEqualityComparer.Default));

    string DescribeNamed(INamedTypeSymbol type, JsonStyle style)
    {
        if (SyntaxFacts.GetKeywordKind(FullName(type)) != SyntaxKind.None) return FullName(type);
        if (InterfaceReader.IsGrainInterface(type)) return $"grain<{WireNames.KindOf(type)}{Generics.SuffixOf(type)}>";
        if (SymbolRules.IsAssignableTo(type, "ActorCluster.IGrainObserver")) return "observer";
        if (type.TypeKind == TypeKind.Error || SymbolRules.IsScalar(type)) return type.Name;
        if (!SymbolRules.IsFramework(type) && !SymbolRules.IsCustomCollection(type)) return DescribeObject(type, style);
        if (IsExpanded(type) && !SymbolRules.IsFramework(type)) return type.Name;
        _path.Push(type.OriginalDefinition);
        var name = (ArgumentsOf(type, "IDictionary") ?? ArgumentsOf(type, "IReadOnlyDictionary")) is { } pair ? DescribeMap(pair, style)
            : ArgumentsOf(type, "IEnumerable") is { } element ? Generic(SequenceName(type), element, style)
            : Generic(type.Name, type.TypeArguments, style);
        _path.Pop();
        return name;
    }

    string DescribeMap(IReadOnlyList<ITypeSymbol> pair, JsonStyle style)
    {
        var key = Describe(pair[0], style);

        // As the key of a dictionary, an enum is always written by name.
        if (_entries.TryGetValue(key, out var entry)) entry.With("key", entry.Tag("by") == "number");
        return $"map<{key},{Describe(pair[1], style)}>";
    }

    string DescribeEnum(INamedTypeSymbol type, bool isByName)
    {
        var name = FullName(type) + (isByName ? "~EnumNames" : "");
        // The members of a framework enum depend on the SDK.
        if (SymbolRules.IsFramework(type) || _entries.ContainsKey(name)) return name;
        _entries[name] = new Entry("enum", name, symbol: type).With("by", isByName ? "name" : "number").With(
            from member in type.GetMembers().OfType<IFieldSymbol>()
            where member.HasConstantValue
            let pinned = isByName ? JsonStyle.NameIn(member, "JsonStringEnumMemberName") : null
            select new Entry("value", pinned ?? member.Name, FormattableString.Invariant($"{member.ConstantValue}"), member));
        return name;
    }

    string DescribeObject(INamedTypeSymbol type, JsonStyle style)
    {
        var name = FullName(type) + style.Suffix;
        if (_entries.ContainsKey(name) || IsExpanded(type)) return name;
        var discriminator = SymbolRules.JsonAttribute(type, "JsonPolymorphic")?.NamedArguments
            .FirstOrDefault(option => option.Key == "TypeDiscriminatorPropertyName").Value.Value as string;
        var entry = _entries[name] = new Entry("type", name, symbol: type).With("abstract", type.IsAbstract)
            .With("discriminator", discriminator == "$type" ? null : discriminator);
        entry.Getters.UnionWith(new StoredMembers(compilation, style).GettersOf(type).Select(Entry.Escape));
        _path.Push(type.OriginalDefinition);
        // An abstract type has no instances, and each derived type lists the members that it inherits.
        if (!type.IsAbstract) entry.With(MembersOf(type, style));
        if (!type.IsSealed) entry.With(DerivedFrom(type, style));
        entry.With(SymbolRules.CasesOf(type).Select(one => new Entry("case", one.ToDisplayString(Unqualified), Describe(one, style), one)));
        _path.Pop();
        return name;
    }

    IEnumerable<Entry> MembersOf(INamedTypeSymbol owner, JsonStyle style)
    {
        var members = new StoredMembers(compilation, style).Of(owner).GroupBy(member => member.Name, (_, overrides) => overrides.First());
        foreach (var stored in members)
        {
            var (name, member, type) = stored;
            var converter = stored.Converter;
            var isData = (converter ?? style.ConverterOf(type)) is not null || SymbolRules.WhyUnsupported(type) is null;
            if (!isData || SymbolRules.JsonAttribute(member, "JsonExtensionData") is not null) continue;
            var isRequired = member is IPropertySymbol { IsRequired: true } || SymbolRules.JsonAttribute(member, "JsonRequired") is not null;
            yield return SymbolRules.IsIgnored(member)
                ? new Entry("ignored", name) { FieldName = stored.FieldName }
                : new Entry("member", name, Describe(type, style, converter), member) { FieldName = stored.FieldName }
                    .With("required", isRequired).With("alias", stored.Alias).With("was", WireNames.Values(member, "WireAlias"));
        }
    }

    IEnumerable<Entry> DerivedFrom(INamedTypeSymbol type, JsonStyle style)
    {
        var listed = type.GetAttributes().Where(a => a is { AttributeClass.Name: "JsonDerivedTypeAttribute", ConstructorArguments.Length: 2 })
            .ToLookup(a => a.ConstructorArguments[0].Value as ISymbol, a => a.ConstructorArguments[1].Value, SymbolEqualityComparer.Default);
        var found = SubtypesOf(type);
        return
            from derived in found.Union<ISymbol?>(listed.Select(same => same.Key), SymbolEqualityComparer.Default).OfType<INamedTypeSymbol>()
            select new Entry("derived", derived.Name, Describe(derived, style), derived)
                .With("discriminator", listed[derived].Select(value => FormattableString.Invariant($"{value}")));
    }

    ILookup<ISymbol?, INamedTypeSymbol> SubtypesIn(IAssemblySymbol assembly) => _subtypes.TryGetValue(assembly, out var known)
        ? known
        : _subtypes[assembly] = TypesIn(assembly.GlobalNamespace).Where(type => !type.IsAbstract)
            .SelectMany(BasesOf, (type, parent) => (Type: type, Parent: (ISymbol?)parent.OriginalDefinition))
            .ToLookup(pair => pair.Parent, pair => pair.Type, SymbolEqualityComparer.Default);

    bool IsExpanded(INamedTypeSymbol type) =>
        _path.Count(outer => SymbolEqualityComparer.Default.Equals(outer, type.OriginalDefinition)) >= MaxExpansions;

    string Generic(string name, IReadOnlyList<ITypeSymbol> arguments, JsonStyle style) =>
        arguments.Count == 0 ? name : $"{name}<{string.Join(",", arguments.Select(argument => Describe(argument, style)))}>";

    static string SequenceName(INamedTypeSymbol type) =>
        (ArgumentsOf(type, "ISet") ?? ArgumentsOf(type, "IReadOnlySet")) is not null || type.Name == "IImmutableSet" ? "set" : "list";

    static IEnumerable<INamedTypeSymbol> BasesOf(INamedTypeSymbol type) => SymbolRules.Hierarchy(type.BaseType).Concat(type.AllInterfaces);

    static IReadOnlyList<ITypeSymbol>? ArgumentsOf(INamedTypeSymbol type, string collection) =>
        type.AllInterfaces.Add(type).FirstOrDefault(i => SymbolRules.NameOf(i) == "System.Collections.Generic." + collection)?.TypeArguments;
}
