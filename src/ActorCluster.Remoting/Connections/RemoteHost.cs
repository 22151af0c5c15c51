using System.Net;
using System.Net.Sockets;

namespace Proto.Remote;

/// <summary>
/// Converts hosts to the forms that Proto.Remote needs. Proto.Remote listens on all interfaces if it is given a host name, and it puts IPv6 addresses
/// into PIDs unchanged.
/// </summary>
static class RemoteHost
{
    /// <summary>Returns the address to listen on. For a host name, this is its first IPv4 address or, if it has none, its first address.</summary>
    /// <param name="host">An IP address (IPv6 with or without brackets) or host name of this machine.</param>
    /// <exception cref="SocketException">The host name cannot be resolved.</exception>
    public static string ToListenOn(string host)
    {
        if (IPAddress.TryParse(host, out var address)) return InPid(address.ToString());
        var addresses = Bindable(Dns.GetHostAddresses(host));
        return InPid((Array.Find(addresses, found => found.AddressFamily == AddressFamily.InterNetwork) ?? addresses[0]).ToString());
    }

    /// <summary>
    /// Returns the addresses of a name on which this machine can listen. A container without IPv6 still has <c>::1 localhost</c> in its hosts file.
    /// If there is none, all are returned, so that the listener reports the error.
    /// </summary>
    /// <param name="addresses">The addresses of the name.</param>
    public static IPAddress[] Bindable(IPAddress[] addresses) =>
        addresses.Distinct().Where(CanBind).ToArray() is { Length: > 0 } local ? local : addresses;

    /// <summary>The host as it stands before <c>:port</c>: IPv6 addresses in brackets.</summary>
    public static string InPid(string host) => host.Contains(':') && !host.StartsWith('[') ? $"[{host}]" : host;

    static bool CanBind(IPAddress address)
    {
        try
        {
            using var probe = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            probe.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported)
        {
            return false;
        }
    }
}
