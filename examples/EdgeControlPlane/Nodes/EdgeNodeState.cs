namespace EdgeControlPlane;

public sealed record EdgeNodeState : TokenHolder
{
    /// <summary>Null: there is no such node.</summary>
    public NodeInfo? Info { get; set; }

    /// <summary>What the node has, as far as syncs tell.</summary>
    public PresentState Present { get; set; } = new(0, []);

    /// <summary>Null: nothing is to be acknowledged.</summary>
    public PendingSync? Pending { get; set; }

    /// <summary>That was acknowledged last: its node may not have heard of that, and say it again.</summary>
    public string LastSyncId { get; set; } = "";

    /// <summary>Since when the node is not as it should be; null: it is.</summary>
    public DateTimeOffset? BehindSince { get; set; }

    /// <summary>What should run, by function.</summary>
    public Dictionary<string, Assigned> Assigned { get; set; } = [];

    /// <summary>What functions were told of their deployments here.</summary>
    public Dictionary<string, Report> Told { get; set; } = [];
}

/// <summary>A plan that was given to the node.</summary>
/// <param name="SyncId">By which it is acknowledged.</param>
/// <param name="Revision">Of the fleet, when it is carried out.</param>
/// <param name="StartedAt">When it was first given.</param>
/// <param name="After">What the node has then.</param>
/// <param name="Counts">What it is made of.</param>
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

/// <summary>How a deployment goes on one node.</summary>
public sealed record Report(string DeploymentId, FunctionStanding State, string? Error = null);
