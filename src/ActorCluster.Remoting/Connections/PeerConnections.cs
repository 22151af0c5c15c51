using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using Grpc.Net.Client;
using Proto.Remote.GrpcNet;

namespace Proto.Remote;

/// <summary>
/// Opens the streams to other systems. Proto.Remote waits indefinitely for the response to its handshake and blocks the address in the meantime, so
/// this handler adds a timeout.
/// </summary>
sealed class PeerConnections : DelegatingHandler
{
    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);
    static readonly TimeSpan GreetingTimeout = TimeSpan.FromSeconds(5);

    readonly TlsOptions? _options;
    readonly TlsCaller? _tls;
    readonly TimeProvider _time;
    readonly Func<string, string>? _via;
    readonly Endpoints? _endpoints;
    readonly Func<string, string?>? _authorization;

    PeerConnections(ActorSystem? system, TlsOptions? tls, TimeProvider time, Func<string, string>? via, Func<string, string?>? authorization)
    {
        _authorization = authorization;
        _options = tls;
        _via = via;
        _tls = tls is null ? null : new TlsCaller(tls, time);
        _time = time;
        if (system is not null)
        {
            _endpoints = new Endpoints(system);
            GeneratedNames.StartAtRandom(system);
        }

        InnerHandler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            EnableMultipleHttp2Connections = true,
            ConnectTimeout = ConnectTimeout,
            KeepAlivePingDelay = TimeSpan.FromSeconds(3),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(10),
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(10),
            ConnectCallback = ConnectAsync,
        };
    }

    /// <summary>
    /// Creates channel options that allow messages of any size. With gRPC's default receive limit of 4 MiB, a larger message would terminate the
    /// stream.
    /// </summary>
    public static GrpcChannelOptions Options(
        ActorSystem? system, TlsOptions? tls, TimeProvider time, Func<string, string>? via = null, Func<string, string?>? authorization = null) =>
        new() { HttpHandler = new PeerConnections(system, tls, time, via, authorization), MaxReceiveMessageSize = null, MaxSendMessageSize = null };

    /// <summary>
    /// Returns the same configuration, but with connection events published to the system's event stream. An application's own HTTP handler is left
    /// unchanged.
    /// </summary>
    public static RemoteConfig ToldTo(ActorSystem system, RemoteConfig config) =>
        config.ChannelOptions.HttpHandler is PeerConnections own
            ? config with { ChannelOptions = Options(system, own._options, own._time, own._via, own._authorization) }
            : config;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var address = $"{request.RequestUri!.Host}:{request.RequestUri.Port}";
        if (_authorization?.Invoke(address) is { } authorization) request.Headers.TryAddWithoutValidation("authorization", authorization);
        try
        {
            // After a timeout, the abandoned call is ended by the caller's token.
            var response = await base.SendAsync(request, cancellationToken).WaitAsync(
                GreetingTimeout, _time, cancellationToken).ConfigureAwait(false);
            if (RefusalIn(response) is { } refusal) _endpoints?.Failed(address, refusal);
            else _endpoints?.Connected(address);
            return response;
        }
        catch (TimeoutException)
        {
            var reason = $"no response within {GreetingTimeout.TotalSeconds:0} s";
            _endpoints?.Failed(address, reason);
            throw new HttpRequestException(HttpRequestError.ConnectionError, reason);
        }
        catch (HttpRequestException e)
        {
            _endpoints?.Failed(address, Explain(e));
            throw;
        }
        catch (OperationCanceledException)
        {
            // Writing the handshake failed first, and Proto.Actor cancels the call before the cause is reported.
            _endpoints?.Failed(address, "the connection closed before the peer responded");
            throw;
        }
    }

    static string Explain(HttpRequestException e) =>
        e.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError
            ? e.GetBaseException().Message
            : "the peer closed the connection before responding; see its log for the reason";

    /// <summary>Returns the reason for a rejected call, whose status is in the response headers ("Trailers-Only" in the gRPC protocol).</summary>
    static string? RefusalIn(HttpResponseMessage response) =>
        response.Headers.TryGetValues("grpc-message", out var message) ? Uri.UnescapeDataString(string.Concat(message)) : null;

    async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
    {
        var target = PlaceOf(context.DnsEndPoint);
        ValueTask<Stream> OpenAsync() => HostConnector.ConnectAsync(target.Host, target.Port, TimeProvider.System, ct);
        if (_tls is null) return await OpenAsync().ConfigureAwait(false);
        string? refusal = null;
        var options = _tls.CallTo(reason => refusal = reason);
        options.TargetHost ??= context.DnsEndPoint.Host;
        options.ApplicationProtocols = [SslApplicationProtocol.Http2];
        var allowsPlain = _options!.AllowsPlain?.Invoke($"{context.DnsEndPoint.Host}:{context.DnsEndPoint.Port}") == true;
        try
        {
            return await TlsDialer.ConnectAsync(OpenAsync, options, allowsPlain, ct).ConfigureAwait(false);
        }
        catch (Exception e) when (e is AuthenticationException or IOException)
        {
            throw new AuthenticationException(refusal is null ? $"TLS handshake failed: {e.Message}" : $"this system rejected the peer: {refusal}");
        }
    }

    DnsEndPoint PlaceOf(DnsEndPoint named)
    {
        if (_via is null) return named;
        var place = _via($"{named.Host}:{named.Port}");
        var colon = place.LastIndexOf(':');
        return new DnsEndPoint(place[..colon], int.Parse(place.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture));
    }
}
