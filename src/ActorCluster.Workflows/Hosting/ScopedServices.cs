using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Workflows;

/// <summary>Finds the services that a workflow's constructor gets from its scope, and that all its steps therefore share.</summary>
static class ScopedServices
{
    /// <summary>Returns the parameters that are not singletons. A transient service lives as long as the workflow that has it.</summary>
    public static IReadOnlyList<(Type Service, bool IsScoped)> Of(Type workflow, IServiceCollection services) =>
    [
        .. ParametersOf(workflow)
            .Where(parameter => parameter == typeof(IServiceProvider) || Find(parameter, services).Any(IsPerScope))
            .Select(parameter => (parameter, IsScoped(parameter, services, visited: []))),
    ];

    static bool IsPerScope(ServiceDescriptor service) => service.Lifetime != ServiceLifetime.Singleton;

    static bool IsScoped(Type type, IServiceCollection services, HashSet<Type> visited) =>
        visited.Add(type) && Find(type, services).Where(IsPerScope).Any(service => service.Lifetime == ServiceLifetime.Scoped
            || ParametersOf(ImplementationOf(service)).Any(parameter => IsScoped(parameter, services, visited)));

    static Type? ImplementationOf(ServiceDescriptor service) => service.IsKeyedService ? service.KeyedImplementationType : service.ImplementationType;

    static IEnumerable<Type> ParametersOf(Type? type) =>
        (type?.GetConstructors() ?? []).SelectMany(created => created.GetParameters()).Select(parameter => parameter.ParameterType).Distinct();

    static IEnumerable<ServiceDescriptor> Find(Type type, IServiceCollection services)
    {
        var open = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        if (open == typeof(IEnumerable<>)) return Find(type.GenericTypeArguments[0], services);
        return services.Where(service => service.ServiceType == type || service.ServiceType == open);
    }
}
