using System.Globalization;
using Proto.Remote;

namespace ActorCluster.Links;

/// <summary>HTTP/2 connections to other nodes' cluster ports.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Dialer
{
    /// <summary>The clock of connections. Like those of Kestrel and the HTTP client, their timeouts ignore a node's own clock.</summary>
    internal static TimeProvider NetworkTime => TimeProvider.System;

    /// <summary>
    /// Returns the request URI for an address. Its host is the name that the certificate must have; the connection still goes to the address.
    /// </summary>
    /// <exception cref="IOException">The address is invalid, which is treated like an unreachable node.</exception>
    public static Uri UriOf(string address, LinkOptions options, string path = "")
    {
        var (host, port) = Split(address);
        var text = $"{(options.Tls is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps)}://{options.PeerName ?? host}:{port}{path}";
        return Uri.TryCreate(text, UriKind.Absolute, out var uri) ? uri : throw NoAddress(address);
    }

    /// <summary>Creates a handler that connects only to the given address. The caller owns it.</summary>
    /// <exception cref="IOException">The address is invalid.</exception>
    public static SocketsHttpHandler HandlerFor(string address, LinkOptions options)
    {
        var (host, port) = Split(options.Via?.Invoke(address) ?? address);
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            ConnectTimeout = options.ConnectTimeout,
            KeepAlivePingDelay = options.PingDelay,
            KeepAlivePingTimeout = options.PingTimeout,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            InitialHttp2StreamWindowSize = options.WindowBytes,
            ConnectCallback = (_, ct) => HostConnector.ConnectAsync(host, port, options.Resolve, Retransmission.LimitPause, NetworkTime, ct),
        };
        if (options.Tls is { } tls) handler.SslOptions = tls();
        return handler;
    }

    /// <summary>Opens a TCP connection to an address. The caller owns it.</summary>
    internal static ValueTask<Stream> ConnectAsync(string address, LinkOptions options, CancellationToken ct)
    {
        var (host, port) = Split(options.Via?.Invoke(address) ?? address);
        return HostConnector.ConnectAsync(host, port, options.Resolve, Retransmission.LimitPause, NetworkTime, ct);
    }

    static (string Host, ushort Port) Split(string address) =>
        address.LastIndexOf(':') is > 0 and var colon
            && ushort.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? (address[..colon], port)
            : throw NoAddress(address);

    static IOException NoAddress(string address) => new($"Invalid address '{address}'; expected host:port");
}
