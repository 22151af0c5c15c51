using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using ActorCluster.Grains.Features.Queries;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>Relates the members of a ported class to the properties that Json.NET wrote for it. Its attributes are recognized by name.</summary>
sealed class OrleansMembers
{
    static readonly ConditionalWeakTable<ObjectContract, OrleansMembers> Known = [];

    readonly ObjectContract _contract;

    /// <summary>The names that a member can have had, most reliable first.</summary>
    readonly List<(string Name, StoredMember Member)> _names = [];

    /// <summary>The names of getters, whose values Json.NET writes although they derive from other members.</summary>
    readonly HashSet<string> _getters;

    OrleansMembers(ObjectContract contract)
    {
        _contract = contract;
        var fields = MemberDiscovery.FieldsOf(contract.Type).ToList();
        var sources = contract.Members.SelectMany(member => SourcesOf(member, fields), (member, source) => (Source: source, Member: member)).ToList();
        _names.AddRange(from one in sources let name = ExplicitName(one.Source) where name is not null select (name, one.Member));
        _names.AddRange(contract.Members.Select(member => (member.Name, member)));
        _names.AddRange(sources.Select(one => (one.Source.Name, one.Member)));
        _getters = MemberDiscovery.PropertiesOf(contract.Type)
            .Where(property => !property.CanWrite && new FieldUsage(property.GetMethod, fields).Returned is null)
            .Select(property => ExplicitName(property) ?? property.Name)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        Initialized = [.. sources.Where(one => IsSerialized(one.Source) && HasOtherInitial(one.Member)).Select(one => one.Member).Distinct()];
    }

    /// <summary>Gets the members whose initial value is not the value that Json.NET omits.</summary>
    public StoredMember[] Initialized { get; }

    public static OrleansMembers Of(ObjectContract contract) => Known.GetValue(contract, static contract => new OrleansMembers(contract));

    /// <summary>Returns the value for which Json.NET writes no property.</summary>
    public static object? OmittedValueOf(StoredMember member) =>
        member.Source?.GetCustomAttribute<DefaultValueAttribute>() is { } declared ? declared.Value : CodecCatalog.DefaultOf(member.Type);

    /// <summary>
    /// Returns the member for each of an object's property names. A name that only repeats other data has null, and an unknown one is absent.
    /// </summary>
    public Dictionary<string, StoredMember?> Match(HashSet<string> stored)
    {
        var (matches, taken) = (new Dictionary<string, StoredMember?>(StringComparer.Ordinal), new HashSet<StoredMember>());
        // A field and the property that returns it can both be stored.
        foreach (var (name, member) in _names.Where(known => stored.Contains(known.Name) && !matches.ContainsKey(known.Name)))
            matches[name] = taken.Add(member) ? member : null;

        // Json.NET ignores case when it reads, and a naming strategy may have added underscores.
        foreach (var name in stored.Where(name => !matches.ContainsKey(name)))
        {
            var similar = _names.Where(known => StatePath.AreSame(known.Name, name)).Select(known => known.Member).Except(taken);
            if (similar.Where(member => member.Set is not null).ToList() is [var only] && taken.Add(only)) matches[name] = only;
            else if (_getters.Contains(name)) matches[name] = null;
        }

        return matches;
    }

    static IEnumerable<MemberInfo> SourcesOf(StoredMember member, List<FieldInfo> fields)
    {
        if (member.Source is { } source) yield return source;
        if (member is { Set: not null, Source: PropertyInfo property } && new FieldUsage(property.GetMethod, fields).Returned is { } field)
            yield return field;
    }

    /// <summary>A member that is declared as non-nullable was not null, so it is absent only because it is new.</summary>
    static bool HasOtherInitial(StoredMember member) =>
        member is { IsStored: true, HasInitial: true, IsRequired: false } && !Equals(member.Initial, OmittedValueOf(member))
        && (member.Type.IsValueType || member.Nullability?.ReadState != NullabilityState.NotNull || OmittedValueOf(member) is not null);

    static Attribute? JsonNetAttribute(MemberInfo source, string name) =>
        source.GetCustomAttributes().FirstOrDefault(attribute => attribute.GetType().FullName == $"Newtonsoft.Json.{name}Attribute");

    static string? SettingOf(Attribute? attribute, string name) => attribute?.GetType().GetProperty(name)?.GetValue(attribute)?.ToString();

    bool IsDataContract => TypeRules.Hierarchy(_contract.Type).Any(level => level.IsDefined(typeof(DataContractAttribute)));

    DataMemberAttribute? DataMemberOf(MemberInfo source) => IsDataContract ? source.GetCustomAttribute<DataMemberAttribute>() : null;

    string? ExplicitName(MemberInfo source) => SettingOf(JsonNetAttribute(source, "JsonProperty"), "PropertyName") ?? DataMemberOf(source)?.Name;

    bool IsSerialized(MemberInfo source)
    {
        if (JsonNetAttribute(source, "JsonIgnore") is not null || source.IsDefined(typeof(IgnoreDataMemberAttribute))) return false;
        if ((JsonNetAttribute(source, "JsonProperty") ?? DataMemberOf(source)) is not null) return true;
        var mode = SettingOf(JsonNetAttribute(_contract.Type, "JsonObject"), "MemberSerialization") ?? (IsDataContract ? "OptIn" : "OptOut");
        return mode == "Fields" || (mode == "OptOut" && source is FieldInfo { IsPublic: true } or PropertyInfo { GetMethod.IsPublic: true });
    }
}
