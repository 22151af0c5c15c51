using ActorCluster.Tables.Typed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Hosting;

/// <summary>Describes the hosted services that were registered before the node. The host starts them before it, and stops them after it.</summary>
/// <param name="HasBackgroundService">Whether one of them can call the node without delaying the host's start.</param>
/// <param name="HasCaller">Whether one of them injects a client of the node. The node then stops right after the first such service.</param>
sealed record EarlierServices(bool HasBackgroundService, bool HasCaller)
{
    /// <summary>Describes the services that are registered now. Only the first call has an effect.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(EarlierServices))) return;

        // The monitor of workflows waits until the application has started, and tolerates a node that has stopped.
        var hosted = services.Index()
            .Where(service => service.Item.ServiceType == typeof(IHostedService) && !service.Item.IsKeyedService)
            .Select(service => (service.Index, Class: ClassOf(service.Item)))
            .Where(service => service.Class.Namespace != "ActorCluster.Workflows")
            .ToList();
        var caller = hosted.Find(service => InjectsClient(service.Class));
        if (caller.Class is not null) services.Insert(caller.Index, ServiceDescriptor.Singleton<IHostedService, LateStop>());
        services.AddSingleton(new EarlierServices(
            hosted.Exists(service => service.Class.IsAssignableTo(typeof(BackgroundService))), HasCaller: caller.Class is not null));
    }

    static Type ClassOf(ServiceDescriptor service) =>
        service.ImplementationType ?? service.ImplementationInstance?.GetType() ?? service.ImplementationFactory!.Method.ReturnType;

    static bool InjectsClient(Type service) =>
        service.GetConstructors().SelectMany(constructor => constructor.GetParameters()).Any(parameter => IsClient(parameter.ParameterType));

    static bool IsClient(Type type) => type == typeof(IGrainCaller) || type == typeof(ClusterNode) || type == typeof(TableClient)
        || type == typeof(Proto.Cluster.Cluster) || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Table<>));

    /// <summary>Stops the node at its position among the services. Those before it, which grains may need, still stop after the node.</summary>
    sealed class LateStop(NodeLifetime node) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => node.StopAsync();
    }
}
