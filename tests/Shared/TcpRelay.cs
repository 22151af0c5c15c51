using System.Net;
using System.Net.Sockets;

namespace ActorCluster.Testing;

/// <summary>Forwards the connections that it accepts on loopback to one address, unless it is cut.</summary>
public sealed class TcpRelay : IDisposable
{
    readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    volatile CancellationTokenSource _cut = new();
    int _generation;

    public TcpRelay(IPEndPoint target)
    {
        _listener.Start();
        _ = AcceptAsync(target);
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    /// <summary>Closes all connections, and new ones until <see cref="Repair"/>.</summary>
    public void Cut() => _cut.Cancel();

    public void Repair() => _cut = new CancellationTokenSource();

    /// <summary>Discards all further data of the open connections without closing them, as a firewall does that has lost its state.</summary>
    public void Forget() => Interlocked.Increment(ref _generation);

    public void Dispose()
    {
        Cut();
        _listener.Dispose();
    }

    /// <summary>Ends with an exception when the listener is closed.</summary>
    async Task AcceptAsync(IPEndPoint target)
    {
        while (true) _ = ForwardAsync(await _listener.AcceptTcpClientAsync(), target, _cut.Token);
    }

    async Task ForwardAsync(TcpClient accepted, IPEndPoint target, CancellationToken ct)
    {
        var generation = Volatile.Read(ref _generation);
        using var caller = accepted;
        using var server = new TcpClient { NoDelay = true };
        caller.NoDelay = true;
        await server.ConnectAsync(target, ct);
        await Task.WhenAny(CopyAsync(caller.GetStream(), server.GetStream()), CopyAsync(server.GetStream(), caller.GetStream()));
        if (IsForgotten()) await Task.Delay(Timeout.Infinite, ct);

        bool IsForgotten() => generation != Volatile.Read(ref _generation);

        async Task CopyAsync(Stream from, Stream to)
        {
            var buffer = new byte[64 * 1024];
            while (await from.ReadAsync(buffer, ct) is > 0 and var count)
            {
                if (!IsForgotten()) await to.WriteAsync(buffer.AsMemory(0, count), ct);
            }
        }
    }
}
