using System.Collections;
using System.Reflection;
using System.Reflection.Emit;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>Adds the references of an object to a search, or those of one item if the object is an array.</summary>
delegate void LinkReader(ReachedObjects reached, object owner, int index);

/// <summary>Compiles a <see cref="LinkReader"/> for each type. Reflection would box every struct, such as the entries of a dictionary.</summary>
static class LinkReaders
{
    static readonly TypeCache<LinkReader?> Known = new(Create);

    /// <summary>Returns null if the objects of a type cannot refer to stored data.</summary>
    public static LinkReader? Of(Type type) => Known.Of(type);

    static LinkReader? Create(Type type)
    {
        var item = type.GetElementType();
        if (item is null) return IsCollectionOfScalars(type) ? null : Compile(type);
        if (!ObjectLayout.CanRefer(item)) return null;
        if (!type.IsSZArray) return static (reached, owner, index) => reached.Add(ItemOf((Array)owner, index));
        return item.IsValueType ? Compile(type) : static (reached, owner, index) => reached.Add(((object?[])owner)[index]);
    }

    /// <summary>Wrappers and nested types, such as the keys of a dictionary, do not count, because they refer to another collection.</summary>
    static bool IsCollectionOfScalars(Type type) =>
        type.Namespace?.Split('.') is ["System", "Collections", not "ObjectModel"]
        && type.IsGenericType && !type.IsNested && type.IsAssignableTo(typeof(IEnumerable))
        && !Array.Exists(type.GenericTypeArguments, ObjectLayout.CanRefer);

    static object? ItemOf(Array items, int index)
    {
        var indexes = new int[items.Rank];
        for (var i = items.Rank - 1; i >= 0; i--)
        {
            indexes[i] = items.GetLowerBound(i) + (index % items.GetLength(i));
            index /= items.GetLength(i);
        }

        return items.GetValue(indexes);
    }

    static LinkReader? Compile(Type type)
    {
        var paths = PathsIn(type.GetElementType() ?? type).ToList();
        if (paths.Count == 0) return null;
        Type[] parameters = [typeof(ReachedObjects), typeof(object), typeof(int)];
        var method = new DynamicMethod("ReadLinks", typeof(void), parameters, typeof(LinkReaders).Module, skipVisibility: true);
        var il = method.GetILGenerator();
        foreach (var path in paths)
        {
            il.Emit(OpCodes.Ldarg_0);
            il.Emit(OpCodes.Ldarg_1);
            il.Emit(type.IsValueType ? OpCodes.Unbox : OpCodes.Castclass, type);
            if (type.GetElementType() is { } item)
            {
                il.Emit(OpCodes.Ldarg_2);
                il.Emit(OpCodes.Ldelema, item);
            }

            foreach (var field in path) il.Emit(field.FieldType.IsValueType ? OpCodes.Ldflda : OpCodes.Ldfld, field);
            il.Emit(OpCodes.Call, typeof(ReachedObjects).GetMethod(nameof(ReachedObjects.Add))!);
        }

        il.Emit(OpCodes.Ret);
        return method.CreateDelegate<LinkReader>();
    }

    /// <summary>Returns each reference field of a type, preceded by the struct fields that contain it.</summary>
    static IEnumerable<FieldInfo[]> PathsIn(Type type) =>
        from link in ObjectLayout.OfType(type).Links
        from rest in link.FieldType.IsValueType ? PathsIn(link.FieldType) : [[]]
        select (FieldInfo[])[link, .. rest];
}
