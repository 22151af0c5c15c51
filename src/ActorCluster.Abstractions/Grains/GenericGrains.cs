using System.Reflection;

namespace ActorCluster;

/// <summary>Names the kinds and methods of constructed generic grain types. These names are only compared, and never resolved to a type.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GenericGrains
{
    /// <summary>
    /// Returns what the type arguments add to a name: <c>-list-order</c> for <c>ICache&lt;List&lt;Order&gt;&gt;</c>. Namespaces and assemblies are
    /// left out, so a type can move, and <see cref="WireNameAttribute"/> lets it be renamed.
    /// </summary>
    public static string SuffixOf(Type type) => string.Concat(type.GenericTypeArguments.Select(argument => "-" + NameOf(argument)));

    static string NameOf(Type type)
    {
        if (type.IsArray) return $"array{(type.IsSZArray ? "" : type.GetArrayRank())}-{NameOf(type.GetElementType()!)}";
        var name = type.GetCustomAttribute<WireNameAttribute>()?.Name ?? type.Name.Split('`')[0];
        return name[(name.LastIndexOf('.') + 1)..].ToLowerInvariant() + SuffixOf(type);
    }
}
