using System.Collections;
using System.Reflection;

namespace ActorCluster.Serialization;

/// <summary>An object that a static field of its own class holds, directly or in a collection.</summary>
/// <param name="Name">The name of the field. It ends with brackets for a collection, whose positions can differ between versions.</param>
/// <param name="Value">The object.</param>
readonly record struct StaticInstance(string Name, object Value)
{
    /// <summary>A larger collection is a cache rather than an enumeration.</summary>
    const int MaxElements = 1000;

    public bool IsElement => Name.EndsWith(']');

    /// <summary>Returns the instances of a type, beginning with those that have a field of their own.</summary>
    public static StaticInstance[] FindAll(Type type) =>
    [
        .. TypeRules.Hierarchy(type)
            .SelectMany(level => level.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly))
            .Where(field => field.IsInitOnly)
            .SelectMany(field => In(field, type))
            .Where(instance => instance.Value?.GetType() == type)
            .OrderBy(instance => instance.IsElement),
    ];

    static IEnumerable<StaticInstance> In(FieldInfo field, Type type)
    {
        var name = CompilerNames.SourceName(field);
        if (field.FieldType.IsAssignableFrom(type)) return [new(name, field.GetValue(null)!)];
        var element = field.FieldType.GetElementType() ?? field.FieldType.GenericTypeArguments.LastOrDefault();
        if (element?.IsAssignableFrom(type) != true || field.GetValue(null) is not ICollection collection) return [];
        try
        {
            var elements = collection.Count > MaxElements ? [] : ((collection as IDictionary)?.Values ?? collection).Cast<object>();
            return [.. elements.Select(value => new StaticInstance(name + "[]", value))];
        }
        catch (InvalidOperationException)
        {
            return []; // Another thread is changing the collection, so it is not an enumeration either.
        }
    }
}
