using System.Net;
using ActorCluster.Protocol;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Proto.Remote;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Links.Http;

/// <summary>
/// The base class for a node's HTTP API server. It runs its own Kestrel without a middleware pipeline, so requests go straight to their handler: the
/// routes are few and fixed, and every request would pay for any overhead here.
/// </summary>
abstract class HttpFrontDoor : IHttpApplication<DefaultHttpContext>, IAsyncDisposable
{
    const int MaxRequestLineBytes = 32 * 1024;

    /// <summary>
    /// The number of bytes that the server buffers per connection before a handler reads them, and so before they are accounted for.
    /// </summary>
    const int ReadAheadBytes = 64 * 1024;

    /// <summary>
    /// The maximum number of connections: enough to accept new ones alongside 10,000 idle ones, and below typical open-file limits. The limit is
    /// lower if read-ahead buffers could use more than a quarter of the memory.
    /// </summary>
    const int MaxConnections = 16_000;

    readonly KestrelServer _server;
    readonly ServiceProvider? _services;
    bool _started;

    /// <param name="listen">The address to listen on. Port 0 lets the system choose.</param>
    /// <param name="tls">The listener's TLS options, or null for plain HTTP.</param>
    /// <param name="memory">The node's memory budget, which bounds the number of connections.</param>
    /// <param name="time">The clock for certificate validity.</param>
    /// <param name="logs">The server's logger factory.</param>
    protected HttpFrontDoor(HostPort listen, TlsOptions? tls, MemoryBudget memory, TimeProvider time, ILoggerFactory logs)
    {
        var transport = new SocketTransportFactory(Options.Create(new SocketTransportOptions { MaxReadBufferSize = ReadAheadBytes }), logs);
        _services = tls is null ? null : KestrelTls.Services(logs);
        _server = new KestrelServer(Options.Create(KestrelOptions(listen, tls, memory, _services, time, logs)), transport, logs);
    }

    /// <summary>Gets the listening addresses, with the actual port if 0 was requested. They are available after the server starts.</summary>
    public IReadOnlyList<Uri> Addresses => [.. _server.Features.Get<IServerAddressesFeature>()?.Addresses.Select(a => new Uri(a)) ?? []];

    /// <summary>Gets the policy that every request must pass before it reaches its handler, or null if this listener applies none.</summary>
    public OriginPolicy? Origins { get; init; }

    /// <exception cref="IOException">The address is in use or is not this machine's.</exception>
    public async Task StartAsync(CancellationToken ct)
    {
        await _server.StartAsync(this, ct).ConfigureAwait(false);
        _started = true;
    }

    /// <summary>Stops accepting requests, and lets in-flight ones finish until <paramref name="ct"/> is canceled.</summary>
    public async Task StopAsync(CancellationToken ct)
    {
        if (!_started) return;
        _started = false;
        await _server.StopAsync(ct).ConfigureAwait(false);
    }

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await StopAsync(CancellationToken.None).ConfigureAwait(false);
        _server.Dispose();
        if (_services is not null) await _services.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Handles a request.</summary>
    protected abstract Task AnswerAsync(DefaultHttpContext http);

    /// <summary>Responds with 403 to a request that <see cref="Origins"/> rejects.</summary>
    protected virtual Task RejectAsync(DefaultHttpContext http, string reason) => OriginRejection.WriteAsync(http, reason);

    DefaultHttpContext IHttpApplication<DefaultHttpContext>.CreateContext(IFeatureCollection contextFeatures)
    {
        // Kestrel keeps one context per connection for us.
        if (contextFeatures is not IHostContextContainer<DefaultHttpContext> connection) return new DefaultHttpContext(contextFeatures);
        if (connection.HostContext is not { } context) return connection.HostContext = new DefaultHttpContext(contextFeatures);
        context.Initialize(contextFeatures);
        return context;
    }

    void IHttpApplication<DefaultHttpContext>.DisposeContext(DefaultHttpContext context, Exception? exception) => context.Uninitialize();

    Task IHttpApplication<DefaultHttpContext>.ProcessRequestAsync(DefaultHttpContext context) =>
        Origins?.Check(context) is { } reason ? RejectAsync(context, reason) : AnswerAsync(context);

    static KestrelServerOptions KestrelOptions(
        HostPort listen, TlsOptions? tls, MemoryBudget memory, ServiceProvider? services, TimeProvider time, ILoggerFactory logs)
    {
        var options = new KestrelServerOptions { AddServerHeader = false, AllowSynchronousIO = false, ApplicationServices = services! };
        options.Limits.MaxRequestBodySize = null; // handlers check the length first and reject with a typed error
        options.Limits.MaxRequestLineSize = MaxRequestLineBytes; // a percent-encoded 1 KiB key, plus headroom to report "too long"
        options.Limits.MaxRequestBufferSize = ReadAheadBytes;
        options.Limits.MaxConcurrentConnections = Math.Clamp(memory.Available / 4 / ReadAheadBytes, 1, MaxConnections);
        options.ConfigureEndpointDefaults(endpoint =>
        {
            endpoint.Protocols = HttpProtocols.Http1;
            if (tls is not null) endpoint.UseTls(tls, time, logs);
        });
        if (listen.IsAnyAddress) options.ListenAnyIP(listen.Port);
        else if (IPAddress.TryParse(listen.Host, out var ip)) options.Listen(ip, listen.Port);
        else foreach (var address in RemoteHost.Bindable(Dns.GetHostAddresses(listen.Host))) options.Listen(address, listen.Port);
        return options;
    }
}
