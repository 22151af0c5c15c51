using System.Reflection;

namespace ActorCluster.Grains.Turns;

/// <summary>Determines the kind of a grain class.</summary>
static class GrainKindName
{
    /// <summary>Returns the kind that the class's attribute or its only interface names, or null if it has no interface or several.</summary>
    public static string? Of(Type grain) => grain.GetCustomAttribute<GrainAttribute>(inherit: true) is { } named
        // A generic class without a generic grain interface has no suffix, because release 0.2.0 has stored its grains without one.
        ? named.Kind + (AllInterfacesOf(grain).Any(i => i.Contract.IsGenericType) ? GenericGrains.SuffixOf(grain) : "")
        : InterfacesOf(grain).Take(2).ToList() is [var only] ? only.Kind : null;

    /// <summary>
    /// Returns the kinds of a class's interfaces: first the one that the class is named after, then the others in declaration order.
    /// </summary>
    public static IEnumerable<string> KindsOf(Type grain) => InterfacesOf(grain)
        .OrderByDescending(i => $"I{NameOf(grain)}" == NameOf(i.Contract) || $"I{NameOf(grain)}" == $"{NameOf(i.Contract)}Grain")
        .Select(i => i.Kind)
        .Distinct(StringComparer.Ordinal);

    /// <summary>Returns whether a kind is that of a grain, or that of one of the interfaces that its class implements.</summary>
    public static bool Names(ReplicatedGrain grain, string kind) =>
        kind == grain.Kind || (InterfacesOf(grain.GetType()).ToList() is { Count: > 1 } several && several.Exists(i => i.Kind == kind));

    /// <summary>Returns the generated descriptions of all grain interfaces of a class, including base interfaces.</summary>
    public static IEnumerable<GrainInterfaceAttribute> AllInterfacesOf(Type grain) =>
        grain.GetInterfaces().Where(ReferenceFactory.IsGrainInterface).Select(GrainInterfaceAttribute.Of).OfType<GrainInterfaceAttribute>();

    /// <summary>
    /// Returns the generated descriptions of the grain interfaces that a class implements, excluding those that another of them derives from.
    /// </summary>
    /// <exception cref="InvalidOperationException">No code was generated for one of the interfaces.</exception>
    public static IEnumerable<GrainInterfaceAttribute> InterfacesOf(Type grain)
    {
        var contracts = grain.GetInterfaces().Where(ReferenceFactory.IsGrainInterface).ToList();
        return
            from contract in contracts
            where !contracts.Exists(other => other != contract && other.IsAssignableTo(contract))
            select GrainInterfaceAttribute.Of(contract)
                ?? throw new InvalidOperationException(
                    $"no code was generated for {contract}: the project that declares it must reference the package ActorCluster.Abstractions");
    }

    static string NameOf(Type type) => type.Name.Split('`')[0];
}
