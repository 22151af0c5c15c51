using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace ActorCluster.Serialization;

/// <summary>Reads from IL what a method uses, including its lambdas and the methods of its own class or its workflow that it calls.</summary>
/// <param name="workflow">The base class of all workflows.</param>
/// <param name="isScalar">Returns whether a type is a single value, which no code can change.</param>
sealed class UsedMembers(Type workflow, Predicate<Type> isScalar)
{
    readonly TypeCache<ConcurrentDictionary<MethodBase, (FieldInfo, bool)[]>> _known = new(static _ => new());

    /// <summary>Returns the fields of an object that a method uses. All lambdas of a scope share one object, but not its variables.</summary>
    public (FieldInfo Field, bool IsOnlyRead)[] FieldsOf(MethodBase method, Type owner) =>
        _known.Of(owner).GetOrAdd(method, static (method, state) => state.Self.Read(method, state.Owner), (Self: this, Owner: owner));

    public IEnumerable<MemberInfo> Of(MethodBase root) => CodeOf(root).Select(step => step.Member).OfType<MemberInfo>();

    (FieldInfo, bool)[] Read(MethodBase method, Type owner)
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
    bool ReadsScalar(IEnumerable<ResolvedInstruction> code) =>
        code.Select(TypeReadBy).TakeWhile(type => type is not null).Any(type => isScalar(type!));

    static Type? TypeReadBy(ResolvedInstruction step)
    {
        if (step.Member is FieldInfo field) return step.Code == OpCodes.Ldfld ? field.FieldType : null;
        if (step.Member is not MethodInfo getter || getter.IsStatic || (getter.IsVirtual && !getter.IsFinal)) return null;
        var isAutomatic = getter.Name.StartsWith("get_", StringComparison.Ordinal) && getter.IsDefined(typeof(CompilerGeneratedAttribute));
        return isAutomatic ? getter.ReturnType : null;
    }

    IEnumerable<ResolvedInstruction> CodeOf(MethodBase root) => MethodCode.Reachable(root, called => IsNear(called, root));

    bool IsNear(MethodBase called, MethodBase root) =>
        OutermostOf(called) == OutermostOf(root) || OutermostOf(called)?.IsSubclassOf(workflow) == true;

    static Type? OutermostOf(MemberInfo member) => member.DeclaringType switch
    {
        { DeclaringType: not null } nested => OutermostOf(nested),
        { IsGenericType: true } generic => generic.GetGenericTypeDefinition(),
        var type => type,
    };
}
