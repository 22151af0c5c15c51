using System.Net;
using System.Net.Sockets;
using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>
/// Has one node fetch the tool before the others start. Of several <c>dotnet tool exec</c> that fetch one package at once, some end with "The process
/// cannot access the file" (seen on SDK 10.0.401). <c>WaitFor</c> cannot do it: the first node is not healthy without the others.
/// </summary>
sealed class ToolFetch(TimeProvider time)
{
    static readonly TimeSpan Every = TimeSpan.FromMilliseconds(100);

    /// <summary>The first node may have failed, or be started by hand.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    volatile bool _isOver;

    /// <summary>Ends when the first node has listened once.</summary>
    public async Task WaitAsync(EndpointReference first, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        while (!_isOver && time.GetElapsedTime(began) < Patience && !await ListensAsync(first, ct).ConfigureAwait(false))
            await Task.Delay(Every, time, ct).ConfigureAwait(false);
        _isOver = true;
    }

    static async Task<bool> ListensAsync(EndpointReference node, CancellationToken ct)
    {
        if (!node.IsAllocated) return false;
        using var connection = new TcpClient(AddressFamily.InterNetwork);
        try
        {
            await connection.ConnectAsync(IPAddress.Loopback, node.Port, ct).ConfigureAwait(false);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
