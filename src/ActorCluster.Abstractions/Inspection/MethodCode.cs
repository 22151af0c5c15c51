using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace ActorCluster.Serialization;

/// <summary>Decodes the IL of a method and follows its calls. Each analysis chooses the calls to follow and has its own limit.</summary>
static class MethodCode
{
    const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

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

    public static bool HasBody(MethodBase method) => method.GetMethodBody() is not null;

    /// <summary>Returns whether a method has a body, and all its instructions satisfy a condition.</summary>
    public static bool All(MethodBase method, Predicate<Instruction> condition) => HasBody(method) && Of(method).TrueForAll(condition);

    /// <summary>
    /// Returns the code of a method, with the code of each followed method inserted after its first call. Only fields and methods are resolved.
    /// </summary>
    public static List<ResolvedInstruction> Inlined(MethodBase root, Predicate<MethodBase> follows, int maxMethods)
    {
        var code = new List<ResolvedInstruction>();
        var visited = new HashSet<MethodBase>();
        Add(root);
        return code;

        void Add(MethodBase method)
        {
            if (visited.Count == maxMethods || !visited.Add(method)) return;
            foreach (var instruction in Of(method))
            {
                var step = instruction.Code.OperandType == OperandType.InlineType ? new(instruction.Code, Member: null) : instruction.Resolve();
                code.Add(step);
                if (step.Member is MethodBase called && follows(called)) Add(called);
            }
        }
    }

    /// <summary>
    /// Returns the code of a method, and then that of its state machine and of each followed method. Unlike <see cref="Inlined"/>, it keeps the
    /// instructions of each method together, and reads a generic method only once.
    /// </summary>
    public static IEnumerable<ResolvedInstruction> Reachable(MethodBase root, Predicate<MethodBase> follows)
    {
        var visited = new HashSet<(Module, int)>();
        var unread = new Queue<MethodBase?>([root]);
        while (unread.TryDequeue(out var method))
        {
            if (method?.DeclaringType is null || !visited.Add((method.Module, method.MetadataToken))) continue;
            unread.Enqueue(BodyOf(method.GetCustomAttribute<StateMachineAttribute>()?.StateMachineType));
            foreach (var instruction in Of(method))
            {
                var step = instruction.Resolve();
                if (step.Member is MethodBase called && follows(called)) unread.Enqueue(called);
                yield return step;
            }
        }
    }

    /// <summary>Returns the method of a state machine that has the code of its async method or iterator.</summary>
    public static MethodInfo? BodyOf(Type? stateMachine) => stateMachine?.GetMethod(nameof(IAsyncStateMachine.MoveNext), Declared);

    /// <summary>Returns whether an exception means that code refers to an assembly, a type or a member that cannot be loaded.</summary>
    public static bool IsLoadFailure(Exception error) =>
        error is IOException or TypeLoadException or MissingMemberException or BadImageFormatException;

    /// <summary>A probe passes its number to a static method without a result. Reading the method's signature loads no assembly.</summary>
    static bool IsProbe(Instruction number, Instruction call)
    {
        const int GenericMethodTable = 0x2B;
        ReadOnlySpan<byte> staticVoidOfInt32 = [0x00, 0x01, 0x01, 0x08]; // ECMA-335, II.23.2.1
        if (call.Code != OpCodes.Call || !number.Code.Name!.StartsWith("ldc.i4", StringComparison.Ordinal)) return false;
        return call.Token >> 24 != GenericMethodTable && staticVoidOfInt32.SequenceEqual(call.Method.Module.ResolveSignature(call.Token));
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
