using ActorCluster.SignalR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Testing.SignalR;

public sealed class ChatHub : Hub
{
    public Task Join(string group) => Groups.AddToGroupAsync(Context.ConnectionId, group);

    public Task Echo(string text) => Clients.Caller.SendAsync("say", text);
}

/// <summary>A web server on loopback that serves <see cref="ChatHub"/> through the backplane.</summary>
public sealed class HubServer(WebApplication app) : IAsyncDisposable
{
    public IServiceProvider Services => app.Services;

    public IHubClients Clients => Services.GetRequiredService<IHubContext<ChatHub>>().Clients;

    public IGroupManager Groups => Services.GetRequiredService<IHubContext<ChatHub>>().Groups;

    public string Url => $"{app.Urls.Single()}/chat";

    public static async Task<HubServer> StartAsync(Action<IServiceCollection> addCluster, Action<BackplaneOptions>? configure = null)
    {
        var builder = WebApplication.CreateSlimBuilder(["--hostBuilder:reloadConfigOnChange=false", $"--urls=http://{Ports.TakeAddress()}"]);
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<IUserIdProvider, UserFromQuery>()
            .AddSignalR(hubs => (hubs.HandshakeTimeout, hubs.ClientTimeoutInterval) = (WaitTimeout, 2 * WaitTimeout))
            .AddMessagePackProtocol()
            .AddActorCluster(configure);
        addCluster(builder.Services);
        var app = builder.Build();
        app.MapHub<ChatHub>("/chat", hub => (hub.AllowStatefulReconnects, hub.TransportSendTimeout) = (true, 2 * WaitTimeout));
        await app.StartAsync();
        return new HubServer(app);
    }

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync();
        await app.DisposeAsync();
    }

    sealed class UserFromQuery : IUserIdProvider
    {
        public string? GetUserId(HubConnectionContext connection) => connection.GetHttpContext()!.Request.Query["user"];
    }
}
