using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>The singletons of an application's container. Any other service belongs to one activation, and is searched like its fields.</summary>
/// <param name="singletons">The types under which they are registered.</param>
/// <param name="root">The provider that owns them.</param>
sealed class SharedServices(IEnumerable<Type> singletons, IServiceProvider root)
{
    readonly Type[] _singletons = [.. singletons.Where(type => type != typeof(object)).Distinct()];

    /// <summary>Gets the fields of each grain class.</summary>
    public TypeCache<ClassFields> Classes => field ??= new(type => new ClassFields(type, _singletons, root));
}
