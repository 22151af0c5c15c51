using ActorCluster.Client.Hosting;
using ActorCluster.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Serves the HTTP API at <see cref="ActorClusterOptions.Http"/>, unless the application maps the API itself. It starts before the node, which may
/// take minutes to read its log and must not appear dead in the meantime. While the cluster forms, /health lists the missing nodes. It stops before
/// the node, so that requests in flight can complete.
/// </summary>
sealed partial class HttpService(ClusterNode node, NodeApi api, IOptions<ActorClusterOptions> options, IServiceProvider services, ILoggerFactory logs)
    : IHostedLifecycleService, IAsyncDisposable
{
    readonly ILogger _log = logs.CreateLogger<HttpService>();
    readonly TimeProvider _time = NodeApi.TimeOf(services);
    HttpServer? _server;

    /// <summary>Gets the listening address. Available after startup.</summary>
    public Uri Address => _server!.Addresses[0];

    /// <summary>Starts the server. The host starts no service until this completes.</summary>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        if ((api.IsMapped && !services.GetRequiredService<DevelopmentCluster>().HasChosenHttp) || string.IsNullOrEmpty(options.Value.Http)) return;
        var http = HostPort.Parse(options.Value.Http);
        if (services.GetService<SharedHttpPort>() is { } shared
            && await shared.TryShareAsync(http, () => StartingApplication.StatusOf(node)).ConfigureAwait(false))
        {
            LogOnlyProbes(options.Value.Http);
            return;
        }

        _server = new HttpServer(api.Value, http, node.HttpTls, node.Memory, _time, logs);
        await StartErrors.GuardIoAsync(() => _server.StartAsync(cancellationToken)).ConfigureAwait(false);
        foreach (var address in _server.Addresses) LogServing(address);
    }

    /// <summary>Stops the server. Requests in flight get half of the shutdown timeout; the rest is for the node.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (_server is null) return;
        using var patience = new CancellationTokenSource(options.Value.ShutdownTimeout / 2, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        await _server.StopAsync(either.Token).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(Level = LogLevel.Information, Message = "HTTP API at {Address}")]
    partial void LogServing(Uri address);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The application's web server has the address {Address} of the setting Http, so the node serves only its health probes there. "
            + "For the HTTP API, the dashboard and the metrics, call MapActorCluster, or give Http another port")]
    partial void LogOnlyProbes(string address);
}
