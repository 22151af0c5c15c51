using ActorCluster.Links.Http;
using ActorCluster.Protocol;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Web;

/// <summary>Serves a node's HTTP API on a dedicated port.</summary>
/// <param name="api">The API, which is disposed with the server.</param>
/// <param name="listen">The listening address. Port 0 lets the operating system choose.</param>
/// <param name="tls">The listener's TLS options, or null for plain HTTP.</param>
/// <param name="memory">The node's memory budget, which limits the connections.</param>
/// <param name="time">The clock that certificates are validated against.</param>
/// <param name="logs">The server's logger factory.</param>
sealed class HttpServer(HttpApi api, HostPort listen, TlsOptions? tls, MemoryBudget memory, TimeProvider time, ILoggerFactory logs)
    : HttpFrontDoor(listen, tls, memory, time, logs)
{
    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync().ConfigureAwait(false);
        api.Dispose();
    }

    protected override Task AnswerAsync(DefaultHttpContext http) => api.AnswerAsync(http);
}
