using System.Collections;
using System.Reflection;

namespace ActorCluster.Serialization;

/// <summary>Finds the fields that only say whether a cache is current. Stored without their cache, they would vouch for an empty one.</summary>
static class CacheFlags
{
    /// <summary>Returns the flags with which a method guards fields that are not stored.</summary>
    /// <param name="method">The method that fills the caches.</param>
    /// <param name="stored">The other fields of its type.</param>
    /// <param name="excluded">The fields that are not stored.</param>
    /// <param name="mayChangeData">Whether the method may also assign stored fields, which it then does again after every read.</param>
    public static List<FieldInfo> Of(MethodInfo method, List<FieldInfo> stored, IEnumerable<FieldInfo> excluded, bool mayChangeData)
    {
        if (!stored.Exists(CanBeFlag) || !excluded.Any()) return [];
        var code = new ReachedCode(method);
        var caches = excluded.Where(field => Fills(code, field)).ToList();
        if (caches.Count == 0) return [];

        var assigned = stored.FindAll(code.Assigns);
        var flags = assigned.FindAll(field => CanBeFlag(field) && IsOnlyTested(code, field) && IsReadOnlyWith(caches, field));
        return mayChangeData || flags.Count == assigned.Count ? flags : [];
    }

    static bool CanBeFlag(FieldInfo field) =>
        field.IsPrivate && !field.IsInitOnly && field.FieldType.IsValueType && !CompilerNames.IsGenerated(field);

    static bool Fills(ReachedCode code, FieldInfo field) =>
        code.Assigns(field) || (field.FieldType != typeof(string) && field.FieldType.IsAssignableTo(typeof(IEnumerable)) && code.Uses(field));

    /// <summary>A number that is read a second time can be an input of the result, such as a seed.</summary>
    static bool IsOnlyTested(ReachedCode code, FieldInfo field) =>
        code.TestsAndSets(field) && (field.FieldType == typeof(bool) || code.ReadsOf(field) == 1);

    static bool IsReadOnlyWith(List<FieldInfo> caches, FieldInfo flag) =>
        FieldUsage.ReadersOf(flag).All(reader => caches.Exists(new ReachedCode(reader).Uses));
}
