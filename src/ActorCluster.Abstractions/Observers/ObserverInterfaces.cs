using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Observers;

/// <summary>Creates the generated references of observer interfaces.</summary>
static class ObserverInterfaces
{
    static readonly ConcurrentDictionary<Type, Type> References = new() { [typeof(IGrainObserver)] = typeof(UntypedReference) };

    /// <summary>An interface that also derives from <see cref="IGrain"/> is a grain interface.</summary>
    public static bool Contains(Type type) => type.IsInterface && type.IsAssignableTo(typeof(IGrainObserver)) && !type.IsAssignableTo(typeof(IGrain));

    /// <exception cref="NotSupportedException">No reference was generated for the type.</exception>
    public static ObserverReference Create(Type contract, ObserverId id)
    {
        var reference = (ObserverReference)Activator.CreateInstance(References.GetOrAdd(contract, FindReference))!;
        reference.Id = id;
        return reference;
    }

    static Type FindReference(Type contract)
    {
        var declared = contract.IsGenericType ? contract.GetGenericTypeDefinition() : contract;
        var generated = contract.Assembly.GetCustomAttributes<ObserverInterfaceAttribute>().FirstOrDefault(found => found.Contract == declared)
            ?? throw new NotSupportedException(
                $"{TypeNames.Display(contract)} has no generated reference. Declare it in a project that references ActorCluster.Abstractions.");
        return contract.IsGenericType ? generated.Reference.MakeGenericType(contract.GenericTypeArguments) : generated.Reference;
    }

    /// <summary>A reference that was stored as <see cref="IGrainObserver"/>, which can only be compared.</summary>
    sealed class UntypedReference : ObserverReference, IGrainObserver
    {
        protected override ObserverMethod[] GetMethods() => [];
    }
}
