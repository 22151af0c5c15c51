using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;

namespace ActorCluster.Serialization;

/// <summary>
/// Decides how each instance field of a type is stored: through the public property that exposes it, under its own name, or not at all. Every field
/// is accounted for, which is why no data can go missing unnoticed.
/// </summary>
sealed class MemberDiscovery
{
    const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    static readonly TypeCache<FieldInfo[]> KnownDataFields = new(static type => [.. FieldsOf(type).Except(ExcludedFields.Of(type))]);

    readonly CodecCatalog _catalog;
    readonly JsonTypeInfo? _info;
    readonly List<FieldInfo> _fields;
    readonly HashSet<FieldInfo> _accountedFor;
    readonly HashSet<FieldInfo> _overridden = [];

    /// <summary>The fields that a settable property stores and restores, with its name.</summary>
    readonly Dictionary<FieldInfo, string> _restoredBy = [];

    /// <param name="catalog">The codecs.</param>
    /// <param name="type">A class or a struct.</param>
    /// <param name="info">Its contract, or null if System.Text.Json does not treat it as an object.</param>
    public MemberDiscovery(CodecCatalog catalog, Type type, JsonTypeInfo? info)
    {
        (_catalog, _info, _fields) = (catalog, info, [.. FieldsOf(type)]);
        _accountedFor = [.. _fields.Except(DataFields(type))];
        var found = new List<(MemberInfo? Source, JsonPropertyInfo? Contract)>();
        foreach (var contract in info?.Properties ?? []) found.Add((contract.AttributeProvider as MemberInfo, contract));
        foreach (var property in PropertiesOf(type).Where(p => p.GetMethod?.IsPublic == true && !Has(found, p)).ToList())
        {
            var namesake = found.Find(f => f.Source?.Name == property.Name).Source;
            // A generated contract has no modifiers; it lacks a property only if hot reload added that property.
            if (namesake is null && (info is null || info.OriginatingResolver is JsonSerializerContext)) found.Add((property, null));
            else if (BackingField(property) is not { } field) continue;
            else if (namesake is null) _accountedFor.Add(field); // A contract modifier has removed the property.
            else if (property.GetMethod!.IsVirtual) AccountForOverridden(field, namesake);
        }

        found.AddRange(_fields.Where(f => f.IsPublic && !Has(found, f)).ToList().Select(f => ((MemberInfo?)f, (JsonPropertyInfo?)null)));
        // Fields and settable properties take precedence over read-only views of the same field.
        var members = found.OrderBy(f => f.Source is FieldInfo ? 0 : f.Source is PropertyInfo { CanWrite: true } ? 1 : 2)
            .ToDictionary(f => f, f => Describe(f.Source, f.Contract));
        foreach (var one in found)
        {
            if (members[one] is { } member && (one.Contract is not null || !IsTaken(member.Name))) Members.Add(member);
            else if (members[one] is not null && (one.Source as FieldInfo ?? BackingField((PropertyInfo)one.Source!)) is { } field)
                _accountedFor.Remove(field);
        }

        // The private fields of these types are implementation details. Their values are verified as a whole instead.
        IsOpaque = type.IsAssignableTo(typeof(IMessage)) || (TypeRules.IsFramework(type) && type.IsClass && !type.IsAssignableTo(typeof(ITuple)));
        if (IsOpaque) return;
        foreach (var field in _fields.Where(f => !_accountedFor.Contains(f))) AddHiddenField(field);
        foreach (var member in Members.Where(m => m.Field is not null)) NameField(member, member.Field!);
        AddUnwrittenFields(type);
    }

    public List<StoredMember> Members { get; } = [];

    /// <summary>Gets the JSON names of excluded members. They are discarded on reading instead of being preserved.</summary>
    public List<string> IgnoredNames { get; } = [];

    /// <summary>Gets the fields that are not written themselves, and that a setter or a constructor must restore.</summary>
    public List<FieldInfo> RestoredFields { get; } = [];

    /// <summary>Gets the fields that this version does not write, although one with other accessors does.</summary>
    public List<StoredMember> Unwritten { get; } = [];

    public StoredMember? ExtensionData { get; private set; }

    public bool IsOpaque { get; }

    /// <summary>Returns the instance fields that hold data: all except the <see cref="ExcludedFields"/>.</summary>
    public static FieldInfo[] DataFields(Type type) => KnownDataFields.Of(type);

    /// <summary>Returns a name without the prefixes that are conventional for fields.</summary>
    public static string Stem(MemberInfo member) =>
        CompilerNames.SourceName(member) is var name && name.StartsWith("m_", StringComparison.Ordinal) ? name[2..] : name.TrimStart('_');

    public static IEnumerable<FieldInfo> FieldsOf(Type type) => TypeRules.Hierarchy(type).SelectMany(level => level.GetFields(Declared));

    /// <summary>The code of an override can reach the field of the auto-property that it overrides, through <c>base</c>.</summary>
    void AccountForOverridden(FieldInfo field, MemberInfo overriding)
    {
        var hasOwnSetter = overriding is PropertyInfo { SetMethod.IsPublic: true } property && BackingField(property) is null;
        if (IsIgnored(overriding)) _accountedFor.Add(field);
        else if (!hasOwnSetter) _overridden.Add(field);
        else if (_accountedFor.Add(field)) RestoredFields.Add(field);
    }

    StoredMember? Describe(MemberInfo? source, JsonPropertyInfo? contract)
    {
        var name = contract?.Name ?? JsonName(source!, source!.Name);
        var member = source is not null && IsIgnored(source) ? null : source switch
        {
            PropertyInfo property => Describe(property, name, contract),
            FieldInfo field => Describe(field, name, contract),
            _ => new StoredMember(_catalog, name, contract!.PropertyType, null, contract)
            {
                Get = contract.Get,
                Set = contract.Set,
                HasCustomSetter = true,
            },
        };
        if (member is null) IgnoredNames.Add(name);
        if (contract?.IsExtensionData != true) return member;
        ExtensionData = member;
        return null;
    }

    StoredMember? Describe(FieldInfo field, string name, JsonPropertyInfo? contract)
    {
        if (!_accountedFor.Add(field) && contract?.Get is null) return null;
        var member = FieldMember(field, name, field, contract?.Get is null ? null : contract);
        if (member is not null) member.IsIgnoredByJsonSerializer = contract?.Set is null;
        return member;
    }

    StoredMember? Describe(PropertyInfo property, string name, JsonPropertyInfo? contract)
    {
        var (getter, setter) = (new FieldUsage(property.GetMethod, _fields), new FieldUsage(property.SetMethod, _fields));
        var isIncluded = property.IsDefined(typeof(JsonIncludeAttribute));
        var isSettable = property.SetMethod is { } set && (set.IsPublic || isIncluded);
        var isAutomatic = property.SetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) == true;
        var field = getter.Returned is { } returned && (returned.FieldType == property.PropertyType
            || (!isSettable && contract?.CustomConverter is null
                && (getter.IsReadOnlyView || returned.FieldType.IsAssignableTo(property.PropertyType))))
                ? returned
                : null;
        if (field is not null && (!isSettable || isAutomatic) && (_accountedFor.Add(field) || isSettable))
        {
            var direct = FieldMember(field, name, property, contract, mustBeStored: isSettable);
            if (direct is null) return null;
            direct.IsIgnoredByJsonSerializer = !isSettable;
            if (!isSettable && !field.IsPublic) direct.FieldName = JsonName(field, null);
            return direct;
        }

        if (!CanBox(property.PropertyType)) return null;
        var isReadable = property.GetMethod is { } get && (get.IsPublic || isIncluded);
        if (isSettable && isReadable)
        {
            foreach (var covered in getter.Read.Where(f => f == field || setter.Assigned.Contains(f) || setter.Referenced.Contains(f)))
            {
                if (!_accountedFor.Add(covered)) continue;
                _restoredBy[covered] = name;
                if (covered != field && contract?.CustomConverter is null) RestoredFields.Add(covered);
            }
        }
        else if (isReadable && _catalog.Options.IgnoreReadOnlyProperties && _catalog.For(property.PropertyType) is not CollectionCodec)
        {
            return null;
        }

        return new StoredMember(_catalog, name, property.PropertyType, property, contract)
        {
            // A computed property runs on a clone, but a stored one must return the objects of the value itself.
            Get = isReadable ? Accessors.Getter(property.GetMethod!, isSettable ? [.. getter.Assigned.Union(getter.Referenced)] : []) : null,
            Set = isSettable ? Accessors.Setter(property.SetMethod!) : null,
            HasCustomSetter = true,
            NumberHandling = NumberHandlingOf(property),
        };
    }

    void AddHiddenField(FieldInfo field)
    {
        var property = CompilerNames.IsGenerated(field) ? field.DeclaringType!.GetProperty(CompilerNames.SourceName(field), Declared) : null;
        var source = (MemberInfo?)property ?? field;
        var isComputed = property?.GetMethod?.IsPublic == true && IgnoredNames.Contains(JsonName(property, property.Name));
        var name = property is not null && !isComputed ? JsonName(property, property.Name) : JsonName(field, null);
        if (IsTaken(name)) name = HiddenName(field);
        if (IsTaken(name)) name = $"{field.DeclaringType!.Name}.{CompilerNames.SourceName(field)}";
        if (FieldMember(field, name, source, null) is not { } member) return;
        (member.IsHidden, member.FieldName) = (true, name);
        member.OmitsInitial = _overridden.Contains(field);
        if (name == HiddenName(field) && !member.OmitsInitial && Stem(field) is [var first, .. var rest] && _catalog.Purpose != Purpose.Message)
            member.ExposedName = JsonName(field, char.ToUpperInvariant(first) + rest);
        member.IsIgnoredByJsonSerializer = true;
        Members.Add(member);
    }

    void NameField(StoredMember member, FieldInfo field)
    {
        if (member.Source is FieldInfo) member.FieldName = member.Name;
        else if (member.FieldName is { } own && own != member.Name && IsTaken(own)) member.FieldName = null;
        if (member.FieldName is null) return;
        member.Aliases.AddRange(field.GetCustomAttributes<WireAliasAttribute>().Select(alias => alias.Name));
        // With [JsonInclude], System.Text.Json names the field, which must still find the value that it had without the attribute.
        if (field.IsDefined(typeof(JsonIncludeAttribute)) && !IsTaken(HiddenName(field))) member.Aliases.Add(HiddenName(field));
        IgnoredNames.AddRange([member.FieldName, .. member.Aliases]);
        new FieldViews(Members, _fields, _catalog.Purpose).Link(member, field);
    }

    void AddUnwrittenFields(Type type)
    {
        var excluded = ExcludedFields.ValuesOf(type);
        IgnoredNames.AddRange(ExcludedFields.BookkeepingOf(type, excluded).Select(HiddenName));
        if (_catalog.Purpose == Purpose.Message) return;
        foreach (var field in excluded.Where(AmbiguousFields.MayHoldData).Concat(_restoredBy.Keys))
        {
            var name = JsonName(field, null);
            if (CompilerNames.IsGenerated(field) || IsTaken(name)) continue;
            if (FieldMember(field, name, field, null, mustBeStored: true) is not { } member) continue;
            member.FallbackName = _restoredBy.GetValueOrDefault(field);
            if (!excluded.Contains(field) || !DebugBuilds.MayHaveStored(type, field)) Unwritten.Add(member);
            IgnoredNames.Add(name);
        }
    }

    /// <summary>
    /// Returns a member that accesses a field directly, or null if the field's type is not data and its constructor must restore it.
    /// </summary>
    StoredMember? FieldMember(FieldInfo field, string name, MemberInfo source, JsonPropertyInfo? contract, bool mustBeStored = false)
    {
        if (!CanBox(field.FieldType)) return null;
        var member = new StoredMember(_catalog, name, field.FieldType, source, contract)
        {
            Field = field,
            Get = Accessors.Getter(field),
            Set = Accessors.Setter(field),
            NumberHandling = NumberHandlingOf(source),
        };
        if (mustBeStored || member.Codec.IsData) return member;
        RestoredFields.Add(field);
        return null;
    }

    JsonNumberHandling? NumberHandlingOf(MemberInfo source) =>
        source.GetCustomAttribute<JsonNumberHandlingAttribute>()?.Handling ?? _info?.NumberHandling;

    string JsonName(MemberInfo source, string? name) => PinnedNames.Of(source) ?? source.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name
        ?? (name is null ? HiddenName((FieldInfo)source) : _catalog.Options.PropertyNamingPolicy?.ConvertName(name) ?? name);

    bool IsTaken(string name) => Members.Exists(m => _catalog.NameComparer.Equals(m.Name, name));

    FieldInfo? BackingField(PropertyInfo property) => FieldUsage.BackingFieldOf(property, _fields);

    public static string HiddenName(FieldInfo field) => "_" + Stem(field);

    /// <summary>Returns whether a field is declared as a lock commonly is. Its value decides whether it is one.</summary>
    public static bool MayBeLock(FieldInfo field) =>
        field is { IsInitOnly: true, IsPublic: false } && field.FieldType == typeof(object) && !CompilerNames.IsGenerated(field);

    public static bool CanBox(Type type) => !(type.IsPointer || type.IsFunctionPointer || type.IsByRef || type.IsByRefLike);

    static bool Has(List<(MemberInfo? Source, JsonPropertyInfo? Contract)> found, MemberInfo member) =>
        found.Exists(f => f.Source?.HasSameMetadataDefinitionAs(member) == true);

    public static bool IsIgnored(MemberInfo member) => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.Always
        || (member is FieldInfo && member.IsDefined(typeof(NonSerializedAttribute)) && !member.IsDefined(typeof(JsonIncludeAttribute)));

    public static IEnumerable<PropertyInfo> PropertiesOf(Type type) =>
        TypeRules.Hierarchy(type).SelectMany(level => level.GetProperties(Declared)).Where(property => property.GetIndexParameters().Length == 0);
}
