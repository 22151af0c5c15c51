using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>A field of a grain. An injected one holds a service that other code uses too.</summary>
sealed record GrainField(FieldInfo Info, bool IsInjected, ReferenceSearch Search) : Holder(CompilerNames.SourceName(Info), Info.GetValue, Search)
{
    public override bool IsShared => IsInjected;
}

/// <summary>The fields of a grain class that can refer to stored data.</summary>
sealed class ClassFields
{
    static readonly TypeCache<ClassFields> WithoutContainer = new(static type => new ClassFields(type, singletons: null));

    /// <param name="grain">The class.</param>
    /// <param name="singletons">The types of the shared services, or null if any argument of a constructor may be one.</param>
    /// <param name="root">The provider that owns them.</param>
    public ClassFields(Type grain, Type[]? singletons, IServiceProvider? root = null)
    {
        var parameters = grain.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .SelectMany(constructor => constructor.GetParameters(), (_, parameter) => parameter.ParameterType)
            .Where(type => type != typeof(object))
            .ToArray();
        Search = new ReferenceSearch(singletons ?? parameters) { RootScope = root };
        var services = Array.FindAll(parameters, type => Search.IsService(type) || (ReferenceSearch.IsRuntime(type) && type.IsClass));
        var searchOfServices = new ReferenceSearch(services) { EntersOnlyContainers = true };
        Fields =
        [
            .. from field in MemberDiscovery.FieldsOf(grain)
               where ObjectLayout.CanRefer(field.FieldType) && !MemberDiscovery.IsIgnored(field)
               where !ReferenceSearch.IsRuntime(field.DeclaringType!)
               let isFixed = field.IsInitOnly || CompilerNames.IsCapturedParameter(field)
               let isInjected = isFixed && field.FieldType != typeof(object) && Array.Exists(services, field.FieldType.IsAssignableFrom)
               where !isInjected || ObjectLayout.OfType(field.FieldType).IsContainer
               orderby isInjected // Each object is visited once, so the searches that enter more come first.
               select new GrainField(field, isInjected, isInjected ? searchOfServices : Search),
        ];
        HasSignals = Array.Exists(Fields, field => PassesObjects(field.Info.FieldType));
    }

    public GrainField[] Fields { get; }

    /// <summary>Gets the search that suits the class.</summary>
    public ReferenceSearch Search { get; }

    /// <summary>Gets whether a field can pass an object to a suspended method, as a task or a channel does.</summary>
    public bool HasSignals { get; }

    public static ClassFields Of(ReplicatedGrain grain) => (grain.SharedServices?.Classes ?? WithoutContainer).Of(grain.GetType());

    static bool PassesObjects(Type type) => Array.Exists(
        type.GenericTypeArguments, argument => ReferenceSearch.IsSignal(type) ? ObjectLayout.CanRefer(argument) : PassesObjects(argument));
}
