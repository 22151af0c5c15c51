using System.Collections.Concurrent;
using System.Reflection;

namespace ActorCluster.Calls;

/// <summary>
/// Finds the types that have the same wire name as another, such as <c>Sales.Item</c> and <c>Stock.Item</c>. Wire names omit namespaces, so that a
/// type can move. If both types exist in one process, neither has moved, and they must not be mistaken for each other.
/// </summary>
static class Namesakes
{
    /// <summary>The combinations multiply with each type argument.</summary>
    const int MaxNames = 4096;

    static readonly ConcurrentDictionary<Type, string[]> Known = new();

    /// <summary>Returns what <see cref="Type.ToString"/> gives for each namesake, including those that differ only in a type argument.</summary>
    public static IEnumerable<string> Of(Type type) => SpellingsOf(type).Skip(1);

    /// <summary>Returns the full names of a generic type's arguments.</summary>
    public static string ArgumentsOf(Type generic) => string.Join(',', generic.GenericTypeArguments.AsEnumerable());

    /// <summary>Returns whether a result of <see cref="ArgumentsOf"/> names other types than a generic type's, with the same wire names.</summary>
    public static bool AreArgumentsOf(Type generic, string arguments) =>
        arguments != ArgumentsOf(generic) && SpellingsOf(generic.GenericTypeArguments).Contains(arguments, StringComparer.Ordinal);

    /// <summary>The type's own name comes first.</summary>
    static string[] SpellingsOf(Type type) => Known.GetOrAdd(type, static type =>
    {
        if (type.GetElementType() is { } element)
        {
            var brackets = type.Name[element.Name.Length..];
            return [.. SpellingsOf(element).Select(name => name + brackets)];
        }

        if (!type.IsConstructedGenericType) return [.. DeclarationsLike(type)];
        var names =
            from definition in DeclarationsLike(type.GetGenericTypeDefinition())
            from arguments in SpellingsOf(type.GenericTypeArguments)
            select $"{definition}[{arguments}]";
        return [.. names.Take(MaxNames)];
    });

    static IEnumerable<string> SpellingsOf(Type[] arguments)
    {
        IEnumerable<string> lists = SpellingsOf(arguments[0]);
        foreach (var next in arguments.Skip(1)) lists = lists.SelectMany(_ => SpellingsOf(next), (list, name) => $"{list},{name}");
        return lists.Take(MaxNames);
    }

    /// <summary>An explicit wire name states that the type is the one with that name, so such a type has no namesakes and is none.</summary>
    static IEnumerable<string> DeclarationsLike(Type type)
    {
        var own = type.FullName ?? type.Name;
        if (type.IsDefined(typeof(WireNameAttribute))) return [own];
        var others =
            from assembly in AppDomain.CurrentDomain.GetAssemblies()
            where assembly.FullName?.StartsWith("System.", StringComparison.Ordinal) == false
            from other in TypesOf(assembly)
            where other.Name.Equals(type.Name, StringComparison.OrdinalIgnoreCase) && !other.IsDefined(typeof(WireNameAttribute))
            select other.FullName;
        return others.Prepend(own).Distinct(StringComparer.Ordinal);
    }

    static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException e)
        {
            return e.Types.OfType<Type>();
        }
    }
}
