using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;

namespace ActorCluster.Serialization;

/// <summary>Reads the IL of a method.</summary>
static class Instructions
{
    static readonly Dictionary<short, OpCode> OpCodesByValue = typeof(OpCodes)
        .GetFields().Select(f => (OpCode)f.GetValue(null)!).ToDictionary(o => o.Value);

    /// <summary>
    /// Returns the instructions of a method, or none if it is null or has no body. The probes of code coverage tools are omitted, so that a test
    /// gives the same result with and without them.
    /// </summary>
    public static List<Instruction> Of(MethodBase? method)
    {
        var code = new List<Instruction>();
        foreach (var instruction in Decode(method))
        {
            if (code.Count > 0 && IsProbe(code[^1], instruction)) code.RemoveAt(code.Count - 1);
            else code.Add(instruction);
        }

        return code;
    }

    /// <summary>A probe passes its number to a static method without a result. Reading the method's signature loads no assembly.</summary>
    static bool IsProbe(Instruction number, Instruction call)
    {
        const int GenericMethodTable = 0x2B;
        ReadOnlySpan<byte> staticVoidOfInt32 = [0x00, 0x01, 0x01, 0x08]; // ECMA-335, II.23.2.1
        if (call.Code != OpCodes.Call || !number.Code.Name!.StartsWith("ldc.i4", StringComparison.Ordinal)) return false;
        return call.Token >> 24 != GenericMethodTable && staticVoidOfInt32.SequenceEqual(call.Method.Module.ResolveSignature(call.Token));
    }

    /// <summary>Returns all instructions of a method, including those that look like probes.</summary>
    public static IEnumerable<Instruction> Decode(MethodBase? method)
    {
        var il = method?.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (var at = 0; at < il.Length;)
        {
            var code = OpCodesByValue[il[at] == 0xFE ? (short)(0xFE00 | il[at + 1]) : il[at]];
            at += code.Size;
            var hasToken = code.OperandType is OperandType.InlineField or OperandType.InlineMethod or OperandType.InlineType;
            var token = hasToken ? BinaryPrimitives.ReadInt32LittleEndian(il.AsSpan(at)) : 0;
            yield return new Instruction(code, method!, token) { Argument = ArgumentOf(code, il.AsSpan(at)) };
            at += OperandBytes(code, il.AsSpan(at));
        }
    }

    static int? ArgumentOf(OpCode code, ReadOnlySpan<byte> operand)
    {
        if (code.Value >= OpCodes.Ldarg_0.Value && code.Value <= OpCodes.Ldarg_3.Value) return code.Value - OpCodes.Ldarg_0.Value;
        if (code == OpCodes.Ldarg_S || code == OpCodes.Ldarga_S || code == OpCodes.Starg_S) return operand[0];
        return code == OpCodes.Ldarg || code == OpCodes.Ldarga || code == OpCodes.Starg ? BinaryPrimitives.ReadUInt16LittleEndian(operand) : null;
    }

    static int OperandBytes(OpCode code, ReadOnlySpan<byte> operand) => code.OperandType switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        OperandType.InlineSwitch => 4 + (4 * BinaryPrimitives.ReadInt32LittleEndian(operand)),
        _ => 4,
    };
}

/// <summary>One IL instruction.</summary>
/// <param name="Code">The operation.</param>
/// <param name="Method">The method that contains it.</param>
/// <param name="Token">The metadata token of its field, method or type, or 0 if it has none.</param>
readonly record struct Instruction(OpCode Code, MethodBase Method, int Token)
{
    /// <summary>Gets the field, the method or the type that the instruction names, or null. Resolving it may load an assembly.</summary>
    public MemberInfo? Member => Token == 0
        ? null
        : Method.Module.ResolveMember(
            Token, Method.DeclaringType!.GetGenericArguments(), Method.IsGenericMethod ? Method.GetGenericArguments() : null);

    /// <summary>Gets the position of the argument that the instruction uses, or null. In an instance method, 0 is <c>this</c>.</summary>
    public int? Argument { get; init; }
}
