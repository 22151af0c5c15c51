using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>
/// Creates instances of a type. It prefers the constructor that System.Text.Json would call, then any constructor that accepts default arguments, so
/// that initializers run. If there is none, it creates the instance without a constructor, and the stored fields make it whole.
/// </summary>
sealed class ObjectFactory
{
    readonly Type _type;
    readonly ConstructorInvoker? _constructor;
    readonly object?[] _defaults = [];

    public ObjectFactory(Type type, List<StoredMember> members)
    {
        _type = type;
        var all = type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(c => c.GetParameters().All(p => p.ParameterType != type && p.ParameterType is { IsByRefLike: false, IsPointer: false }))
            .OrderBy(c => c.GetParameters().Length)
            .ToArray();
        var usual = Array.Find(all, c => c.IsDefined(typeof(JsonConstructorAttribute)))
            ?? Array.Find(all, c => c.IsPublic && c.GetParameters().Length == 0)
            ?? (!type.IsValueType && Array.FindAll(all, c => c.IsPublic) is [var only] ? only : null);
        if (usual is not null && BindAll(usual, members) is var bound && !bound.Contains(-1))
        {
            (_constructor, _defaults, Parameters) = (ConstructorInvoker.Create(usual), DefaultsOf(usual), bound);
            Constructor = usual;
            Prototype = TryInvoke(_constructor, _defaults);
            return;
        }

        foreach (var constructor in type.IsValueType ? [] : all)
        {
            var (invoker, defaults) = (ConstructorInvoker.Create(constructor), DefaultsOf(constructor));
            if (TryInvoke(invoker, defaults) is not { } prototype) continue;
            (_constructor, _defaults, Prototype) = (invoker, defaults, prototype);
            Constructor = constructor;
            return;
        }

        Prototype = RuntimeHelpers.GetUninitializedObject(type);
    }

    /// <summary>Gets the index of the member that supplies each constructor argument.</summary>
    public int[] Parameters { get; } = [];

    /// <summary>Gets the constructor that creates the instances, or null.</summary>
    public ConstructorInfo? Constructor { get; }

    /// <summary>Gets an instance that was created from an empty JSON object, or null if the constructor rejects default arguments.</summary>
    public object? Prototype { get; }

    /// <summary>Returns the default arguments, in an array that the caller may change if there are <see cref="Parameters"/>.</summary>
    public object?[] NewArguments() => Parameters.Length == 0 ? _defaults : [.. _defaults];

    public object Create(object?[] arguments) => _constructor?.Invoke(arguments.AsSpan()) ?? RuntimeHelpers.GetUninitializedObject(_type);

    /// <summary>Returns the index of the member that supplies a parameter, or -1.</summary>
    public static int Bind(ParameterInfo parameter, List<StoredMember> members)
    {
        var stored = members.FindIndex(m => m.Set is not null && Fits(m));
        return stored >= 0 ? stored : members.FindIndex(Fits);

        bool Fits(StoredMember member) => member.Type.IsAssignableTo(TypeOf(parameter))
            && (member.Source is null ? member.Name : MemberDiscovery.Stem(member.Source))
            .Equals(parameter.Name?.TrimStart('_'), StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Only its constructor can fill the private fields of a framework class, so it runs even without its optional arguments.</summary>
    static int[] BindAll(ConstructorInfo constructor, List<StoredMember> members)
    {
        var parameters = constructor.GetParameters();
        var bound = Array.ConvertAll(parameters, parameter => Bind(parameter, members));
        var unbound = Array.IndexOf(bound, -1);
        return unbound > 0 && parameters[unbound].IsOptional && TypeRules.IsFramework(constructor.DeclaringType!) ? bound[..unbound] : bound;
    }

    static object?[] DefaultsOf(ConstructorInfo constructor) => Array.ConvertAll(constructor.GetParameters(), parameter =>
        !parameter.HasDefaultValue || parameter.DefaultValue is not { } value ? CodecCatalog.DefaultOf(TypeOf(parameter))
        : Nullable.GetUnderlyingType(TypeOf(parameter)) is { IsEnum: true } enumeration ? Enum.ToObject(enumeration, value)
        : value);

    public static Type TypeOf(ParameterInfo parameter) =>
        parameter.ParameterType.IsByRef ? parameter.ParameterType.GetElementType()! : parameter.ParameterType;

    public static object? TryInvoke(ConstructorInvoker constructor, object?[] arguments)
    {
        try
        {
            return constructor.Invoke(arguments.AsSpan());
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null; // The constructor validates its arguments.
        }
    }
}
