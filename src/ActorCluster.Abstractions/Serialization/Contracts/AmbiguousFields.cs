using System.Reflection;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>
/// Reports the fields that only the code of a property excludes. The compiler rejects them (ACTOR012), but it sees neither the types of other
/// projects nor derived ones.
/// </summary>
static class AmbiguousFields
{
    /// <summary>Checks a type whose values are about to be serialized.</summary>
    public static void Check(Type type)
    {
        foreach (var problem in Of(type)) SerializerWarnings.Add(problem);
    }

    public static IEnumerable<string> Of(Type type) => Unstored(type).Concat(StoredFlags(type));

    /// <summary>The flag of a method can also say that an effect has happened, such as a payment, so only its author may exclude it.</summary>
    static IEnumerable<string> StoredFlags(Type type)
    {
        var stored = MemberDiscovery.DataFields(type).ToList();
        return
            from cache in MemberDiscovery.FieldsOf(type).Except(stored)
            from method in type.GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            where method.ReturnType.IsAssignableFrom(cache.FieldType) && !TypeRules.IsFramework(method.DeclaringType!)
            from flag in CacheFlags.Of(method, stored, [cache], mayChangeData: true)
            where !flag.IsDefined(typeof(JsonIncludeAttribute))
            select $"{TypeNames.Display(type)}.{flag.Name} is stored, but it decides whether {method.Name} fills {cache.Name}, which is not. "
                + "Add [JsonIgnore] to the field if it belongs to that cache, or [JsonInclude] if it is data";
    }

    static IEnumerable<string> Unstored(Type type)
    {
        var fields = MemberDiscovery.FieldsOf(type).ToList();
        var undecided = ExcludedFields.ValuesOf(type).Where(MayHoldData).ToList();
        return
            from property in undecided.Count == 0 ? [] : MemberDiscovery.PropertiesOf(type)
            from field in undecided
            let reason = ReasonOf(property, field, fields)
            where reason is not null
            select $"{TypeNames.Display(type)}.{CompilerNames.SourceName(field)} is not stored, because {reason}. "
                + "Add [JsonIgnore] to the field to confirm this, or [JsonInclude] to store it";
    }

    /// <summary>Returns whether neither an attribute nor its type explains why a field is excluded.</summary>
    public static bool MayHoldData(FieldInfo field) => !MemberDiscovery.IsIgnored(field) && !TypeRules.IsFramework(field.DeclaringType!)
        && TypeRules.WhyUnsupported(field.FieldType) is null && !TypeRules.IsInfrastructure(field.FieldType);

    static string? ReasonOf(PropertyInfo property, FieldInfo field, List<FieldInfo> fields)
    {
        var getter = new FieldUsage(property.GetMethod, fields);
        if (!MemberDiscovery.IsIgnored(property))
            return !property.CanWrite && getter.Cache == field ? $"{property.Name} computes it from other members" : null;
        var isShared = !CompilerNames.IsGenerated(field) && getter.Read.Contains(field) && FieldUsage.IsUsedOutside(property, field);
        return isShared ? $"it holds the value of {property.Name}, which has [JsonIgnore]" : null;
    }
}
