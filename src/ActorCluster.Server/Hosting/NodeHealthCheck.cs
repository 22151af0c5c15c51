using ActorCluster.Web.Admin;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Hosting;

/// <summary>The health of the application's node, for ASP.NET Core.</summary>
sealed class NodeHealthCheck(ClusterNode node) : IHealthCheck
{
    /// <summary>The factory of every registration of this check, which distinguishes it from the application's own.</summary>
    public static readonly Func<IServiceProvider, IHealthCheck> Factory = static services => services.GetRequiredService<NodeHealthCheck>();

    readonly NodeHealth _health = new(node.Name, new NodeOperations(node));

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var report = _health.Report();
        string[] warnings = [.. report.Broken, .. report.Warnings];
        var data =
            new Dictionary<string, object>(StringComparer.Ordinal) { ["node"] = report.Node, ["state"] = report.State, ["warnings"] = warnings };
        return Task.FromResult(
            !report.IsReady ? new HealthCheckResult(context.Registration.FailureStatus, string.Join("; ", report.Reasons), null, data)
            : warnings.Length > 0 ? HealthCheckResult.Degraded(string.Join("; ", warnings), data: data)
            : HealthCheckResult.Healthy($"{report.Node} is {report.State}", data));
    }
}
