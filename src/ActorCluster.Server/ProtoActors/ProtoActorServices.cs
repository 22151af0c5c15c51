using System.Reflection;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Proto;

namespace ActorCluster;

/// <summary>Extension methods that run a Proto.Cluster application on a node.</summary>
public static class ProtoActorServices
{
    static readonly ServiceDescriptor SystemOfNode =
        ServiceDescriptor.Singleton(static provider => provider.GetRequiredService<ClusterNode>().System);

    /// <summary>
    /// Adds the node's <c>Cluster</c>, <see cref="ActorSystem"/> and <see cref="IRootContext"/> as services, unless the application adds its own.
    /// </summary>
    /// <param name="services">The application's services, which must include a node (<see cref="ActorClusterServices"/>).</param>
    public static IServiceCollection AddProtoActors(this IServiceCollection services)
    {
        // AddActorCluster must not add these, because an application may add its own with TryAdd after it.
        services.TryAdd(SystemOfNode);
        services.TryAddSingleton(static provider => provider.GetRequiredService<ClusterNode>().Cluster);
        services.TryAddSingleton(static provider => provider.GetRequiredService<ActorSystem>().Root);
        return services;
    }

    /// <summary>
    /// Registers the kinds, messages and settings of a Proto.Cluster application, and adds the same services as the other overload. It can be called
    /// several times, before or after <c>AddActorCluster</c>. Register the same kinds and messages on every node.
    /// </summary>
    /// <param name="services">The application's services, which must include a node (<see cref="ActorClusterServices"/>).</param>
    /// <param name="configure">Configures the options. It runs once, when the node is created.</param>
    public static IServiceCollection AddProtoActors(this IServiceCollection services, Action<ProtoActorOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return services.AddProtoActors().AddSingleton(new Registration(configure.Method.Module.Assembly, configure));
    }

    /// <summary>Has the node search an assembly for protobuf messages.</summary>
    internal static void AddMessagesOf(IServiceCollection services, Assembly assembly) => services.AddSingleton(new Registration(assembly, null));

    /// <summary>Adds the services with which every node reads the registrations.</summary>
    internal static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(OptionsSource))) return;
        services.AddSingleton<OptionsSource>();
        services.AddSingleton(static provider => provider.GetRequiredService<OptionsSource>().Create());
        services.AddSingleton<NodeDisposal>();
    }

    /// <summary>Adds the service that ties the shutdowns of the cluster and the host together. It must start after the node.</summary>
    internal static void AddShutdownTo(IServiceCollection services)
    {
        services.AddHostedService(provider => new NodeShutdown(
            provider, services.LastOrDefault(service => service.ServiceType == typeof(ActorSystem) && !service.IsKeyedService) == SystemOfNode));
    }

    sealed record Registration(Assembly Assembly, Action<ProtoActorOptions>? Configure);

    sealed class OptionsSource(IServiceProvider services, IEnumerable<Registration> registrations, IEnumerable<GrainClass> classes)
    {
        bool _isCreating;

        public ProtoActorOptions Create()
        {
            // The container does not detect a cycle through a factory, and would hang.
            if (_isCreating)
            {
                throw new InvalidOperationException(
                    "The callback of AddProtoActors resolved a service that depends on the node, its Cluster or its ActorSystem. "
                    + "Resolve that service in the producer of the actor, or register the kind with AddKind<TActor>.");
            }

            _isCreating = true;
            try
            {
                var options = new ProtoActorOptions(services);
                options.Assemblies.AddRange(classes.Where(each => each.Type.IsAssignableTo(typeof(IActor))).Select(each => each.Type.Assembly));
                foreach (var (assembly, configure) in registrations)
                {
                    options.Assemblies.Add(assembly);
                    configure?.Invoke(options);
                }

                return options;
            }
            finally
            {
                _isCreating = false;
            }
        }
    }

    /// <summary>Stops the application after it has shut its cluster down, as Proto.Cluster does.</summary>
    sealed class NodeShutdown(IServiceProvider services, bool providesSystem) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            var lifetime = services.GetRequiredService<IHostApplicationLifetime>();
            _ = services.GetRequiredService<ClusterNode>().ShutDownByApplication.ContinueWith(
                _ => lifetime.StopApplication(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);

            // The container disposes of services in the reverse order of their creation.
            if (providesSystem) services.GetRequiredService<ActorSystem>();
            services.GetRequiredService<NodeDisposal>();
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>Stops the node of a host that is disposed of without a stop, before the container shuts the actor system down.</summary>
    sealed class NodeDisposal(ClusterNode node) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => node.DisposeAsync();
    }
}
