using ActorCluster.SignalR;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using static ActorCluster.SignalR.BackplaneLimits;

namespace ActorCluster;

/// <summary>Registers ActorCluster as the backplane of SignalR.</summary>
public static class BackplaneServices
{
    /// <summary>
    /// Connects the application's hubs to those of its other servers through the cluster, and registers <see cref="GrainHubContext{THub}"/>. The
    /// application must also register a node or a client.
    /// </summary>
    /// <param name="signalR">The result of <c>AddSignalR</c>.</param>
    /// <param name="configure">Changes the default options. Invalid options fail the startup.</param>
    public static ISignalRServerBuilder AddActorCluster(this ISignalRServerBuilder signalR, Action<BackplaneOptions>? configure = null)
    {
        signalR.Services.AddOptions<BackplaneOptions>()
            .Configure(options => configure?.Invoke(options))
            .Validate(options => options.HubName is not null, "HubName must not be null.")
            .Validate(options => options.MaxSendBufferBytes >= MinBufferBytes, $"MaxSendBufferBytes must be at least {MinBufferBytes}.")
            .Validate(options => options.MaxConnectionBufferBytes >= MinBufferBytes, $"MaxConnectionBufferBytes must be at least {MinBufferBytes}.")
            .Validate(
                options => options.ServerTimeout >= MinServerTimeout && options.ServerTimeout <= MaxServerTimeout,
                $"ServerTimeout must be between {MinServerTimeout} and {MaxServerTimeout}.")
            .Validate<IServiceProviderIsService>(
                (_, services) => services.IsService(typeof(IGrainCaller)),
                "The SignalR backplane has no cluster. Call AddActorCluster or AddActorClusterClient on the application's services.")
            .ValidateOnStart();
        signalR.Services.TryAddSingleton(typeof(HubCodec<>));
        signalR.Services.TryAddSingleton(typeof(GrainHubContext<>));
        signalR.Services.AddSingleton(typeof(HubLifetimeManager<>), typeof(ClusterHubLifetimeManager<>));
        return signalR;
    }
}
