using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Workflows;

/// <summary>Finds the services that a workflow's constructor gets from its scope, which steps must not share.</summary>
static class ScopedServices
{
    /// <summary>Returns the parameters that are not singletons, and whether each can keep rows or other data between its uses.</summary>
    public static IReadOnlyList<(Type Service, bool KeepsData)> Of(Type workflow, IServiceCollection services) =>
    [
        .. ParametersOf(workflow)
            .Where(parameter => parameter == typeof(IServiceProvider) || Find(parameter, services).Any(IsPerScope))
            .Select(parameter => (parameter, KeepsData(parameter, services, visited: []))),
    ];

    /// <summary>Returns the types under which a scope has its contexts of Entity Framework.</summary>
    public static IReadOnlyList<Type> ContextsIn(IServiceCollection services) =>
    [
        .. services.Where(service => service is { Lifetime: ServiceLifetime.Scoped, IsKeyedService: false })
            .Where(service => EntityContexts.IsContext(service.ImplementationType ?? service.ServiceType))
            .Select(service => service.ServiceType)
            .Distinct(),
    ];

    static bool IsPerScope(ServiceDescriptor service) => service.Lifetime != ServiceLifetime.Singleton;

    /// <summary>A transient service can be a unit of work too, or get one from its factory. Only HTTP clients are known to be neither.</summary>
    static bool KeepsData(Type type, IServiceCollection services, HashSet<Type> visited) => type == typeof(IServiceProvider)
        || (type != typeof(HttpClient) && visited.Add(type) && Find(type, services).Where(IsPerScope).Any(service =>
            TypedClientOf(service) is not { } client || ParametersOf(client).Any(parameter => KeepsData(parameter, services, visited))));

    /// <summary>Returns the class that <c>AddHttpClient</c> has registered, which is the last type argument of its factory, or null.</summary>
    static Type? TypedClientOf(ServiceDescriptor service) =>
        service is { IsKeyedService: false, ImplementationFactory.Method: { Name: var name, DeclaringType: { } owner } }
        && owner.Assembly == typeof(IHttpClientFactory).Assembly && name.Contains("TypedClientCore", StringComparison.Ordinal)
            ? owner.GenericTypeArguments.LastOrDefault()
            : null;

    static IEnumerable<Type> ParametersOf(Type type) =>
        type.GetConstructors().SelectMany(created => created.GetParameters()).Select(parameter => parameter.ParameterType).Distinct();

    static IEnumerable<ServiceDescriptor> Find(Type type, IServiceCollection services)
    {
        var open = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        if (open == typeof(IEnumerable<>)) return Find(type.GenericTypeArguments[0], services);
        return services.Where(service => service.ServiceType == type || service.ServiceType == open);
    }
}
