using System.Collections.Concurrent;
using System.Reflection;

namespace ActorCluster;

/// <summary>Creates the generated references of one grain interface.</summary>
sealed class ReferenceFactory(GrainInterfaceAttribute generated)
{
    static readonly ConcurrentDictionary<Type, ReferenceFactory> Known = new();

    readonly ConstructorInvoker _constructor = ConstructorInvoker.Create(generated.Reference.GetConstructors()[0]);

    /// <summary>The generated class.</summary>
    public Type Class => generated.Reference;

    /// <summary>Returns whether a type is a grain interface, and not one of the markers from which those derive.</summary>
    public static bool IsGrainInterface(Type type) =>
        type.IsInterface && type.IsAssignableTo(typeof(IGrain)) && type.Assembly != typeof(IGrain).Assembly;

    /// <exception cref="NotSupportedException">No reference was generated for the type.</exception>
    public static ReferenceFactory Of(Type contract) => Known.GetOrAdd(contract, static type => new(
        GrainInterfaceAttribute.Of(type) ?? throw new NotSupportedException(
            $"{type} has no generated reference. Use a grain interface from a project that references the package ActorCluster.Abstractions.")));

    public object Create(IGrainCaller caller, string identity, string? kind) => _constructor.Invoke(caller, identity, kind ?? generated.Kind);
}
