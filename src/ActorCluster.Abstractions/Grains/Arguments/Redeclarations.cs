using System.Reflection;

namespace ActorCluster;

/// <summary>
/// Recognizes a method that a derived interface declares again with <c>new</c>, usually to add an attribute. It must agree with the generator's class
/// of the same name.
/// </summary>
static class Redeclarations
{
    /// <summary>Returns interfaces with their bases, so that each comes before those from which it derives.</summary>
    public static IEnumerable<Type> DerivedFirst(params IEnumerable<Type> interfaces) =>
        interfaces.SelectMany(type => type.GetInterfaces().Prepend(type)).Distinct().OrderByDescending(type => type.GetInterfaces().Length);

    /// <summary>Returns an interface's method, followed by the methods that it hides.</summary>
    public static IEnumerable<MethodInfo> WithHidden(MethodInfo method) =>
        DerivedFirst(method.DeclaringType!).SelectMany(type => type.GetMethods()).Where(other => other == method || Hides(method, other));

    /// <summary>Returns the attribute of a method, or else that of a method that it hides.</summary>
    public static T? AttributeOf<T>(MethodInfo? method)
        where T : Attribute =>
        method is null ? null : WithHidden(method).SelectMany(declaration => declaration.GetCustomAttributes<T>()).FirstOrDefault();

    static bool Hides(MethodInfo method, MethodInfo inherited)
    {
        var type = method.DeclaringType!;
        if (inherited.IsStatic || inherited.DeclaringType == type || !HaveSameSignature(method, inherited)) return false;
        if (!type.IsConstructedGenericType) return true;

        // Two overloads stay overloads if a type argument gives them the same signature.
        var definition = type.GetGenericTypeDefinition();
        var declared = (MethodInfo)definition.GetMemberWithSameMetadataDefinitionAs(method);
        return definition.GetInterfaces().SelectMany(contract => contract.GetMethods())
            .Any(other => other.HasSameMetadataDefinitionAs(inherited) && HaveSameSignature(declared, other));
    }

    static bool HaveSameSignature(MethodInfo left, MethodInfo right) => left.Name == right.Name
        && left.GetParameters().Select(p => p.ParameterType).SequenceEqual(right.GetParameters().Select(p => p.ParameterType));
}
