using ActorCluster.Grains;
using ActorCluster.Grains.Turns;

namespace ActorCluster.Hosting;

/// <summary>A class of a scanned assembly that looks like a grain but cannot be hosted automatically.</summary>
/// <param name="Type">The class.</param>
/// <param name="Reason">Why it is not hosted, and how to fix that.</param>
sealed record SkippedClass(Type Type, string Reason)
{
    /// <summary>Returns why a class that the scan did not select is not hosted, or null if it does not look like a grain.</summary>
    public static SkippedClass? Of(Type type)
    {
        var isReplicated = type.IsAssignableTo(typeof(ReplicatedGrain));
        var isNamed = type.IsDefined(typeof(GrainAttribute), inherit: true) || type.IsAssignableTo(typeof(IGrain));
        if ((!isReplicated && !isNamed) || IsGeneratedReference(type)) return null;
        var reason = !isReplicated && !type.IsAssignableTo(typeof(Proto.IActor)) ? "it does not derive from Grain<TState>"
            : type.IsGenericTypeDefinition ? "it is generic. Register each constructed type with AddGrain<T>()"
            : "it has no kind. Implement an interface that derives from IGrain, or add [Grain(\"kind\")]";
        return new SkippedClass(type, $"{type} is not hosted as a grain, because {reason}.");
    }

    /// <summary>
    /// Returns whether the class is really missing. It is not if it was registered in another way, is the base of a hosted class, or only wraps or
    /// fakes interfaces that hosted classes implement.
    /// </summary>
    public bool IsMissing(IEnumerable<Type> hosted)
    {
        var classes = hosted.ToList();
        var contracts = GrainKindName.AllInterfacesOf(Type).ToList();
        var isWrapper = !Type.IsAssignableTo(typeof(ReplicatedGrain)) && contracts.Count > 0
            && contracts.TrueForAll(i => classes.Exists(c => c.IsAssignableTo(i.Contract)));
        return !isWrapper && !classes.Exists(IsOrDerives);
    }

    bool IsOrDerives(Type? type) =>
        type is not null && ((type.IsGenericType ? type.GetGenericTypeDefinition() : type) == Type || IsOrDerives(type.BaseType));

    static bool IsGeneratedReference(Type type) =>
        Array.Exists(type.GetInterfaces(), i => i.IsGenericType && i.GetGenericTypeDefinition() == typeof(IGrainReference<>));
}
