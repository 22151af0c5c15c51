using System.Net;
using ActorCluster.Benchmarks.Systems;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Benchmarks.Features;

/// <summary>The SignalR hub that both backplanes serve.</summary>
sealed class RelayHub : Hub
{
    public const string Path = "/relay";
    public const string Received = "received";

    public Task Join(string group) => Groups.AddToGroupAsync(Context.ConnectionId, group);

    public Task Send(string group, long number, string text) => Clients.Group(group).SendAsync(Received, number, text);

    public static WebServer CreateServer(IPEndPoint endpoint, Action<ISignalRServerBuilder> addBackplane) =>
        new(endpoint, app => app.MapHub<RelayHub>(Path), services => addBackplane(services.AddSignalR()));
}
