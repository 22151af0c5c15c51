using System.Reflection;
using System.Reflection.Emit;

namespace ActorCluster.Serialization;

delegate ref TValue FieldReference<TOwner, TValue>(ref TOwner owner);

/// <summary>
/// Compiles accessors for members of any visibility. Unlike expression trees, they can assign read-only fields and fields of boxed structs.
/// </summary>
static class Accessors
{
    public static Func<object, object?> Getter(FieldInfo field) => Getter(field, field.FieldType, il => il.Emit(OpCodes.Ldfld, field));

    public static Func<object, object?> Getter(MethodInfo getter) => Getter(getter, getter.ReturnType, il => Call(il, getter));

    /// <summary>
    /// Returns a getter that leaves some fields as they were if each evaluation changes them, as counting the reads does. A getter that only
    /// initializes them on first use keeps its effect.
    /// </summary>
    public static Func<object, object?> Getter(MethodInfo getter, FieldInfo[] assigned)
    {
        var get = Getter(getter);
        return assigned.Length == 0 ? get : GetWithoutEffect;

        object? GetWithoutEffect(object owner)
        {
            var before = ValuesIn(owner);
            var value = get(owner);
            var after = ValuesIn(owner);
            if (before.SequenceEqual(after)) return value;
            get(owner);
            if (after.SequenceEqual(ValuesIn(owner))) return value;
            foreach (var (field, earlier) in assigned.Zip(before)) field.SetValue(owner, earlier);
            return value;
        }

        object?[] ValuesIn(object owner) => Array.ConvertAll(assigned, field => field.GetValue(owner));
    }

    public static Action<object, object?> Setter(FieldInfo field) => Setter(field, field.FieldType, il => il.Emit(OpCodes.Stfld, field));

    public static Action<object, object?> Setter(MethodInfo setter) =>
        Setter(setter, setter.GetParameters()[0].ParameterType, il => Call(il, setter));

    public static FieldReference<TOwner, TValue> Reference<TOwner, TValue>(FieldInfo field)
    {
        // A delegate is faster with a target, so the method has an unused first parameter.
        Type[] parameters = [typeof(object), typeof(TOwner).MakeByRefType()];
        var method = new DynamicMethod(field.Name, typeof(TValue).MakeByRefType(), parameters, typeof(Accessors).Module, skipVisibility: true);
        var il = method.GetILGenerator();
        il.Emit(OpCodes.Ldarg_1);
        if (!typeof(TOwner).IsValueType) il.Emit(OpCodes.Ldind_Ref);
        il.Emit(OpCodes.Ldflda, field);
        il.Emit(OpCodes.Ret);
        return method.CreateDelegate<FieldReference<TOwner, TValue>>(field);
    }

    /// <summary>Returns a function that assigns all fields of one instance of a class to a second one, faster than a memberwise clone.</summary>
    public static Action<object, object> FieldCopier(Type type)
    {
        Type[] parameters = [typeof(object), typeof(object), typeof(object)];
        var method = new DynamicMethod("CopyFields", typeof(void), parameters, typeof(Accessors).Module, skipVisibility: true);
        var il = method.GetILGenerator();
        foreach (var field in MemberDiscovery.FieldsOf(type))
        {
            il.Emit(OpCodes.Ldarg_2);
            il.Emit(OpCodes.Castclass, type);
            il.Emit(OpCodes.Ldarg_1);
            il.Emit(OpCodes.Castclass, type);
            il.Emit(OpCodes.Ldfld, field);
            il.Emit(OpCodes.Stfld, field);
        }

        il.Emit(OpCodes.Ret);
        return method.CreateDelegate<Action<object, object>>(type);
    }

    static Func<object, object?> Getter(MemberInfo member, Type type, Action<ILGenerator> load)
    {
        var (method, il) = Start(member, typeof(object), [typeof(object)]);
        load(il);
        if (type.IsValueType) il.Emit(OpCodes.Box, type);
        il.Emit(OpCodes.Ret);
        return method.CreateDelegate<Func<object, object?>>();
    }

    static Action<object, object?> Setter(MemberInfo member, Type type, Action<ILGenerator> store)
    {
        var (method, il) = Start(member, typeof(void), [typeof(object), typeof(object)]);
        il.Emit(OpCodes.Ldarg_1);
        il.Emit(OpCodes.Unbox_Any, type);
        store(il);
        il.Emit(OpCodes.Ret);
        return method.CreateDelegate<Action<object, object?>>();
    }

    static (DynamicMethod Method, ILGenerator Il) Start(MemberInfo member, Type returns, Type[] parameters)
    {
        var method = new DynamicMethod(member.Name, returns, parameters, typeof(Accessors).Module, skipVisibility: true);
        var il = method.GetILGenerator();
        il.Emit(OpCodes.Ldarg_0);
        il.Emit(member.DeclaringType!.IsValueType ? OpCodes.Unbox : OpCodes.Castclass, member.DeclaringType);
        return (method, il);
    }

    static void Call(ILGenerator il, MethodInfo method) => il.Emit(method.DeclaringType!.IsValueType ? OpCodes.Call : OpCodes.Callvirt, method);
}
