using Microsoft.AspNetCore.SignalR;

namespace ActorCluster.SignalR.Tests;

[Collection(nameof(TwoServers))]
public sealed class DeliveryTests(TwoServers servers)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_audience_reaches_exactly_its_connections_on_all_servers_and_in_all_protocols(bool fromNode)
    {
        await using var annOnNode = await ChatClient.ConnectAsync(servers.Node, "ann", "red");
        await using var annOnWeb = await ChatClient.ConnectAsync(servers.Web, "ann", "blue", messagePack: true);
        await using var bo = await ChatClient.ConnectAsync(servers.Web, "bo", "red", stateful: true);
        await using var chen = await ChatClient.ConnectAsync(servers.Node, "chen", "Red", messagePack: true);
        var clients = (fromNode ? servers.Node : servers.Web).Clients;

        await clients.AllExcept(annOnNode.Id, bo.Id).SendAsync("say", "all except");
        await clients.Client(bo.Id).SendAsync("say", "connection");
        await clients.Clients(annOnNode.Id, annOnWeb.Id, annOnWeb.Id, "unknown").SendAsync("say", "connections");
        await clients.Group("red").SendAsync("say", "group");
        await clients.Groups("blue", "Red").SendAsync("say", "groups");
        await clients.GroupExcept("red", bo.Id).SendAsync("say", "group except");
        await clients.User("ann").SendAsync("say", "user");
        await clients.Users("bo", "chen").SendAsync("say", "users");
        await clients.Users([]).SendAsync("say", "no users");
        await clients.All.SendAsync("say", "end");

        Assert.Equal(["connections", "group", "group except", "user"], await annOnNode.ReadUntilAsync());
        Assert.Equal(["all except", "connections", "groups", "user"], await annOnWeb.ReadUntilAsync());
        Assert.Equal(["connection", "group", "users"], await bo.ReadUntilAsync());
        Assert.Equal(["all except", "groups", "users"], await chen.ReadUntilAsync());
    }

    [Fact]
    public async Task A_null_user_or_connection_matches_no_client()
    {
        await using var ann = await ChatClient.ConnectAsync(servers.Web, "ann");
        await servers.Node.Clients.Users(["ann", null!]).SendAsync("say", "users");
        await servers.Node.Clients.Clients([null!, ann.Id]).SendAsync("say", "connections");
        await servers.Node.Clients.AllExcept([null!]).SendAsync("say", "end");
        Assert.Equal(["users", "connections"], await ann.ReadUntilAsync());
    }

    [Fact]
    public async Task A_group_change_from_another_server_applies_to_the_next_message()
    {
        await using var client = await ChatClient.ConnectAsync(servers.Web);
        await servers.Node.Groups.AddToGroupAsync("unknown", "club");
        await servers.Node.Groups.RemoveFromGroupAsync(client.Id, "club");
        await servers.Node.Groups.AddToGroupAsync(client.Id, "club");
        await servers.Node.Groups.AddToGroupAsync(client.Id, "club");
        await servers.Web.Clients.Group("club").SendAsync("say", "member");
        await servers.Node.Groups.RemoveFromGroupAsync(client.Id, "club");
        await servers.Web.Clients.Group("club").SendAsync("say", "former member");
        await servers.Web.Clients.All.SendAsync("say", "end");
        Assert.Equal(["member"], await client.ReadUntilAsync());
    }

    [Fact]
    public async Task A_user_keeps_receiving_after_another_of_its_connections_has_closed()
    {
        await using var remaining = await ChatClient.ConnectAsync(servers.Web, "ann");
        await (await ChatClient.ConnectAsync(servers.Web, "ann")).DisposeAsync();
        await servers.Node.Clients.User("ann").SendAsync("say", "user");
        await servers.Node.Clients.Group("lobby").SendAsync("say", "end");
        Assert.Equal(["user"], await remaining.ReadUntilAsync());
    }

    [Fact]
    public async Task All_clients_see_the_bursts_of_two_servers_in_one_order()
    {
        await using var first = await ChatClient.ConnectAsync(servers.Node);
        await using var second = await ChatClient.ConnectAsync(servers.Web);
        await Task.WhenAll(new[] { servers.Node, servers.Web }.Select(
            server => Task.Run(() => Task.WhenAll(TextsOf(server).Select(text => server.Clients.All.SendAsync("say", text))))));
        await servers.Web.Clients.All.SendAsync("say", "end");

        var received = await first.ReadUntilAsync();
        Assert.Equal(received, await second.ReadUntilAsync());
        Assert.All([servers.Node, servers.Web], server =>
            Assert.Equal(TextsOf(server), received.Where(text => text.StartsWith(server.Url, StringComparison.Ordinal))));

        static IEnumerable<string> TextsOf(HubServer server) => Enumerable.Range(0, 5_000).Select(i => $"{server.Url} {i}");
    }

    [Fact]
    public async Task A_direct_message_does_not_overtake_an_awaited_broadcast()
    {
        await using var client = await ChatClient.ConnectAsync(servers.Web);
        for (var i = 0; i < 20; i++)
        {
            await servers.Web.Clients.All.SendAsync("say", "broadcast");
            await servers.Web.Clients.Client(client.Id).SendAsync("say", "end");
            Assert.Equal(["broadcast"], await client.ReadUntilAsync());
        }
    }
}
