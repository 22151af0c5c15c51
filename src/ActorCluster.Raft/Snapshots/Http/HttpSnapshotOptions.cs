using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Links;

namespace ActorCluster.Raft.Snapshots.Http;

/// <summary>
/// The settings for connections between the members of an application's own cluster. They apply to snapshots and to all other traffic between
/// members.
/// </summary>
public sealed record HttpSnapshotOptions
{
    /// <summary>
    /// Creates the TLS options for each connection to another node, or is null for plain HTTP/2. The options must match those of the remote, because
    /// both connect to the same port.
    /// </summary>
    public Func<SslClientAuthenticationOptions>? Tls { get; init; }

    /// <summary>The name expected in other nodes' TLS certificates. If null, the host of the target address is expected.</summary>
    public string? PeerName { get; init; }

    /// <summary>
    /// Decides whether a caller may act as a member, given the certificate that TLS accepted (null if the caller has none). If this property is null,
    /// any caller that can connect to the port is accepted.
    /// </summary>
    public Func<X509Certificate2?, bool>? AcceptCaller { get; init; }

    /// <summary>The maximum time to wait for a connection to be established.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The idle time before a keep-alive ping. Pings detect a peer that vanished without closing its connection: the connection is closed after
    /// silence for the delay plus the timeout.
    /// </summary>
    public TimeSpan KeepAlivePingDelay { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The maximum time to wait for the response to a keep-alive ping.</summary>
    public TimeSpan KeepAlivePingTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum unread bytes in flight for one snapshot transfer. This limits the receiver's memory use per transfer.</summary>
    public int WindowBytes { get; init; } = 2 * 1024 * 1024;

    /// <summary>The maximum number of open connections.</summary>
    public int MaxConnections { get; init; } = 4096;

    /// <summary>The time after which a connection to the shared port is closed if it has sent no request.</summary>
    public TimeSpan OpeningTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Converts these settings to link options.</summary>
    internal LinkOptions ToLinks() => new()
    {
        Tls = Tls,
        PeerName = PeerName,
        ConnectTimeout = ConnectTimeout,
        PingDelay = KeepAlivePingDelay,
        PingTimeout = KeepAlivePingTimeout,
        WindowBytes = WindowBytes,
        MaxCallers = MaxConnections,
        SilentCaller = OpeningTimeout,
    };
}
