namespace EdgeControlPlane;

/// <summary>
/// The deployments of one function and their state transitions. This is pure logic without I/O: the function's grain stores it and sends the active
/// deployments to the fleet.
/// </summary>
public sealed record Rollouts
{
    /// <summary>The number of finished deployments to retain.</summary>
    const int History = 50;

    /// <summary>The total number of deployments ever created.</summary>
    public int Count { get; init; }

    /// <summary>The retained deployments, newest first.</summary>
    public IReadOnlyList<Deployment> All { get; init; } = [];

    /// <summary>The active deployments. Each node uses the first one whose selector matches it.</summary>
    public IEnumerable<Deployment> Running => All.Where(IsRunning);

    /// <summary>Starts a deployment. It supersedes those with the same selector; a deployment to all nodes supersedes all others.</summary>
    public Rollouts Begin(Deployment next)
    {
        next = next with
        {
            Id = $"{next.FunctionId}.{Count + 1}",
            PreviousVersion = Before(next),
            Status = next.TargetNodes == 0 ? DeploymentStatus.Completed : DeploymentStatus.InProgress,
        };
        var others = All.Select(d => IsRunning(d) && Covers(next, d) ? d with { Status = DeploymentStatus.Superseded, SupersededBy = next.Id } : d);
        var ended = 0;
        var remembered = others.Where(d => IsRunning(d) || d.SupersededBy == next.Id || ended++ < History);
        return new Rollouts { Count = Count + 1, All = [next, .. remembered] };
    }

    /// <summary>Ends a faulty deployment and redeploys what its nodes ran before.</summary>
    /// <param name="id">The deployment's ID.</param>
    /// <param name="reason">The reason to record in the history.</param>
    /// <param name="now">The current time.</param>
    /// <param name="version">The version to redeploy, or null for the previous version.</param>
    public Rollouts RollBack(string id, string reason, DateTimeOffset now, int? version = null)
    {
        var failed = All.First(d => d.Id == id);
        var back = WayBack(failed, version);
        var ended = Change(id, d => d with { Status = back.Count > 0 ? DeploymentStatus.RolledBack : DeploymentStatus.Failed, Reason = reason });
        return back.Aggregate(ended, (rollouts, again) => rollouts.Begin(again with
        {
            Reason = $"version {failed.Version} was rolled back: {reason}",
            SupersededBy = null,
            ReadyNodes = 0,
            FailedNodes = 0,
            CreatedAt = now,
        }));
    }

    /// <summary>
    /// Returns the deployments that replace a failed one: the previous version for all its nodes, then the narrower deployments that it superseded.
    /// </summary>
    public IReadOnlyList<Deployment> WayBack(Deployment failed, int? version)
    {
        if (version is { } wanted) return [failed with { Version = wanted }];
        var bad = BadVersions();
        var narrower = All.Reverse().Where(d =>
            d.SupersededBy == failed.Id && !bad.Contains(d.Version) && Running.All(newer => newer.PopSelector != d.PopSelector));
        return failed.PreviousVersion > 0 ? [failed with { Version = failed.PreviousVersion }, .. narrower] : [.. narrower];
    }

    /// <summary>Adds a node's report to a deployment's counts, or removes it.</summary>
    /// <param name="report">The node's current or previous report.</param>
    /// <param name="by">1 to add the report; -1 to remove it.</param>
    public Rollouts Hear(Report? report, int by) => report is null ? this : Change(report.DeploymentId, d =>
    {
        d = report.State switch
        {
            FunctionStanding.Ready => d with { ReadyNodes = d.ReadyNodes + by },
            FunctionStanding.Failed => d with { FailedNodes = d.FailedNodes + by },
            _ => d,
        };
        var isDone = d.Status == DeploymentStatus.InProgress && d.FailedNodes <= d.MaxFailedNodes && d.ReadyNodes + d.FailedNodes >= d.TargetNodes;
        return isDone ? d with { Status = DeploymentStatus.Completed } : d;
    });

    public static bool IsRunning(Deployment deployment) => deployment.Status is DeploymentStatus.InProgress or DeploymentStatus.Completed;

    Rollouts Change(string id, Func<Deployment, Deployment> change) => this with { All = [.. All.Select(d => d.Id == id ? change(d) : d)] };

    /// <summary>
    /// Returns the rollback target: the newest version for the same nodes that never failed or was rolled back. Rollbacks therefore terminate.
    /// </summary>
    int Before(Deployment next)
    {
        var bad = BadVersions();
        return All.FirstOrDefault(d => Covers(d, next) && d.Version != next.Version && !bad.Contains(d.Version))?.Version ?? 0;
    }

    HashSet<int> BadVersions() => [.. All.Where(d => d.Status is DeploymentStatus.RolledBack or DeploymentStatus.Failed).Select(d => d.Version)];

    static bool Covers(Deployment one, Deployment other) => one.PopSelector is null || one.PopSelector == other.PopSelector;
}
