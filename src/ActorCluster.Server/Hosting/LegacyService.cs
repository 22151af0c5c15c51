using ActorCluster.Client.Hosting;
using ActorCluster.Web.Legacy;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>Serves the configured legacy APIs, each on its own port, while the node runs.</summary>
sealed partial class LegacyService(ClusterNode node, IOptions<ActorClusterOptions> options, IServiceProvider services, ILoggerFactory logs)
    : IHostedService, IAsyncDisposable
{
    /// <summary>The default offset from the key-value port to the Raft status port.</summary>
    const int RaftDistance = 1000;

    readonly ILogger _log = logs.CreateLogger<LegacyService>();
    readonly TimeProvider _time = NodeApi.TimeOf(services);
    readonly List<LegacyServer> _servers = [];

    /// <summary>Gets the listening addresses of the enabled APIs, in the order keys, Raft, tables. Available after startup.</summary>
    public IReadOnlyList<Uri> Addresses => [.. _servers.Select(s => s.Addresses[0])];

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var wanted = options.Value;
        if (!wanted.Storage) return;
        var apis = new LegacyApis(new NodeOperations(node), new NodeStoreGroup(node, wanted), node.Memory, _time);
        if (HostPort.TryParse(wanted.LegacyKeyValueApi, out var keys))
        {
            var raft = HostPort.TryParse(wanted.LegacyRaftApi, out var named)
                ? named
                : keys with { Port = keys.Port == 0 ? 0 : keys.Port + RaftDistance };
            await ServeAsync("keys", apis.Keys(PlacesOf(keys), PlacesOf(raft)), keys, cancellationToken).ConfigureAwait(false);
            await ServeAsync("Raft status", apis.Raft(PlacesOf(raft)), raft, cancellationToken).ConfigureAwait(false);
        }

        if (HostPort.TryParse(wanted.LegacyTableApi, out var tables))
            await ServeAsync("tables", apis.Tables(PlacesOf(tables)), tables, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Stops the servers. Requests in flight get a quarter of the shutdown timeout; the rest is for the node.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        using var patience = new CancellationTokenSource(options.Value.ShutdownTimeout / 4, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        foreach (var server in _servers) await server.StopAsync(either.Token).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers) await server.DisposeAsync().ConfigureAwait(false);
    }

    LegacyAddresses PlacesOf(HostPort listen) =>
        new(listen, HostPort.TryParse(options.Value.AdvertisedHttp, out var http) ? http : default, node.HttpTls is not null);

    async Task ServeAsync(string what, ILegacyApi api, HostPort listen, CancellationToken ct)
    {
        var server = new LegacyServer(api, listen, node.HttpTls, node.Memory, _time, logs, node.Access.Guard)
        {
            Origins = node.Access.EnforcedOrigins,
        };
        _servers.Add(server);
        await StartErrors.GuardIoAsync(() => server.StartAsync(ct)).ConfigureAwait(false);
        foreach (var address in server.Addresses) LogServing(what, address);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Legacy API for {What} at {Address}")]
    partial void LogServing(string what, Uri address);
}
