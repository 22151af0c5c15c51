using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Sql.Hosting;

/// <summary>Reports problems as Degraded, because an outage of a reporting database must not take an application out of rotation.</summary>
sealed class MirrorHealthCheck(SqlMirror mirror) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var status = mirror.Status;
        var data = new Dictionary<string, object>(StringComparer.Ordinal) { ["point"] = status.Point, ["lagSeconds"] = status.Lag.TotalSeconds };
        var problem = status.Problem ?? (status.RejectedRows > 0 ? $"{status.RejectedRows} row(s) cannot be stored; see mirror_rejected" : null);
        return Task.FromResult(problem is null
            ? HealthCheckResult.Healthy(status.IsWaiting ? "another follower writes to the database" : null, data)
            : HealthCheckResult.Degraded(problem, data: data));
    }
}
