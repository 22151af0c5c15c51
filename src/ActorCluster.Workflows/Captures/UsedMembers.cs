using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>Reads from IL what a method uses, including its lambdas and the methods of its own class or its workflow that it calls.</summary>
static class UsedMembers
{
    const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    static readonly TypeCache<ConcurrentDictionary<MethodBase, (FieldInfo, bool)[]>> Known = new(static _ => new());

    /// <summary>Returns the fields of an object that a method uses. All lambdas of a scope share one object, but not its variables.</summary>
    public static (FieldInfo Field, bool IsOnlyRead)[] FieldsOf(MethodBase method, Type owner) => Known.Of(owner).GetOrAdd(method, Read, owner);

    public static IEnumerable<MemberInfo> Of(MethodBase root) => CodeOf(root).Select(step => step.Member).OfType<MemberInfo>();

    static (FieldInfo, bool)[] Read(MethodBase method, Type owner)
    {
        var code = CodeOf(method).ToList();
        var fields = new List<(FieldInfo, bool)>();
        foreach (var field in MemberDiscovery.FieldsOf(owner))
        {
            var uses = code.Index().Where(step => step.Item.Member?.HasSameMetadataDefinitionAs(field) == true).ToList();
            if (uses.Count > 0) fields.Add((field, uses.TrueForAll(use => ReadsScalar(code.Skip(use.Index)))));
        }

        return [.. fields];
    }

    /// <summary>Returns whether code follows fields and automatic properties to a scalar, as <c>mailing.Subject</c> does.</summary>
    static bool ReadsScalar(IEnumerable<(OpCode Code, MemberInfo? Member)> code) =>
        code.Select(TypeReadBy).TakeWhile(type => type is not null).Any(type => DataShape.IsScalarType(type!));

    static Type? TypeReadBy((OpCode Code, MemberInfo? Member) step)
    {
        if (step.Member is FieldInfo field) return step.Code == OpCodes.Ldfld ? field.FieldType : null;
        if (step.Member is not MethodInfo getter || getter.IsStatic || (getter.IsVirtual && !getter.IsFinal)) return null;
        var isAutomatic = getter.Name.StartsWith("get_", StringComparison.Ordinal) && getter.IsDefined(typeof(CompilerGeneratedAttribute));
        return isAutomatic ? getter.ReturnType : null;
    }

    static IEnumerable<(OpCode Code, MemberInfo? Member)> CodeOf(MethodBase root)
    {
        var visited = new HashSet<(Module, int)>();
        var unread = new Queue<MethodBase?>([root]);
        while (unread.TryDequeue(out var method))
        {
            if (method?.DeclaringType is null || !visited.Add((method.Module, method.MetadataToken))) continue;
            unread.Enqueue(method.GetCustomAttribute<StateMachineAttribute>()?.StateMachineType.GetMethod("MoveNext", Declared));
            foreach (var instruction in Instructions.Of(method))
            {
                var member = Resolve(instruction);
                if (member is MethodBase called && IsNear(called, root)) unread.Enqueue(called);
                yield return (instruction.Code, member);
            }
        }
    }

    static bool IsNear(MethodBase called, MethodBase root) =>
        OutermostOf(called) == OutermostOf(root) || OutermostOf(called)?.IsSubclassOf(typeof(Workflow)) == true;

    static Type? OutermostOf(MemberInfo member) => member.DeclaringType switch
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
