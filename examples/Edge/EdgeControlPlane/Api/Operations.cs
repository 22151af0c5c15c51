using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using ActorCluster.Web.Admin;

namespace EdgeControlPlane;

/// <summary>The endpoints for operating the control plane: health, metrics and the API description.</summary>
public static class Operations
{
    /// <summary>The name of the cluster node's health check.</summary>
    public const string NodeCheck = "actorcluster";

    static readonly Meter Meter = new("EdgeControlPlane");
    static readonly Counter<long> Syncs = Meter.CreateCounter<long>(
        "edge.syncs",
        description: "The number of plans that nodes have executed, successfully or not.");

    public static void CountSync(bool success) => Syncs.Add(1, new KeyValuePair<string, object?>("success", success));

    public static IServiceCollection AddOperations(this IServiceCollection services)
    {
        services.AddSingleton(_ => new PrometheusMetrics([Meter.Name, "Microsoft.AspNetCore.Hosting"])).AddHealthChecks().AddActorCluster(NodeCheck);
        return services.AddSingleton<StartupGate>().AddSingleton<RequestBatcher>().AddDescription();
    }

    public static void MapOperations(this WebApplication app)
    {
        app.MapGet("/health", () => new { Status = "ok" });
        app.MapGet("/health/live", () => new { Status = "ok" });
        app.MapHealthChecks("/ready");
        app.MapHealthChecks("/health/ready");
        _ = app.Services.GetRequiredService<PrometheusMetrics>(); // starts collecting metrics
        app.MapGet("/metrics", async (PrometheusMetrics metrics, IGrainCaller grains, CancellationToken ct) =>
        {
            var text = new StringBuilder(metrics.Write()).Append("# TYPE edge_nodes gauge\n");
            foreach (var status in Enum.GetValues<NodeStatus>())
            {
                var count = await grains.Nodes().Where(node => node.Info!.Status == status).CountAsync(ct);
                text.Append(CultureInfo.InvariantCulture, $"edge_nodes{{status=\"{status.ToString().ToLowerInvariant()}\"}} {count}\n");
            }

            return Results.Text(text.ToString(), PrometheusMetrics.ContentType);
        }).ExcludeFromDescription();

        app.MapOpenApi();
        app.MapOpenApi("/openapi.yaml");
        app.UseWhen(http => http.Request.Path.StartsWithSegments("/docs"), docs => docs.UseSwaggerUI(page =>
        {
            (page.RoutePrefix, page.DocumentTitle) = ("docs", "Edge control plane");
            page.SwaggerEndpoint("/openapi/v1.json", "v1");
        }));
    }
}
