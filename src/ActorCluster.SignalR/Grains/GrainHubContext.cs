using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.SignalR;

/// <summary>
/// Lets a grain send to a hub's clients as a part of its turn: <c>Send(to => hub.Clients(to).User("ann").SendAsync("paid", 5))</c>. The message
/// leaves once if the turn commits, and not at all otherwise. Inject this class into the grain's constructor.
/// </summary>
/// <param name="services">The application's services, which include the backplane.</param>
/// <typeparam name="THub">The hub whose clients receive the messages.</typeparam>
public sealed class GrainHubContext<THub>(IServiceProvider services) where THub : Hub
{
    readonly HubCodec _codec = services.GetRequiredService<HubCodec<THub>>();

    /// <summary>Returns the hub's clients. They cannot return results.</summary>
    /// <param name="to">The parameter of the lambda that the grain passes to <c>Send</c>.</param>
    public IHubClients<IClientProxy> Clients(IGrainCaller to) => new HubClients<IClientProxy>(new HubSender(to, _codec), proxy => proxy);

    /// <summary>Returns the clients of a strongly typed hub. They cannot return results.</summary>
    /// <param name="to">The parameter of the lambda that the grain passes to <c>Send</c>.</param>
    /// <typeparam name="TClient">The interface of the hub's clients.</typeparam>
    public IHubClients<TClient> Clients<TClient>(IGrainCaller to) where TClient : class =>
        new HubClients<TClient>(new HubSender(to, _codec), TypedClient.Of<TClient>);

    /// <summary>Returns the hub's groups. Changes take effect in order with the grain's messages.</summary>
    /// <param name="to">The parameter of the lambda that the grain passes to <c>Send</c>.</param>
    public IGroupManager Groups(IGrainCaller to) => new HubSender(to, _codec);
}
