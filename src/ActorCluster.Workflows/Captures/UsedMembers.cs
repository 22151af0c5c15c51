using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>Reads from IL what a method uses, including its lambdas and the methods of its own class that it calls.</summary>
static class UsedMembers
{
    const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    static readonly ConcurrentDictionary<(MethodBase, Type), FieldInfo[]> KnownFields = new();
    static readonly ConcurrentDictionary<Type, FieldInfo[]> FieldsOfClasses = new();

    /// <summary>Returns the fields of an object that a method uses. All lambdas of a scope share one object, but not its variables.</summary>
    public static FieldInfo[] FieldsOf(MethodBase method, Type owner) => KnownFields.GetOrAdd((method, owner), static key =>
    {
        var used = Of(key.Item1).OfType<FieldInfo>().ToList();
        return [.. AllFields(key.Item2).Where(field => used.Exists(field.HasSameMetadataDefinitionAs))];
    });

    /// <summary>Returns the instance fields of a class and its base classes.</summary>
    public static FieldInfo[] AllFields(Type? type) =>
        type is null ? [] : FieldsOfClasses.GetOrAdd(type, static type => [.. type.GetFields(Declared), .. AllFields(type.BaseType)]);

    public static IEnumerable<MemberInfo> Of(MethodBase root)
    {
        var visited = new HashSet<(Module, int)>();
        var unread = new Queue<MethodBase?>([root]);
        while (unread.TryDequeue(out var method))
        {
            if (method?.DeclaringType is null || !visited.Add((method.Module, method.MetadataToken))) continue;
            unread.Enqueue(method.GetCustomAttribute<StateMachineAttribute>()?.StateMachineType.GetMethod("MoveNext", Declared));
            foreach (var member in Instructions.Of(method).Select(Resolve).OfType<MemberInfo>())
            {
                if (member is MethodBase called && OutermostOf(called) == OutermostOf(root)) unread.Enqueue(called);
                yield return member;
            }
        }
    }

    public static Type? OutermostOf(MemberInfo member) => member.DeclaringType switch
    {
        { DeclaringType: not null } nested => OutermostOf(nested),
        { IsGenericType: true } generic => generic.GetGenericTypeDefinition(),
        var type => type,
    };

    static MemberInfo? Resolve(Instruction instruction)
    {
        try
        {
            return instruction.Member;
        }
        catch (Exception e) when (e is IOException or TypeLoadException or MissingMemberException)
        {
            return null; // It belongs to an optional library that is not deployed, so no code can use it.
        }
    }
}
