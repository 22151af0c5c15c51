namespace ActorCluster.Raft;

/// <summary>The warnings about a node's replicas.</summary>
static class ReplicaConditions
{
    /// <summary>Returns the conditions for replicas that lost durable data, and for snapshots that cannot be written or sent.</summary>
    /// <param name="raft">The node's groups.</param>
    public static NodeCondition[] Of(RaftHost raft) =>
    [
        new("suspect", _ => DescribeSuspects(raft.Groups)),
        new("snapshot_failing", _ => raft.SnapshotFailures.Describe()),
    ];

    static string? DescribeSuspects(IEnumerable<IReplicaGroup> groups)
    {
        // A replica that returns to its group is also suspect for a moment, although nothing was damaged.
        var suspects = groups.Select(group => group.Status).Where(status => status.Suspicion is { IsForgotten: false }).ToArray();
        if (suspects is not [var first, ..]) return null;
        var more = suspects.Length > 1 ? FormattableString.Invariant($" ({suspects.Length - 1} more replicas are affected)") : "";
        return $"its replica of group {first.Id} lost data, and does not vote until a leader has repaired it: {first.Suspicion}{more}";
    }
}
