using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>
/// Finds the classes for names such as <c>Shop.Outer+Coupon, Shop</c>. They may have moved to another namespace. A name from the input never reaches
/// the type loader.
/// </summary>
sealed class OrleansTypes(Action<string> warn)
{
    static readonly ConcurrentDictionary<Type, TypeNames> Names = new();

    readonly Dictionary<(Type Declared, string Name), Type> _types = [];
    readonly Dictionary<(Type State, string Name), (Type, MethodInvoker)> _events = [];

    public static TypeNames NamesOf(Type declared) => Names.GetOrAdd(declared, static type => new TypeNames(type));

    public Type TypeOf(Type declared, string? stored)
    {
        if (stored is null && declared.IsAbstract) throw new InvalidDataException($"a value of {TypeNames.Display(declared)} has no \"$type\"");
        if (stored is null || declared.IsSealed || (TypeRules.IsFramework(declared) && !declared.IsAbstract)) return declared;
        var name = ClassIn(stored);
        if (_types.TryGetValue((declared, name), out var known)) return known;
        var found = declared.IsAbstract ? NamesOf(declared).Resolve(name) : NamesOf(declared).Find(name);
        if (found is null) warn($"the application has no class '{name}', so its objects become {TypeNames.Display(declared)}");
        return _types[(declared, name)] = found ?? declared;
    }

    /// <summary>Returns the class of an event, and the most specific <c>Apply</c> method of the state that takes it.</summary>
    public (Type Event, MethodInvoker Apply) EventOf(Type state, string? stored)
    {
        var name = ClassIn(stored ?? throw new InvalidDataException("an event in 'Log' has no \"$type\""));
        if (_events.TryGetValue((state, name), out var known)) return known;
        var overloads = (
            from method in state.GetMethods(BindingFlags.Instance | BindingFlags.Public)
            where method is { Name: "Apply", IsGenericMethod: false } && method.GetParameters().Length == 1
            // A method that returns a new state would leave this one unchanged.
            where method.ReturnType == typeof(void)
            let parameter = method.GetParameters()[0].ParameterType
            let type = TypeRules.IsFramework(parameter) ? null : NamesOf(parameter).Find(name)
            where type is not null
            select (Method: method, Parameter: parameter, Type: type)).ToList();
        if (overloads.FindAll(one => ClassIn(one.Type.FullName!) == name) is [_, ..] exact) overloads = exact;
        return overloads.FindAll(one => overloads.TrueForAll(other => one.Parameter.IsAssignableTo(other.Parameter))) is [var best]
            ? _events[(state, name)] = (best.Type, MethodInvoker.Create(best.Method))
            : throw new InvalidDataException(
                $"Orleans stored only events, so {TypeNames.Display(state)} needs one method 'public void Apply({name.Split('.')[^1]})'");
    }

    static string ClassIn(string stored) => stored.Split(',', '[')[0].Replace('+', '.');
}
