using System.Reflection;

namespace ActorCluster.Serialization;

/// <summary>
/// A field that holds the result of <see cref="object.GetHashCode"/>, which is valid only in one process. One that is filled on first use is not
/// stored. One that a constructor fills is computed again by every read.
/// </summary>
/// <param name="hash">The field that a constructor fills.</param>
/// <param name="constructor">That constructor.</param>
/// <param name="arguments">The members that supply its arguments.</param>
sealed class CachedHash(FieldInfo hash, ConstructorInfo constructor, StoredMember[] arguments)
{
    /// <summary>Returns the overrides of <see cref="object.GetHashCode"/> in a type and its base classes.</summary>
    public static IEnumerable<MethodInfo> MethodsOf(Type type) => TypeRules.Hierarchy(type)
        .Select(level => level.GetMethod(nameof(GetHashCode), BindingFlags.Instance | BindingFlags.Public | BindingFlags.DeclaredOnly, []))
        .OfType<MethodInfo>();

    public static bool IsFilledOnFirstUse(Type type, FieldInfo field) =>
        IsDeclaredAsHash(field) && MethodsOf(type).Any(method => new ReachedCode(method).Assigns(field));

    /// <summary>Returns the hash code that a constructor of a type computes, or null.</summary>
    public static CachedHash? FilledByConstructor(Type type, List<StoredMember> members)
    {
        var found =
            from hash in members.Select(member => member.Field).OfType<FieldInfo>()
            where hash.IsInitOnly && IsDeclaredAsHash(hash) && MethodsOf(type).Any(method => new ReachedCode(method).Uses(hash))
            from constructor in type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            let code = new ReachedCode(constructor)
            where code.Assigns(hash) && code.Calls(called => called.Name == nameof(GetHashCode) || called.DeclaringType == typeof(HashCode))
            let bound = Array.ConvertAll(constructor.GetParameters(), parameter => ObjectFactory.Bind(parameter, members))
            where Array.TrueForAll(bound, index => index >= 0 && members[index].IsStored)
            orderby bound.Length descending
            select new CachedHash(hash, constructor, Array.ConvertAll(bound, index => members[index]));
        return found.FirstOrDefault();
    }

    /// <summary>Returns whether a member is the hash code.</summary>
    public bool Is(StoredMember member) => member.Field == hash;

    /// <summary>Gives an object the hash code of an equal one that is constructed in this process.</summary>
    public void Refresh(object instance)
    {
        var twin = ObjectFactory.TryInvoke(ConstructorInvoker.Create(constructor), Array.ConvertAll(arguments, member => member.Get!(instance)));
        var inputs = MemberDiscovery.DataFields(instance.GetType()).Where(field => field.IsInitOnly && field != hash);
        if (twin is not null && FieldComparer.FindDifference(inputs, instance, twin) is null) hash.SetValue(instance, hash.GetValue(twin));
    }

    static bool IsDeclaredAsHash(FieldInfo field) => !field.IsPublic
        && (field.FieldType == typeof(int) || field.FieldType == typeof(int?))
        && field.Name.Contains("hash", StringComparison.OrdinalIgnoreCase);
}
