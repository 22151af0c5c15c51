using ActorCluster.Links.Direct;
using ActorCluster.Links.Http;
using Grpc.AspNetCore.Server;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Proto.Remote;

namespace ActorCluster.Links;

/// <summary>
/// The server behind a node's single cluster port. Proto.Remote accepts the connections and handles TLS; this server takes them over and serves the
/// links, Proto.Remote's own service, and the endpoints that <see cref="Map"/> adds.
/// </summary>
sealed class ClusterPort(NodeLinks links, LinkOptions options, TimeProvider time, ILoggerFactory loggers) : IAsyncDisposable
{
    /// <summary>
    /// The limit on concurrent calls on one HTTP/2 connection. A client queues further calls silently, so the limit must exceed the number of
    /// watches that a node accepts. Kestrel's default is 100.
    /// </summary>
    public const int MaxStreamsPerConnection = 2048;

    static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);

    readonly List<Action<IEndpointRouteBuilder>> _endpoints = [];
    readonly List<Action<IServiceCollection>> _services = [];
    WebApplication? _server;

    /// <summary>Gets the links that this port serves.</summary>
    public NodeLinks Links => links;

    /// <summary>Gets the options for inbound and outbound connections.</summary>
    public LinkOptions Options => options;

    /// <summary>Gets or sets the policy for requests from web pages, or null to apply none. Set it before the remote starts.</summary>
    public OriginPolicy? Origins { get; set; }

    /// <summary>Adds endpoints. Call it before the remote starts.</summary>
    /// <param name="endpoints">Maps them.</param>
    /// <param name="services">Adds what they need; null: nothing.</param>
    public void Map(Action<IEndpointRouteBuilder> endpoints, Action<IServiceCollection>? services = null)
    {
        _endpoints.Add(endpoints);
        if (services is not null) _services.Add(services);
    }

    public async ValueTask DisposeAsync() => await StopAsync(ShutdownTimeout).ConfigureAwait(false);

    /// <summary>Stops the server.</summary>
    /// <param name="patience">The grace period, after which connections that are still in use are aborted.</param>
    public async Task StopAsync(TimeSpan patience)
    {
        if (Interlocked.Exchange(ref _server, null) is not { } server) return;
        using var deadline = new CancellationTokenSource(patience, time);
        await server.StopAsync(deadline.Token).ConfigureAwait(false);
        await server.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Takes over the remote's listener, as the last step of configuring it.</summary>
    internal void TakeOver(ListenOptions listen)
    {
        var connections = new HandedOverConnections();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        builder.WebHost.ConfigureKestrel(Configure);
        var services = builder.Services;
        services.AddSingleton<IConnectionListenerFactory>(connections);
        services.AddSingleton<ILoggerFactory>(new ServerLoggers(loggers));
        services.AddRoutingCore();
        services.AddSingleton(links).AddSingleton(options).AddSingleton(time).AddSingleton<NodeService>().AddSingleton<DirectListener>();
        services.AddSingleton<IServiceMethodProvider<NodeService>, ClientStream>();
        // Proto.Remote's service, and the dependency of its interceptors.
        services.AddSingleton(_ => listen.ApplicationServices.GetRequiredService<Remoting.RemotingBase>());
        services.AddSingleton(_ => listen.ApplicationServices.GetRequiredService<IRemote>());
        // The interceptors guard only Proto.Remote's streams. As global ones, they would be created for every call of the gRPC API.
        services.AddGrpc(grpc => grpc.MaxReceiveMessageSize = options.MaxFrameBytes).AddServiceOptions<Remoting.RemotingBase>(grpc =>
        {
            foreach (var filter in listen.ApplicationServices.GetRequiredService<IOptions<GrpcServiceOptions>>().Value.Interceptors)
                grpc.Interceptors.Add(filter);
        });
        foreach (var add in _services) add(services);
        _server = builder.Build();
        _server.Use((http, next) => links.Connections.FilterAsync(http, next, links));
        if (Origins is { } origins)
        {
            _server.Use((http, next) =>
                origins.CheckWithoutPages(http.Request) is { } reason ? OriginRejection.WriteAsync(http, reason) : next(http));
        }

        _server.UseRouting();
        _server.MapGrpcService<NodeService>();
        _server.MapGrpcService<Remoting.RemotingBase>();
        foreach (var map in _endpoints) map(_server);

        // The callback is synchronous, so it has to block. Proto.Remote starts its own server the same way.
        _server.StartAsync().GetAwaiter().GetResult();
        // Waiting would save an idle connection a buffer of 4 KB, but cost each frame a system call.
        listen.ApplicationServices.GetRequiredService<IOptions<SocketTransportOptions>>().Value.WaitForDataBeforeAllocatingBuffer = false;
        listen.Protocols = HttpProtocols.Http2;
        listen.Use(_ => connections.TakeAsync);
    }

    void Configure(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowAlternateSchemes = true; // A caller that may fall back to plain text says http, also with TLS.
        var limits = kestrel.Limits;
        limits.MaxConcurrentConnections = (long)options.MaxCallers + ConnectionLimit.MaxMembers;
        limits.KeepAliveTimeout = options.SilentCaller;
        // Streams between nodes last as long as the nodes and may be idle.
        limits.MaxRequestBodySize = null;
        limits.MinRequestBodyDataRate = null;
        limits.MinResponseDataRate = null;
        limits.Http2.MaxStreamsPerConnection = MaxStreamsPerConnection;
        limits.Http2.InitialStreamWindowSize = options.WindowBytes;
        limits.Http2.InitialConnectionWindowSize = Math.Max(2 * options.WindowBytes, 128 * 1024);
        limits.Http2.KeepAlivePingDelay = options.PingDelay;
        limits.Http2.KeepAlivePingTimeout = options.PingTimeout;
        kestrel.Listen(new HandedOverEndPoint(), listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            listen.Use(next => connection => links.Connections.ServeAsync(connection, next));
            var direct = listen.ApplicationServices.GetRequiredService<DirectListener>();
            if (options.IsDirect) listen.Use(http => connection => direct.AcceptAsync(connection, http));
        });
    }
}

/// <summary>Extension methods that serve the links on the remote's port.</summary>
static class ClusterPortExtensions
{
    /// <summary>Serves the links on the remote's port too, with the same TLS settings.</summary>
    public static T WithClusterPort<T>(this T config, ClusterPort port) where T : RemoteConfig => config.WithListener(port.TakeOver);
}

/// <summary>
/// Silences two log categories of the cluster port's server. gRPC logs an error for each stream whose peer stops; the owner of the stream reports
/// that instead. The lifetime messages look like the application's own, and IDEs open a browser at the address in "Now listening on".
/// </summary>
sealed class ServerLoggers(ILoggerFactory loggers) : ILoggerFactory
{
    /// <summary>
    /// The category that logs each request, at the Information level. While any level of it is enabled, ASP.NET Core creates an activity and a
    /// logging scope for each request, so it is silenced too unless it logs the requests.
    /// </summary>
    const string Requests = "Microsoft.AspNetCore.Hosting.Diagnostics";

    public ILogger CreateLogger(string categoryName)
    {
        if (categoryName.StartsWith("Grpc.", StringComparison.Ordinal) || categoryName == "Microsoft.Hosting.Lifetime") return NullLogger.Instance;
        var logger = loggers.CreateLogger(categoryName);
        return categoryName == Requests && !logger.IsEnabled(LogLevel.Information) ? NullLogger.Instance : logger;
    }

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    /// <summary>Does nothing, because the host owns the underlying factory.</summary>
    public void Dispose()
    {
    }
}
