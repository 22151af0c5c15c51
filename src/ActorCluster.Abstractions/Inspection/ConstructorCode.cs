using System.Reflection;
using System.Reflection.Emit;

namespace ActorCluster.Serialization;

/// <summary>Proves from IL that a constructor neither rejects nor changes its arguments.</summary>
static class ConstructorCode
{
    /// <summary>Returns whether a constructor stores each argument in its member's field, and otherwise only runs initializers.</summary>
    /// <param name="constructor">The constructor.</param>
    /// <param name="fields">The field of each member, or null for a member without one.</param>
    /// <param name="parameters">The index of the member that supplies each argument.</param>
    public static bool OnlyAssigns(ConstructorInfo constructor, FieldInfo?[] fields, int[] parameters)
    {
        var code = MethodCode.Of(constructor).FindAll(instruction => instruction.Code != OpCodes.Nop);
        foreach (var (position, index) in parameters.Index())
        {
            var field = fields[index];
            var at = code.FindIndex(instruction => instruction.Argument == position + 1);
            if (at < 1 || code[at - 1].Argument != 0 || !Assigns(code[at + 1], field)) return false;
            code.RemoveRange(at - 1, 3);
            if (code.Exists(instruction => Assigns(instruction, field))) return false;
        }

        // Each remaining use of "this" must be the target of an initializer or of the constructor of object.
        var targets = code.Count(instruction =>
            Array.Exists(fields, field => Assigns(instruction, field))
            || (instruction.Code == OpCodes.Call && instruction.Member is ConstructorInfo called && called.DeclaringType == typeof(object)));
        return code.Count(instruction => instruction.Argument == 0) == targets
            && !code.Exists(instruction => instruction.Argument > 0 || instruction.Code.FlowControl is FlowControl.Cond_Branch or FlowControl.Throw);
    }

    static bool Assigns(Instruction instruction, FieldInfo? field) =>
        instruction.Code == OpCodes.Stfld && instruction.Member is FieldInfo assigned && field?.HasSameMetadataDefinitionAs(assigned) == true;
}
