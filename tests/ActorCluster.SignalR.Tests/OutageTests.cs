using ActorCluster.Protocol;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.SignalR.Tests;

[Collection(nameof(TwoServers))]
public sealed class OutageTests(TwoServers servers)
{
    readonly UnreliableLink _link = new(servers.Grains);

    [Fact]
    public async Task A_server_that_starts_during_an_outage_serves_its_connections_until_they_may_have_missed_a_message()
    {
        _link.IsDown = true;
        await using var server = await HubServer.StartAsync(_link.AddTo);
        await using var client = await ChatClient.OpenAsync(server);
        await client.Connection.InvokeAsync("Echo", "end", Soon);
        Assert.Empty(await client.ReadUntilAsync());

        await servers.Node.Clients.All.SendAsync("say", "missed");
        _link.IsDown = false;
        Assert.Empty(await client.ReadUntilAsync("reconnected"));
        await servers.Node.Clients.All.SendAsync("say", "end");
        Assert.Empty(await client.ReadUntilAsync());
    }

    [Fact]
    public async Task A_client_that_joins_a_group_on_connecting_during_an_outage_is_a_member_afterward()
    {
        await using var server = await HubServer.StartAsync(
            services => _link.AddTo(services.Configure<HubOptions>(hubs => hubs.AddFilter(new JoinOnConnect()))));
        await using var earlier = await ChatClient.ConnectAsync(server);
        _link.IsDown = true;
        await using var client = await ChatClient.OpenAsync(server);
        await UntilAsync(() => _link.RejectedAppends > 0);
        _link.IsDown = false;

        await client.Connection.InvokeAsync("Echo", "connected", Soon);
        await servers.Node.Clients.Group("news").SendAsync("say", "end");
        Assert.Equal(["connected"], await client.ReadUntilAsync());
    }

    [Fact]
    public async Task A_waiting_group_change_ends_when_a_later_one_replaces_it_or_the_connection_closes()
    {
        await using var server = await HubServer.StartAsync(_link.AddTo);
        await using var client = await ChatClient.ConnectAsync(server);
        _link.IsDown = true;
        var join = server.Groups.AddToGroupAsync(client.Id, "news", Soon);
        var leave = server.Groups.RemoveFromGroupAsync(client.Id, "news", Soon);
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => join);
        await client.Connection.StopAsync();
        await leave;
    }

    sealed class JoinOnConnect : IHubFilter
    {
        public Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next) =>
            context.Hub.Groups.AddToGroupAsync(context.Context.ConnectionId, "news");
    }
}
