using System.Linq.Expressions;
using System.Reflection;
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
        var left = Expression.Parameter(typeof(T));
        var right = Expression.Parameter(typeof(T));
        Expression same = Expression.Constant(true);
        foreach (var field in MemberDiscovery.FieldsOf(type))
        {
            if (field.FieldType.IsPointer || field.FieldType.IsFunctionPointer) return static (_, _) => false;
            var one = Expression.Field(Expression.Convert(left, type), field);
            var other = Expression.Field(Expression.Convert(right, type), field);
            var compared = field.FieldType.IsValueType ? field.FieldType : typeof(object);
            same = Expression.AndAlso(same, Expression.Call(Generic(nameof(Same), compared), one, other));
        }

        return Expression.Lambda<Func<T, T, bool>>(same, left, right).Compile();
    }

    static bool Same<T>(T left, T right)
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

    static ReadOnlySpan<byte> BytesOf<T>(ReadOnlySpan<T> values) =>
        MemoryMarshal.CreateReadOnlySpan(ref Unsafe.As<T, byte>(ref MemoryMarshal.GetReference(values)), values.Length * Unsafe.SizeOf<T>());

    static MethodInfo Generic(string name, Type argument) =>
        typeof(ShallowEquality).GetMethod(name, BindingFlags.Static | BindingFlags.NonPublic)!.MakeGenericMethod(argument);

    static class Struct<T>
    {
        public static readonly Func<T, T, bool> SameFields = CompileFields<T>(typeof(T));
    }
}
