using System.Net.WebSockets;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.SignalR.Tests;

[Collection(nameof(TwoServers))]
public sealed class LimitTests(TwoServers servers)
{
    /// <summary>In two protocols, this text almost fills a log entry.</summary>
    static readonly string Large = new('x', 250_000);

    readonly UnreliableLink _link = new(servers.Grains);

    [Fact]
    public async Task A_server_catches_up_after_an_outage()
    {
        await using var server = await HubServer.StartAsync(_link.AddTo);
        await using var client = await ChatClient.ConnectAsync(server);
        var outage = _link.Pause();
        string[] texts = ["first", Large, Large, Large, "last"];
        foreach (var text in texts.Append("end")) await servers.Node.Clients.All.SendAsync("say", text);
        outage.SetException(new IOException());
        Assert.Equal(texts, await client.ReadUntilAsync());
    }

    [Fact]
    public async Task A_server_that_falls_behind_the_log_makes_its_clients_reconnect()
    {
        await using var server = await HubServer.StartAsync(_link.AddTo);
        await using var client = await ChatClient.ConnectAsync(server);
        var outage = _link.Pause();
        for (var i = 0; i < 72; i++) await servers.Node.Clients.Group("empty").SendAsync("say", Large);
        await servers.Node.Clients.All.SendAsync("say", "after the gap");
        outage.SetResult();
        Assert.Empty(await client.ReadUntilAsync("reconnected"));
        await servers.Node.Clients.All.SendAsync("say", "end");
        Assert.Empty(await client.ReadUntilAsync());
    }

    [Fact]
    public async Task A_client_that_stops_reading_is_closed_and_delays_no_other()
    {
        using var stalled = new ClientWebSocket();
        var buffer = new byte[64 * 1024];
        await stalled.ConnectAsync(new UriBuilder(servers.Web.Url) { Scheme = "ws" }.Uri, Soon);
        await stalled.SendAsync("{\"protocol\":\"json\",\"version\":1}\u001e"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, Soon);
        await stalled.ReceiveAsync(buffer, Soon);
        await using var healthy = await ChatClient.ConnectAsync(servers.Web);
        const int Messages = 80;
        for (var i = 0; i < Messages; i++)
        {
            await servers.Node.Clients.All.SendAsync("say", Large);
            Assert.Empty(await healthy.ReadUntilAsync(Large));
        }

        var (bytes, deadline) = (0, Soon);
        var error = await Record.ExceptionAsync(async () =>
        {
            while (stalled.State == WebSocketState.Open) bytes += (await stalled.ReceiveAsync(buffer, deadline)).Count;
        });
        Assert.True(error is null or WebSocketException, error?.ToString());
        Assert.InRange(bytes, 0, Messages * Large.Length);
    }

    [Fact]
    public async Task A_full_send_buffer_rejects_messages_until_it_has_drained()
    {
        await using var server = await HubServer.StartAsync(_link.AddTo, options => options.MaxSendBufferBytes = 1024 * 1024);
        var outage = _link.Pause();
        var sends = Enumerable.Range(0, 4).Select(_ => server.Clients.Group("empty").SendAsync("say", Large)).ToList();
        outage.SetResult();
        Assert.Contains("MaxSendBufferBytes", (await Assert.ThrowsAsync<IOException>(() => Task.WhenAll(sends))).Message, StringComparison.Ordinal);
        await server.Clients.Group("empty").SendAsync("say", Large);
        await Assert.ThrowsAsync<ArgumentException>(() => server.Clients.All.SendAsync("say", Large + Large));
    }

    [Fact]
    public async Task A_client_whose_protocol_the_sender_lacks_reconnects_instead_of_silently_missing_the_message()
    {
        await using var jsonOnly = await HubServer.StartAsync(
            services => _link.AddTo(services.Configure<HubOptions>(hubs => hubs.SupportedProtocols = ["json"])));
        await using var client = await ChatClient.ConnectAsync(servers.Web, messagePack: true);
        await jsonOnly.Clients.All.SendAsync("say", "json");
        Assert.Empty(await client.ReadUntilAsync("reconnected"));
    }

    [Fact]
    public async Task A_hub_with_another_name_and_an_invalid_entry_reach_no_client()
    {
        await using var other = await HubServer.StartAsync(_link.AddTo, options => options.HubName = hub => $"staging/{hub.Name}");
        await using var client = await ChatClient.ConnectAsync(servers.Web);
        await other.Clients.All.SendAsync("say", "staging");
        await CallLogAsync<HubLogPosition>(servers.Node, new HubLogAppend { Data = ByteString.CopyFrom(0xFF) });
        await servers.Node.Clients.All.SendAsync("say", "end");
        Assert.Empty(await client.ReadUntilAsync());
    }

    [Fact]
    public async Task A_position_from_before_a_restore_is_a_gap_even_if_its_index_exists_again()
    {
        var position = await CallLogAsync<HubLogPosition>(servers.Node, new HubLogAppend());
        await CallLogAsync<HubLogPosition>(servers.Node, new HubLogAppend());
        Assert.False((await CallLogAsync<HubLogPage>(servers.Node, new HubLogRead { After = position })).HasGap);
        position.Epoch = "0.0.0";
        Assert.True((await CallLogAsync<HubLogPage>(servers.Node, new HubLogRead { After = position })).HasGap);
    }

    [Fact]
    public async Task An_idle_hub_deletes_its_messages()
    {
        var time = new JumpingTime();
        await using var node = await HubServer.StartAsync(
            services => TwoServers.AddNode(services.AddSingleton<TimeProvider>(time), Ports.TakeAddress()));
        for (var i = 0; i < 6; i++) await node.Clients.All.SendAsync("say", Large);
        var readLast = new HubLogRead { After = await CallLogAsync<HubLogPosition>(node, new HubLogAppend()) };
        await node.Clients.All.SendAsync("say", "last");
        Assert.Single((await CallLogAsync<HubLogPage>(node, readLast)).Entries);
        time.Jump(TimeSpan.FromMinutes(3));
        await UntilAsync(() => CallLogAsync<HubLogPage>(node, readLast), page => page.HasGap);
    }

    [Fact]
    public async Task Startup_names_an_invalid_option_and_a_missing_cluster()
    {
        var error = await Assert.ThrowsAsync<OptionsValidationException>(
            () => HubServer.StartAsync(_ => { }, options => options.ServerTimeout = TimeSpan.Zero));
        Assert.Matches("ServerTimeout must be.*AddActorClusterClient", error.Message);
    }

    static Task<T> CallLogAsync<T>(HubServer node, IMessage message) where T : class, IMessage<T>, new() =>
        node.Services.GetRequiredService<ClusterNode>().Grains.CallAsync<T>("signalr", typeof(ChatHub).FullName!, message);
}
