using System.Reflection;

namespace ActorCluster.Serialization;

/// <summary>
/// Reports the fields that only the code of a property excludes. The compiler warns about them too (ACTOR012), but it sees neither the types of other
/// projects nor derived ones.
/// </summary>
static class AmbiguousFields
{
    /// <summary>Checks a type whose values are about to be serialized.</summary>
    public static void Check(Type type)
    {
        foreach (var problem in Of(type)) SerializerWarnings.Add(problem);
    }

    public static IEnumerable<string> Of(Type type)
    {
        var fields = MemberDiscovery.FieldsOf(type).ToList();
        var undecided = fields.Except(MemberDiscovery.DataFields(type)).Where(MayHoldData).ToList();
        return
            from property in undecided.Count == 0 ? [] : MemberDiscovery.PropertiesOf(type)
            from field in undecided
            let reason = ReasonOf(property, field, fields)
            where reason is not null
            select $"{TypeNames.Display(type)}.{MemberDiscovery.SourceName(field)} is not stored, because {reason}. "
                + "Add [JsonIgnore] to the field to confirm this, or [JsonInclude] to store it";
    }

    static bool MayHoldData(FieldInfo field) => !MemberDiscovery.IsIgnored(field) && !TypeRules.IsFramework(field.DeclaringType!)
        && TypeRules.WhyUnsupported(field.FieldType) is null && !TypeRules.IsInfrastructure(field.FieldType);

    static string? ReasonOf(PropertyInfo property, FieldInfo field, List<FieldInfo> fields)
    {
        var getter = new FieldUsage(property.GetMethod, fields);
        if (!MemberDiscovery.IsIgnored(property))
            return !property.CanWrite && getter.Cache == field ? $"{property.Name} computes it from other members" : null;
        var isShared = field.Name[0] != '<' && getter.Read.Contains(field) && FieldUsage.IsUsedOutside(property, field);
        return isShared ? $"it holds the value of {property.Name}, which has [JsonIgnore]" : null;
    }
}
