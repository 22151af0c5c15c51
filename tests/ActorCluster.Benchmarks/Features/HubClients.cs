using System.Net;
using System.Threading.Channels;
using ActorCluster.Benchmarks.Calls;
using Microsoft.AspNetCore.SignalR.Client;

namespace ActorCluster.Benchmarks.Features;

/// <summary>A ring of SignalR connections. Each sends to a group that contains only the next one, which is on another server.</summary>
sealed class HubClients : IAsyncDisposable
{
    const int PerServer = 20;

    readonly List<(HubConnection Connection, Channel<(long, string)> Inbox)> _clients = [];

    public async Task ConnectAsync(IReadOnlyList<IPEndPoint> servers, CancellationToken ct)
    {
        for (var client = 0; client < PerServer * servers.Count; client++)
        {
            var connection = new HubConnectionBuilder().WithUrl($"http://{servers[client % servers.Count]}{RelayHub.Path}").Build();
            var inbox = Channel.CreateUnbounded<(long, string)>();
            _clients.Add((connection, inbox));
            connection.On<long, string>(RelayHub.Received, (number, text) => inbox.Writer.TryWrite((number, text)));
            await connection.StartAsync(ct);
            await connection.InvokeAsync(nameof(RelayHub.Join), $"{client}", ct);
        }
    }

    /// <summary>Creates a load in which a message counts when its recipient has it.</summary>
    public CallLoad Load(string name, int bytes, CancellationToken ct)
    {
        var text = new string('x', bytes);
        return new(name, _clients.Count, async call =>
        {
            var (sender, recipient) = ((int)(call % _clients.Count), (int)((call + 1) % _clients.Count));
            await _clients[sender].Connection.InvokeAsync(nameof(RelayHub.Send), $"{recipient}", call, text, ct);
            var received = await _clients[recipient].Inbox.Reader.ReadAsync(ct).AsTask().WaitAsync(TimeSpan.FromMinutes(1), ct);
            Expect.Equal("The received message", (call, text), received);
        });
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (connection, _) in _clients) await connection.DisposeAsync();
    }
}
