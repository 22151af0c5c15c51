using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorCluster.Serialization;

/// <summary>Compares two objects field by field: references by identity, and values by their bits. It runs no application code.</summary>
static class ShallowEquality
{
    public static Func<object, object, bool> Compile(Type type)
    {
        if (type.IsVariableBoundArray) return static (_, _) => false;
        if (type.GetElementType() is { } element)
            return Generic(nameof(SameItems), element).CreateDelegate<Func<object, object, bool>>();
        return CompileFields<object>(type);
    }

    static Func<T, T, bool> CompileFields<T>(Type type)
    {
        var fields = MemberDiscovery.FieldsOf(type).ToList();
        if (fields.Exists(field => field.FieldType.IsPointer || field.FieldType.IsFunctionPointer)) return static (_, _) => false;
        // A delegate is faster with a target, so the method has an unused first parameter.
        Type[] parameters = [typeof(object), typeof(T), typeof(T)];
        var method = new DynamicMethod("SameFields", typeof(bool), parameters, typeof(ShallowEquality).Module, skipVisibility: true);
        var il = method.GetILGenerator();
        var differs = il.DefineLabel();
        foreach (var field in fields)
        {
            Load(OpCodes.Ldarg_1, field);
            Load(OpCodes.Ldarg_2, field);
            if (field.FieldType.IsValueType) il.Emit(OpCodes.Call, Generic(nameof(Same), field.FieldType));
            else il.Emit(OpCodes.Ceq);
            il.Emit(OpCodes.Brfalse, differs);
        }

        il.Emit(OpCodes.Ldc_I4_1);
        il.Emit(OpCodes.Ret);
        il.MarkLabel(differs);
        il.Emit(OpCodes.Ldc_I4_0);
        il.Emit(OpCodes.Ret);
        return method.CreateDelegate<Func<T, T, bool>>(type);

        void Load(OpCode argument, FieldInfo field)
        {
            il.Emit(argument);
            if (typeof(T) != type) il.Emit(type.IsValueType ? OpCodes.Unbox : OpCodes.Castclass, type);
            il.Emit(OpCodes.Ldfld, field);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool Same<T>(T left, T right)
    {
        if (!typeof(T).IsValueType) return ReferenceEquals(left, right);
        if (RuntimeHelpers.IsReferenceOrContainsReferences<T>()) return Struct<T>.SameFields(left, right);
        return BytesOf(new ReadOnlySpan<T>(in left)).SequenceEqual(BytesOf(new ReadOnlySpan<T>(in right)));
    }

    static bool SameItems<T>(object leftArray, object rightArray)
    {
        var left = (T[])leftArray;
        var right = (T[])rightArray;
        if (!RuntimeHelpers.IsReferenceOrContainsReferences<T>()) return BytesOf<T>(left).SequenceEqual(BytesOf<T>(right));
        // Equal addresses mean identical objects, unless the garbage collector has moved objects during the comparison.
        var collections = GC.CollectionCount(0);
        if (BytesOf<T>(left).SequenceEqual(BytesOf<T>(right)) && GC.CollectionCount(0) == collections) return true;
        for (var i = 0; i < left.Length; i++)
        {
            if (!Same(left[i], right[i])) return false;
        }

        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static ReadOnlySpan<byte> BytesOf<T>(ReadOnlySpan<T> values) =>
        MemoryMarshal.CreateReadOnlySpan(ref Unsafe.As<T, byte>(ref MemoryMarshal.GetReference(values)), values.Length * Unsafe.SizeOf<T>());

    static MethodInfo Generic(string name, Type argument) =>
        typeof(ShallowEquality).GetMethod(name, BindingFlags.Static | BindingFlags.NonPublic)!.MakeGenericMethod(argument);

    static class Struct<T>
    {
        public static readonly Func<T, T, bool> SameFields = CompileFields<T>(typeof(T));
    }
}
