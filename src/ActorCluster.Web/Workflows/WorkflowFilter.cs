using static System.FormattableString;

namespace ActorCluster.Web.Workflows;

/// <summary>Selects the instances that meet all of its conditions. actorctl compiles this file too.</summary>
sealed record WorkflowFilter(InstanceStatus? Status, int? Version, string? BusinessKey, DateTimeOffset? StartedSince, DateTimeOffset? StartedBefore)
{
    public bool IsEmpty => this is (null, null, null, null, null);

    /// <summary>Adds the conditions.</summary>
    public GrainQuery Select(GrainQuery instances) => instances.Where(string.Join(" and ", Conditions()));

    IEnumerable<string> Conditions()
    {
        if (Status is not null) yield return $"status = {Status}";
        // The index begins with the status, so a version alone needs the range of all statuses.
        else if (Version is not null) yield return $"status >= {nameof(InstanceStatus.NotStarted)}";

        // An ID that is only remembered after its retention has this status too, but no signals.
        if (Status == InstanceStatus.NotStarted) yield return "signals > 0";
        if (Version is not null) yield return Invariant($"version = {Version}");
        if (BusinessKey is not null) yield return $"business_key = '{BusinessKey.Replace("'", "''", StringComparison.Ordinal)}'";

        // The time is 0 before the start.
        if ((StartedSince ?? StartedBefore) is not null)
            yield return Invariant($"started_ms >= {Math.Max(1, StartedSince?.ToUnixTimeMilliseconds() ?? 1)}");
        if (StartedBefore is { } before) yield return Invariant($"started_ms < {before.ToUnixTimeMilliseconds()}");
    }
}
