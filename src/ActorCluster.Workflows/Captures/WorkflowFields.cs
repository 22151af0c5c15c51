using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>Finds the fields of a workflow's class that hold services, which steps may change.</summary>
static class WorkflowFields
{
    static readonly TypeCache<HashSet<FieldInfo>> Excluded = new(static type => [.. MemberDiscovery.FieldsOf(type).Where(HasAttribute)]);

    /// <summary>Returns whether a field or its automatic property has <c>[NonSerialized]</c> or <c>[JsonIgnore]</c>.</summary>
    public static bool IsExcluded(FieldInfo field) => Excluded.Of(field.DeclaringType!).Contains(field);

    static bool HasAttribute(FieldInfo field) => MemberDiscovery.IsIgnored(field) || MemberDiscovery.PropertiesOf(field.DeclaringType!)
        .Any(property => CompilerNames.IsBackingField(field, property) && MemberDiscovery.IsIgnored(property));
}
