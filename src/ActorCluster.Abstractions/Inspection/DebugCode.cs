using System.Diagnostics;
using System.Reflection;
using System.Reflection.Emit;

namespace ActorCluster.Serialization;

/// <summary>Removes from an accessor of a Debug build what a Release build lacks, so that both store the same fields.</summary>
static class DebugCode
{
    /// <summary>Returns whether the compiler has kept all local variables of a method.</summary>
    public static bool IsUnoptimized(MethodInfo? method) =>
        method?.Module.Assembly.GetCustomAttribute<DebuggableAttribute>()?.IsJITOptimizerDisabled == true;

    /// <summary>Returns whether an instruction only moves a value into or out of a local variable.</summary>
    public static bool MovesLocal(OpCode code) => IsStore(code) || (Is(code, "ldloc") && !Is(code, "ldloca"));

    /// <summary>Returns the instructions without the calls of <see cref="Debug"/> and their arguments.</summary>
    public static List<Instruction> WithoutAssertions(List<Instruction> instructions)
    {
        var kept = new List<Instruction>();
        foreach (var instruction in instructions)
        {
            if (instruction.Code == OpCodes.Call && instruction.Member?.DeclaringType == typeof(Debug))
                kept = kept[..(kept.FindLastIndex(earlier => EndsStatement(earlier.Code)) + 1)];
            else kept.Add(instruction);
        }

        return kept;
    }

    static bool EndsStatement(OpCode code) => code == OpCodes.Nop || code == OpCodes.Stfld || IsStore(code);

    static bool IsStore(OpCode code) => Is(code, "stloc");

    static bool Is(OpCode code, string family) => code.Name!.StartsWith(family, StringComparison.Ordinal);
}
