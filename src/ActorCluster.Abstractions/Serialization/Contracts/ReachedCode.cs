using System.Reflection;
using System.Reflection.Emit;

namespace ActorCluster.Serialization;

/// <summary>The code of a method together with the methods of its own type that it calls, so that extracting a method changes nothing.</summary>
sealed class ReachedCode
{
    const int MaxMethods = 32;

    readonly Type _type;
    readonly HashSet<MethodBase> _methods = [];
    readonly List<(OpCode Code, MemberInfo? Member)> _steps = [];

    public ReachedCode(MethodBase method)
    {
        _type = method.DeclaringType!;
        Add(method);
    }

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

    static MemberInfo? MemberOf(Instruction instruction)
    {
        try
        {
            return instruction.Code.OperandType == OperandType.InlineType ? null : instruction.Member;
        }
        catch (Exception e) when (e is IOException or TypeLoadException or MissingMemberException or BadImageFormatException)
        {
            return null; // It belongs to an assembly that is not deployed, so it is not a member of this type.
        }
    }

    void Add(MethodBase method)
    {
        if (_methods.Count == MaxMethods || !_methods.Add(method)) return;
        foreach (var instruction in Instructions.Of(method))
        {
            var member = MemberOf(instruction);
            _steps.Add((instruction.Code, member));
            if (member is MethodInfo called && TypeRules.Hierarchy(_type).Contains(called.DeclaringType)) Add(called);
        }
    }
}
