using System.Reflection;

namespace ActorCluster.Grains;

/// <summary>Determines the kind of a grain class.</summary>
static class GrainKindName
{
    /// <summary>Returns the kind that the class's attribute or its only interface names, or null if it has no interface or several.</summary>
    public static string? Of(Type grain) =>
        grain.GetCustomAttribute<GrainAttribute>(inherit: true)?.Kind ?? (InterfacesOf(grain).Take(2).ToList() is [var only] ? only.Kind : null);

    /// <summary>
    /// Returns the kinds of a class's interfaces: first the one that the class is named after, then the others in declaration order.
    /// </summary>
    public static IEnumerable<string> KindsOf(Type grain) => InterfacesOf(grain)
        .OrderByDescending(i => $"I{grain.Name}" == i.Contract.Name || $"I{grain.Name}" == $"{i.Contract.Name}Grain")
        .Select(i => i.Kind)
        .Distinct(StringComparer.Ordinal);

    /// <summary>Returns whether a kind is that of a grain, or that of one of the interfaces that its class implements.</summary>
    public static bool Names(ReplicatedGrain grain, string kind) =>
        kind == grain.Kind || (InterfacesOf(grain.GetType()).ToList() is { Count: > 1 } several && several.Exists(i => i.Kind == kind));

    /// <summary>Returns the generated descriptions of all grain interfaces of a class, including base interfaces.</summary>
    public static IEnumerable<GrainInterfaceAttribute> AllInterfacesOf(Type grain) =>
        from contract in grain.GetInterfaces()
        where ReferenceFactory.IsGrainInterface(contract)
        from generated in contract.Assembly.GetCustomAttributes<GrainInterfaceAttribute>()
        where generated.Contract == contract
        select generated;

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
            select contract.Assembly.GetCustomAttributes<GrainInterfaceAttribute>().FirstOrDefault(generated => generated.Contract == contract)
                ?? throw new InvalidOperationException(
                    $"no code was generated for {contract}: the project that declares it must reference the package ActorCluster.Abstractions");
    }
}
