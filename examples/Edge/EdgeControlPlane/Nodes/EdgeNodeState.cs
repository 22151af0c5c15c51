namespace EdgeControlPlane;

[GrainIndex("Info.Region"), GrainIndex("Info.Status")]
public sealed record EdgeNodeState : TokenHolder
{
    /// <summary>The node's details, or null if the node does not exist.</summary>
    public NodeInfo? Info { get; set; }

    /// <summary>The node's state as known from its syncs.</summary>
    public PresentState Present { get; set; } = new(0, []);

    /// <summary>The plan that awaits acknowledgment, or null if there is none.</summary>
    public PendingSync? Pending { get; set; }

    /// <summary>The ID of the last acknowledged sync. The node may resend the acknowledgment if the response was lost.</summary>
    public string LastSyncId { get; set; } = "";

    /// <summary>The time since which the node has been out of date, or null if it is up to date.</summary>
    public DateTimeOffset? BehindSince { get; set; }

    /// <summary>The deployment and version that the node should run, by function.</summary>
    public Dictionary<string, Assigned> Assigned { get; set; } = [];

    /// <summary>The last report sent to each function about its deployment on this node.</summary>
    public Dictionary<string, Report> Told { get; set; } = [];
}

/// <summary>A plan that was issued to the node.</summary>
/// <param name="SyncId">The ID with which the node acknowledges the plan.</param>
/// <param name="Revision">The fleet revision that the plan brings the node to.</param>
/// <param name="StartedAt">The time at which the plan was first issued.</param>
/// <param name="After">The node's state after it applies the plan.</param>
/// <param name="Counts">The number of actions of each type.</param>
public sealed record PendingSync(string SyncId, long Revision, DateTimeOffset StartedAt, PresentState After, SyncCounts Counts)
{
    public bool HasLedTo(PresentState present) =>
        present.SchemaVersion == After.SchemaVersion && present.Functions.ToHashSet().SetEquals(After.Functions);
}

public sealed record SyncCounts(int FunctionsAdded, int FunctionsRemoved, int SchemasApplied)
{
    public static SyncCounts Of(SyncPlan plan) =>
        new(Count(plan, SyncActionType.AddFunction), Count(plan, SyncActionType.RemoveFunction), Count(plan, SyncActionType.ApplySchema));

    static int Count(SyncPlan plan, SyncActionType type) => plan.Actions.Count(a => a.Type == type);
}

public sealed record Assigned(string DeploymentId, int Version);

/// <summary>The status of a deployment on one node.</summary>
public sealed record Report(string DeploymentId, FunctionStanding State, string? Error = null);
