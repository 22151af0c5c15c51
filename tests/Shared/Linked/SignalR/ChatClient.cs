using System.Threading.Channels;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Testing.SignalR;

/// <summary>Microsoft's SignalR client, which records the texts of its <c>say</c> messages, and <c>reconnected</c> when it reconnects.</summary>
public sealed class ChatClient(HubConnection connection) : IAsyncDisposable
{
    readonly Channel<string> _received = Channel.CreateUnbounded<string>();

    public HubConnection Connection => connection;

    public string Id => connection.ConnectionId!;

    public static async Task<ChatClient> ConnectAsync(
        HubServer server, string user = "guest", string group = "lobby", bool messagePack = false, bool stateful = false)
    {
        await server.Groups.RemoveFromGroupAsync("unknown", group, Soon); // The server has then executed the messages of earlier tests.
        var client = await OpenAsync(server, user, group, messagePack, stateful);
        await client.Connection.InvokeAsync("Join", group, Soon);
        return client;
    }

    /// <summary>Connects without needing the cluster. The client joins its group only when it reconnects.</summary>
    public static async Task<ChatClient> OpenAsync(
        HubServer server, string user = "guest", string group = "lobby", bool messagePack = false, bool stateful = false)
    {
        var builder = new HubConnectionBuilder().WithUrl($"{server.Url}?user={user}").WithAutomaticReconnect().WithServerTimeout(WaitTimeout);
        if (messagePack) builder.AddMessagePackProtocol();
        if (stateful) builder.WithStatefulReconnect();
        var client = new ChatClient(builder.Build());
        client.Connection.HandshakeTimeout = WaitTimeout;
        client.Connection.On<string>("say", text => client._received.Writer.WriteAsync(text).AsTask());
        client.Connection.Reconnected += async _ =>
        {
            await client.Connection.InvokeAsync("Join", group, Soon);
            await client._received.Writer.WriteAsync("reconnected");
        };
        await client.Connection.StartAsync(Soon);
        return client;
    }

    /// <summary>Returns the texts that arrive before a marker.</summary>
    public async Task<List<string>> ReadUntilAsync(string marker = "end") =>
        await _received.Reader.ReadAllAsync(Soon).TakeWhile(text => text != marker).ToListAsync();

    public ValueTask DisposeAsync() => connection.DisposeAsync();
}
