using System.Net;
using System.Net.Security;
using ActorCluster.Protocol;

namespace ActorCluster.Links;

/// <summary>Limits and timeouts for the links of one process.</summary>
sealed record LinkOptions
{
    /// <summary>The maximum number of messages queued on one link. Further requests are rejected, and further one-way messages are dropped.</summary>
    public int MaxWaiting { get; init; } = 65_536;

    /// <summary>The maximum size, in bytes, of the messages queued or being sent on one link.</summary>
    public long MaxWaitingBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The memory budget for the values in requests that this node is handling. A request that does not fit is rejected as <c>Overloaded</c>. Null
    /// disables the accounting.
    /// </summary>
    public MemoryShare? Questions { get; init; }

    /// <summary>The share for replies that wait to be sent to clients, on all connections together. If it is null, they are not counted.</summary>
    public MemoryShare? Responses { get; init; }

    /// <summary>The frame size, in bytes, at which no further message is added to the frame.</summary>
    public int FrameBytes { get; init; } = 128 * 1024;

    /// <summary>The maximum size of a received frame, in bytes. A frame's last message may have the maximum message size.</summary>
    public int MaxFrameBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>The combined timeout for connecting, TLS and the handshake.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The initial delay before reconnecting to an address that did not respond. It doubles up to <see cref="MaxRetryPause"/>.</summary>
    public TimeSpan RetryPause { get; init; } = TimeSpan.FromMilliseconds(100);

    public TimeSpan MaxRetryPause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a link may be unused before it is closed. It is reopened on demand.</summary>
    public TimeSpan Idle { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The idle time after which a connection sends a keep-alive ping. It waits <see cref="PingTimeout"/> for the response.</summary>
    public TimeSpan PingDelay { get; init; } = TimeSpan.FromSeconds(3);

    public TimeSpan PingTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The flow-control window of one stream in each direction, in bytes.</summary>
    public int WindowBytes { get; init; } = 2 * 1024 * 1024;

    /// <summary>The maximum number of connections of clients and application nodes to the cluster port. Members have their own.</summary>
    public int MaxCallers { get; init; } = 4096;

    /// <summary>How long an inbound connection to the cluster port may go without a request before it is closed.</summary>
    public TimeSpan SilentCaller { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Returns the TLS options for an outbound connection, and is called for each one. Null means plain HTTP/2.</summary>
    public Func<SslClientAuthenticationOptions?>? Tls { get; init; }

    /// <summary>Returns whether an address without TLS may be called in plain text. Set it also if <see cref="Tls"/> can return null.</summary>
    internal Func<string, bool>? AllowsPlain { get; init; }

    /// <summary>Maps a node's advertised address to the address to connect to. Null uses the advertised address.</summary>
    public Func<string, string>? Via { get; init; }

    /// <summary>Whether this process opens and accepts links without HTTP/2. Otherwise every link uses gRPC.</summary>
    internal bool IsDirect { get; init; } = true;

    /// <summary>Gets the function that returns all addresses of a host name.</summary>
    internal Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } = Dns.GetHostAddressesAsync;

    /// <summary>The client's token to send to peers. It is a function so that printing these options does not reveal it.</summary>
    public Func<string?>? Token { get; init; }

    /// <summary>The name that peers' TLS certificates must have. Null uses the host of the peer's address.</summary>
    public string? PeerName { get; init; }
}
