using System.Net;
using System.Net.Sockets;

namespace Proto.Remote;

/// <summary>
/// Opens a TCP connection to whichever address of a host accepts it first (RFC 8305). <see cref="Socket"/> alone waits for each address until the
/// operating system times out, and on Unix it cannot try a second address once a raw socket option is set.
/// </summary>
static class HostConnector
{
    /// <summary>The head start of each attempt over the next one (RFC 8305, section 5).</summary>
    static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Connects to a host name or an IP address. The caller owns the returned stream.</summary>
    /// <param name="host">A name, or an address. An IPv6 address may have brackets.</param>
    /// <param name="port">The TCP port.</param>
    /// <param name="time">The clock for the delay between attempts.</param>
    /// <param name="ct">Cancels all attempts.</param>
    /// <exception cref="SocketException">The name is unknown, or no address accepted the connection.</exception>
    public static ValueTask<Stream> ConnectAsync(string host, int port, TimeProvider time, CancellationToken ct) =>
        ConnectAsync(host, port, Dns.GetHostAddressesAsync, static _ => { }, time, ct);

    /// <inheritdoc cref="ConnectAsync(string, int, TimeProvider, CancellationToken)"/>
    /// <param name="host">A name, or an address. An IPv6 address may have brackets.</param>
    /// <param name="port">The TCP port.</param>
    /// <param name="resolve">Returns the addresses of a name, the preferred one first.</param>
    /// <param name="configure">Sets the options of each socket before it connects.</param>
    /// <param name="time">The clock for the delay between attempts.</param>
    /// <param name="ct">Cancels all attempts.</param>
    public static async ValueTask<Stream> ConnectAsync(
        string host, int port, Func<string, CancellationToken, Task<IPAddress[]>> resolve, Action<Socket> configure, TimeProvider time,
        CancellationToken ct)
    {
        var waiting = new Queue<IPAddress>(AlternateFamilies(
            IPAddress.TryParse(host, out var literal) ? [literal] : await resolve(host, ct).WaitAsync(ct).ConfigureAwait(false)));
        using var losers = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var attempts = new List<Task<Stream>>();
        SocketException? failure = null;
        try
        {
            while (waiting.Count > 0 || attempts.Count > 0)
            {
                if (waiting.TryDequeue(out var address)) attempts.Add(AttemptAsync(new IPEndPoint(address, port), configure, losers.Token));
                Task[] events = waiting.Count > 0 ? [.. attempts, Task.Delay(AttemptDelay, time, losers.Token)] : [.. attempts];
                var first = await Task.WhenAny(events).ConfigureAwait(false);
                ct.ThrowIfCancellationRequested();
                if (attempts.Find(attempt => attempt == first) is not { } ended) continue;
                attempts.Remove(ended);
                try
                {
                    return await ended.ConfigureAwait(false);
                }
                catch (SocketException e)
                {
                    // A refusal shows that the host was reached, so it says more than an address without a route does.
                    if (failure?.SocketErrorCode != SocketError.ConnectionRefused) failure = e;
                }
            }
        }
        finally
        {
            await losers.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(attempts.Select(CloseAsync)).ConfigureAwait(false);
        }

        throw failure ?? new SocketException((int)SocketError.HostNotFound);
    }

    /// <summary>Orders the addresses so that a broken address family costs only one delay (RFC 8305, section 4).</summary>
    static IEnumerable<IPAddress> AlternateFamilies(IPAddress[] addresses) => addresses
        .Distinct()
        .GroupBy(address => address.AddressFamily)
        .SelectMany(family => family.Index())
        .OrderBy(ranked => ranked.Index)
        .Select(ranked => ranked.Item);

    static async Task<Stream> AttemptAsync(IPEndPoint endPoint, Action<Socket> configure, CancellationToken ct)
    {
        if (endPoint.Address.IsIPv4MappedToIPv6) endPoint.Address = endPoint.Address.MapToIPv4();
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            configure(socket);
            await socket.ConnectAsync(endPoint, ct).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Closes the connection of an attempt that succeeded too late.</summary>
    static async Task CloseAsync(Task<Stream> attempt)
    {
        await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (attempt.IsCompletedSuccessfully) await (await attempt.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
    }
}
