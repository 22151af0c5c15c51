using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace ActorCluster.Testing;

/// <summary>
/// Reserves ports that must be known before a node listens on them. A port looks free until then and while its node is down, so nothing else may
/// choose it: the ports lie above the examples' range and below the ephemeral range, and each is locked against other test hosts until this one
/// exits.
/// </summary>
public static class Ports
{
    /// <summary>The examples take 12,000 to 21,999.</summary>
    const int Lowest = 22_000;

    static readonly string LockDirectory =
        Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), $"actorcluster-ports-{Environment.UserName}")).FullName;
    static readonly Dictionary<int, FileStream> Locks = [];

    /// <param name="row">The number of consecutive ports to reserve. The first is returned.</param>
    public static int Take(int row = 1)
    {
        lock (Locks)
        {
            var (inRow, end) = (0, LowestOutgoing());
            for (var port = Locks.Count == 0 ? Lowest : Locks.Keys.Max() + 1; port < end; port++)
            {
                inRow = TryLock(port) && IsFree(port) ? inRow + 1 : 0;
                if (inRow == row) return port - row + 1;
            }
        }

        throw new InvalidOperationException($"no port is free from {Lowest} up to the system's own");
    }

    /// <summary>Reserves a loopback port and returns it as <c>host:port</c>.</summary>
    public static string TakeAddress() => new IPEndPoint(IPAddress.Loopback, Take()).ToString();

    /// <inheritdoc cref="TakeAddress"/>
    public static string[] TakeAddresses(int count) => [.. Enumerable.Range(0, count).Select(_ => TakeAddress())];

    /// <summary>Returns the path of the lock file that a port's owner holds.</summary>
    public static string LockOf(int port) => Path.Combine(LockDirectory, port.ToString(CultureInfo.InvariantCulture));

    static bool TryLock(int port)
    {
        try
        {
            Locks.Add(port, new FileStream(LockOf(port), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None));
            return true;
        }
        catch (IOException) when (File.Exists(LockOf(port)))
        {
            return false;
        }
    }

    static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            return false;
        }
    }

    static int LowestOutgoing()
    {
        const string Range = "/proc/sys/net/ipv4/ip_local_port_range";
        return File.Exists(Range) ? int.Parse(File.ReadAllText(Range).Split()[0], CultureInfo.InvariantCulture) : 32_768;
    }
}
