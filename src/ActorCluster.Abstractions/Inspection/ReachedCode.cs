using System.Reflection;
using System.Reflection.Emit;

namespace ActorCluster.Serialization;

/// <summary>The code of a method together with the methods of its own type that it calls, so that extracting a method changes nothing.</summary>
sealed class ReachedCode(MethodBase method)
{
    const int MaxMethods = 32;

    readonly List<ResolvedInstruction> _steps = MethodCode.Inlined(
        method, called => called is MethodInfo && TypeRules.Hierarchy(method.DeclaringType!).Contains(called.DeclaringType), MaxMethods);

    public bool Uses(FieldInfo field) => _steps.Exists(step => Is(step.Member, field));

    public bool Assigns(FieldInfo field) => _steps.Exists(step => step.Code == OpCodes.Stfld && Is(step.Member, field));

    public int ReadsOf(FieldInfo field) => _steps.Count(step => step.Code != OpCodes.Stfld && Is(step.Member, field));

    public bool Calls(Predicate<MethodBase> matches) => _steps.Exists(step => step.Member is MethodBase called && matches(called));

    /// <summary>Returns whether the code reads a field, then branches, and only then assigns the field.</summary>
    public bool TestsAndSets(FieldInfo field)
    {
        var read = _steps.FindIndex(step => Is(step.Member, field));
        var assigned = _steps.FindIndex(step => step.Code == OpCodes.Stfld && Is(step.Member, field));
        return read < assigned && _steps[read..assigned].Exists(step => step.Code.FlowControl == FlowControl.Cond_Branch);
    }

    static bool Is(MemberInfo? member, FieldInfo field) => member is FieldInfo && member.HasSameMetadataDefinitionAs(field);
}
