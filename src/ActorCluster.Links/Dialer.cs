using System.Globalization;
using System.Net.Security;
using Proto.Remote;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Links;

/// <summary>HTTP/2 connections to other nodes' cluster ports.</summary>
static class Dialer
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
        var scheme = options is { Tls: not null, AllowsPlain: null } ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        var text = $"{scheme}://{options.PeerName ?? host}:{port}{path}";
        return Uri.TryCreate(text, UriKind.Absolute, out var uri) ? uri : throw NoAddress(address);
    }

    /// <summary>Creates a handler that connects only to the given address. The caller owns it.</summary>
    public static SocketsHttpHandler HandlerFor(string address, LinkOptions options) => new()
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
        ConnectCallback = (context, ct) => ConnectAsync(address, options, isHttp2: context.InitialRequestMessage.Version.Major == 2, ct),
    };

    /// <summary>Opens a connection to an address, with TLS if the options have it. The caller owns it.</summary>
    internal static ValueTask<Stream> ConnectAsync(string address, LinkOptions options, bool isHttp2, CancellationToken ct)
    {
        var (host, port) = Split(options.Via?.Invoke(address) ?? address);
        ValueTask<Stream> OpenAsync() => HostConnector.ConnectAsync(host, port, options.Resolve, Retransmission.LimitPause, NetworkTime, ct);
        if (options.Tls?.Invoke() is not { } tls) return OpenAsync();
        tls.TargetHost ??= UriOf(address, options).IdnHost;
        tls.ApplicationProtocols = [isHttp2 ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11];
        return TlsDialer.ConnectAsync(OpenAsync, tls, options.AllowsPlain?.Invoke(address) == true, ct);
    }

    static (string Host, ushort Port) Split(string address) =>
        address.LastIndexOf(':') is > 0 and var colon
            && ushort.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? (address[..colon], port)
            : throw NoAddress(address);

    static IOException NoAddress(string address) => new($"Invalid address '{address}'; expected host:port");
}
