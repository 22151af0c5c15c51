using System.Reflection;
using System.Reflection.Emit;

namespace ActorCluster.Serialization;

/// <summary>
/// Proves from its IL that a method can neither change the state nor keep a part of it, other than by returning it. The method stores only into its
/// own variables, takes no other address, and calls only methods of the same kind. In case of doubt, the result is false.
/// </summary>
/// <param name="grain">The base class of all grains.</param>
/// <param name="grainWithState">The definition of the generic class that has the property <c>State</c>.</param>
sealed class PureCode(Type grain, Type grainWithState)
{
    /// <summary>The number of methods that one proof examines, which also ends a recursion.</summary>
    const int MaxMethods = 32;

    /// <summary>The instructions, without their suffixes, that only load, compute or branch.</summary>
    static readonly HashSet<string> HarmlessInstructions = new(StringComparer.Ordinal)
    {
        "nop", "dup", "pop", "ret", "ldarg", "ldloc", "ldloca", "stloc", "ldc", "ldstr", "ldnull", "ldlen", "ldelem", "box",
        "add", "sub", "mul", "div", "rem", "neg", "and", "or", "xor", "not", "shl", "shr", "conv", "ceq", "cgt", "clt",
        "br", "brtrue", "brfalse", "beq", "bne", "bge", "bgt", "ble", "blt", "switch",
    };

    public bool IsPure(MethodBase method)
    {
        try
        {
            var budget = MaxMethods;
            return IsPure(method, ref budget);
        }
        catch (Exception e) when (MethodCode.IsLoadFailure(e) || e is ArgumentException)
        {
            return false; // The method refers to something that cannot be loaded.
        }
    }

    bool IsPure(MethodBase method, ref int budget)
    {
        if (budget-- == 0 || !MethodCode.HasBody(method)) return false;
        foreach (var instruction in MethodCode.Decode(method))
        {
            var isHarmless = instruction.Code.Name!.Split('.')[0] switch
            {
                // A field of the grain could supply a comparer or a task, and so any code.
                "ldfld" => !instruction.Member!.DeclaringType!.IsAssignableTo(grain),
                "call" or "callvirt" => instruction.Member is MethodInfo called && IsPureCall(instruction.Code, called, ref budget),
                "newobj" => IsPureConstructor((ConstructorInfo)instruction.Member!),
                var name => HarmlessInstructions.Contains(name),
            };
            if (!isHarmless) return false;
        }

        return true;
    }

    bool IsPureCall(OpCode code, MethodInfo called, ref int budget)
    {
        var owner = called.DeclaringType!;
        if (TypeRules.Is(owner, grainWithState)) return called.Name == "get_State";
        if (code == OpCodes.Callvirt && called is { IsVirtual: true, IsFinal: false }) return false;
        return TypeRules.IsFramework(owner) ? IsKnownToBePure(owner, called.Name) || IsArithmetic(called) : IsPure(called, ref budget);
    }

    /// <summary>Accepts the constructor of a positional record, which only stores each argument in a field of the new object.</summary>
    static bool IsPureConstructor(ConstructorInfo constructor)
    {
        var type = constructor.DeclaringType!;
        if (TypeRules.Is(type, typeof(ValueTask<>)) || type == typeof(decimal)) return true;

        // A finalizer would get the arguments too.
        if (!ObjectLayout.OfType(type).CanClone) return false;
        ReadOnlySpan<Instruction> code = [.. MethodCode.Decode(constructor).Where(instruction => instruction.Code != OpCodes.Nop)];
        while (code is [{ Argument: 0 }, { Argument: > 0 }, var store, .. var rest] && store.Code == OpCodes.Stfld) code = rest;
        if (code is [{ Argument: 0 }, { Member: ConstructorInfo inherited }, .. var end] && inherited.DeclaringType == typeof(object)) code = end;
        return code is [var last] && last.Code == OpCodes.Ret;
    }

    /// <summary>Such a method gets nothing that it could change.</summary>
    static bool IsArithmetic(MethodInfo called) =>
        called.IsStatic
        && (called.DeclaringType == typeof(decimal) || called.DeclaringType == typeof(Math))
        && Array.TrueForAll(called.GetParameters(), one => one.ParameterType.IsPrimitive || one.ParameterType == typeof(decimal));

    static bool IsKnownToBePure(Type owner, string method)
    {
        if (owner == typeof(Task) || owner == typeof(ValueTask)) return method == nameof(Task.FromResult);
        if (owner == typeof(string)) return method is "get_Length" or "op_Equality" or "op_Inequality";
        if (TypeRules.Is(owner, typeof(List<>))) return method is "get_Count" or "get_Item";
        if (!TypeRules.Is(owner, typeof(Dictionary<,>)) && !TypeRules.Is(owner, typeof(HashSet<>))) return false;

        // A lookup of any other key runs that key's own code.
        var key = owner.GenericTypeArguments[0];
        var hasScalarKey = key.IsPrimitive || key.IsEnum || key == typeof(string) || key == typeof(Guid);
        return hasScalarKey && method is "get_Count" or "get_Item" or "Contains" or "ContainsKey" or "TryGetValue";
    }
}
