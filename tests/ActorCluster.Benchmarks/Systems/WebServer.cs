using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Benchmarks.Systems;

/// <summary>Runs an ASP.NET Core application with its own services inside a server process.</summary>
class WebServer : IHostedService, IAsyncDisposable
{
    readonly WebApplication _app;

    public WebServer(IPEndPoint endpoint, Action<WebApplication> map, Action<IServiceCollection>? addServices = null)
    {
        var builder = WebApplication.CreateSlimBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(endpoint);

            // The callers' connections are idle while other systems start and run.
            kestrel.Limits.KeepAliveTimeout = TimeSpan.FromDays(1);
        });
        addServices?.Invoke(builder.Services);
        _app = builder.Build();
        map(_app);
    }

    public Task StartAsync(CancellationToken cancellationToken) => _app.StartAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => _app.StopAsync(cancellationToken);

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}
