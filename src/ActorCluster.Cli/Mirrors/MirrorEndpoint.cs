using System.Globalization;
using System.Net;
using ActorCluster.Sql;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Cli.Mirrors;

/// <summary>Serves the health and the metrics of a mirror, under the names that they have in an application.</summary>
static class MirrorEndpoint
{
    /// <exception cref="FormatException">The address is invalid.</exception>
    public static async Task<WebApplication> StartAsync(string address, SqlMirror mirror, CancellationToken ct)
    {
        if (!IPEndPoint.TryParse(address, out var endpoint) || endpoint.Port == 0)
            throw new FormatException($"--http '{address}' is not a valid address; expected IP:PORT, such as 127.0.0.1:8080");
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            // This falls back to IPv4 on a machine without IPv6.
            if (endpoint.Address.Equals(IPAddress.IPv6Any)) kestrel.ListenAnyIP(endpoint.Port);
            else kestrel.Listen(endpoint);
        });
        builder.Services.AddSingleton<IHostLifetime, CommandLifetime>();
        var server = builder.Build();
        server.Run(context => RespondAsync(context, mirror.Status));
        await server.StartAsync(ct);
        return server;
    }

    static Task RespondAsync(HttpContext context, SqlMirrorStatus status)
    {
        var response = context.Response;
        if (context.Request.Path == "/metrics")
        {
            response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
            return response.WriteAsync(string.Create(CultureInfo.InvariantCulture, $"""
                # TYPE actorcluster_mirror_lag_seconds gauge
                actorcluster_mirror_lag_seconds {status.Lag.TotalSeconds:F3}
                # TYPE actorcluster_mirror_rejected gauge
                actorcluster_mirror_rejected {status.RejectedRows}

                """).ReplaceLineEndings("\n"), context.RequestAborted);
        }

        if (context.Request.Path != "/health")
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        response.StatusCode = status.Problem is null ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        return response.WriteAsJsonAsync(
            new { status.Point, status.PointTime, LagSeconds = status.Lag.TotalSeconds, status.RejectedRows, status.IsWaiting, status.Problem },
            context.RequestAborted);
    }

    /// <summary>Leaves Ctrl+C and SIGTERM to the command.</summary>
    sealed class CommandLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
