using System.Collections;
using System.Reflection;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>
/// Finds the instance fields that are not stored. A field is excluded by an attribute or by its type. Where only the code of a property links an
/// attribute or a cache to a field, the compiler reports an error (ACTOR012), and code that is not recognized leaves the field stored.
/// </summary>
static class ExcludedFields
{
    public static HashSet<FieldInfo> Of(Type type)
    {
        var excluded = ValuesOf(type);
        excluded.UnionWith(BookkeepingOf(type, excluded));
        return excluded;
    }

    /// <summary>Returns the cached hash codes and the flags of caches. Their values are wrong in any other copy of the object.</summary>
    /// <param name="type">The type.</param>
    /// <param name="excluded">The result of <see cref="ValuesOf"/>.</param>
    public static List<FieldInfo> BookkeepingOf(Type type, HashSet<FieldInfo> excluded)
    {
        if (TypeRules.IsFramework(type)) return [];
        var stored = MemberDiscovery.FieldsOf(type).Except(excluded).ToList();
        var found = stored.FindAll(field => CachedHash.IsFilledOnFirstUse(type, field));
        stored.RemoveAll(found.Contains);
        List<FieldInfo> caches = [.. excluded, .. found];
        foreach (var method in CachedHash.MethodsOf(type)) found.AddRange(CacheFlags.Of(method, stored, caches, mayChangeData: false));
        foreach (var property in MemberDiscovery.PropertiesOf(type).Where(property => property.CanRead))
            found.AddRange(CacheFlags.Of(property.GetMethod!, stored, caches, mayChangeData: MemberDiscovery.IsIgnored(property)));
        found.RemoveAll(field => field.IsDefined(typeof(JsonIncludeAttribute)));
        return found;
    }

    /// <summary>Returns the excluded fields that hold values of the application, such as caches and secrets.</summary>
    public static HashSet<FieldInfo> ValuesOf(Type type) =>
    [
        .. MemberDiscovery.FieldsOf(type)
            .Where(field => TypeRules.IsInfrastructure(field.FieldType) && !field.IsDefined(typeof(JsonIncludeAttribute))),
        .. ByDeclaration(type),
    ];

    /// <summary>Returns those of <see cref="ValuesOf"/> that an attribute, an event or a property excludes, whatever their type is.</summary>
    public static HashSet<FieldInfo> ByDeclaration(Type type)
    {
        var fields = MemberDiscovery.FieldsOf(type).ToList();
        var excluded = fields.Where(MemberDiscovery.IsIgnored).ToHashSet();
        excluded.UnionWith(Subscriptions.EventsOf(type));
        var properties = MemberDiscovery.PropertiesOf(type).ToLookup(MemberDiscovery.IsIgnored);
        var shown = new HashSet<FieldInfo>();
        foreach (var property in properties[false])
        {
            var getter = new FieldUsage(property.GetMethod, fields);
            if (property.GetMethod?.IsPublic == true) shown.UnionWith(getter.Read);
            if (!property.CanWrite && getter.Cache is { } cache && !HasOtherSource(cache, property)) excluded.Add(cache);
        }

        foreach (var property in properties[true])
        {
            if (FieldUsage.BackingFieldOf(property, fields) is { } backing) excluded.Add(backing);
            // A field that another member shows is data, and the ignored property is only a view of it.
            excluded.UnionWith(FieldsBehind(property, fields).Where(field => !field.IsPublic && !shown.Contains(field)));
        }

        excluded.RemoveWhere(field => field.IsDefined(typeof(JsonIncludeAttribute)));
        return excluded;
    }

    /// <summary>A field to which other code gives a value is data, whatever its getter does.</summary>
    static bool HasOtherSource(FieldInfo field, PropertyInfo property) =>
        !TypeRules.IsFramework(field.DeclaringType!) && !IsResource(field.FieldType) && FieldUsage.IsAssignedOutside(property.GetMethod!, field);

    /// <summary>Returns the fields that hold the value of a property with hand-written accessors. One that it converts is not among them.</summary>
    static IEnumerable<FieldInfo> FieldsBehind(PropertyInfo property, List<FieldInfo> fields)
    {
        var getter = new FieldUsage(property.GetMethod, fields);
        var setter = new FieldUsage(property.SetMethod, fields);
        if (getter.Returned is { } returned) yield return returned;
        if (getter.Filled is { } filled) yield return filled;
        if (setter.TakesArgument is { } assigned && getter.Read.Contains(assigned)) yield return assigned;

        // A resource cannot be stored, so the flags that describe it would be wrong in the next turn.
        var managed = getter.Assigned.Union(setter.Assigned.Intersect(getter.Read)).ToList();
        if (!managed.Exists(field => IsResource(field.FieldType))) yield break;
        foreach (var field in managed) yield return field;
    }

    static bool IsResource(Type type) => TypeRules.WhyUnsupported(type) is not null
        || type == typeof(WeakReference) || TypeRules.Is(type, typeof(WeakReference<>))
        || (type.IsInterface && TypeRules.IsFramework(type) && !type.IsAssignableTo(typeof(IEnumerable)));
}
