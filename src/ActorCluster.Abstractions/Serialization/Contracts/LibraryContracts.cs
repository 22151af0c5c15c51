using System.Collections;
using System.Reflection;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>
/// Recognizes the classes whose library has declared what their data is. Their private fields, such as the raw response of a web API, need not
/// survive.
/// </summary>
static class LibraryContracts
{
    static readonly TypeCache<PropertyInfo[]?> Known = new(Find);

    public static bool Covers(Type type) => Known.Of(type) is not null;

    /// <summary>Returns the properties that a copy must have unchanged, or null if the type has no such contract.</summary>
    public static PropertyInfo[]? PropertiesOf(Type type) => Known.Of(type);

    static PropertyInfo[]? Find(Type type)
    {
        var isMicrosoft = type.Namespace?.StartsWith("Microsoft.", StringComparison.Ordinal) == true;
        var hasConverter = type.IsDefined(typeof(JsonConverterAttribute), inherit: true);
        if (!type.IsClass || !(isMicrosoft || hasConverter)) return null;

        var properties = MemberDiscovery.PropertiesOf(type).Where(property => property.GetMethod?.IsPublic == true).ToList();
        var isDeclared = hasConverter
            ? properties.TrueForAll(HasJsonAttribute) && properties.Exists(property => property.IsDefined(typeof(JsonPropertyNameAttribute)))
            : !type.IsAssignableTo(typeof(IEnumerable)) && (properties.Exists(HasJsonAttribute) || IsAnnotated(type));
        return isDeclared ? [.. properties.Where(IsExact)] : null;
    }

    /// <summary>Some models of Microsoft.Extensions.AI, such as <c>UsageDetails</c>, need no attribute.</summary>
    static bool IsAnnotated(Type type) => TypeRules.Hierarchy(type).Any(HasJsonAttribute)
        || Array.Exists(type.GetConstructors(), HasJsonAttribute)
        || (type.Namespace == "Microsoft.Extensions.AI" && type.GetConstructor([]) is not null);

    static bool HasJsonAttribute(MemberInfo member) => member.IsDefined(typeof(JsonAttribute), inherit: false);

    /// <summary>The converter of a property defines its precision on purpose.</summary>
    static bool IsExact(PropertyInfo property) =>
        !MemberDiscovery.IsIgnored(property) && !property.IsDefined(typeof(JsonConverterAttribute)) && MemberDiscovery.CanBox(property.PropertyType);
}
