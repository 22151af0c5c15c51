namespace ActorCluster.Web.Admin;

/// <summary>Computes a node's health report on demand. This class is thread-safe.</summary>
/// <param name="self">The name of the node.</param>
/// <param name="admin">The node's view of the cluster.</param>
sealed class NodeHealth(string self, IAdminQueries admin)
{
    volatile bool _wasReady;

    public HealthReport Report()
    {
        if (admin.Starting is { Length: > 0 } reason) return HealthReport.OfStarting(self, reason);
        if (admin.ApplicationHealth is { } own) return own;
        var members = admin.Members();
        var report = HealthReport.From(self, members, members.Formed ? admin.Partitions() : null, admin.Groups(), _wasReady);
        if (report.IsReady) _wasReady = true;

        // A lost replica and an incomplete upgrade are also among the node's warnings, for its log and its metrics.
        var warnings = admin.Warnings.Where(warning => !report.Broken.Contains(warning) && !report.Reasons.Contains(warning));
        return report with { Warnings = [.. report.Warnings, .. warnings, .. HealthReport.Short([.. admin.ClusterWarnings])] };
    }
}
