namespace EdgeControlPlane;

/// <summary>Lists nodes and their syncs.</summary>
public static class NodeLists
{
    /// <summary>Queries the node grains. A scan serves the query while an index is being built.</summary>
    public static GrainQuery<EdgeNodeState> Nodes(this IGrainCaller grains) => grains.Query<EdgeNodeState>("edgenode").AllowScan();

    public static IAsyncEnumerable<NodeInfo> AllNodes(this IGrainCaller grains) => grains.Nodes().Select(node => node.State.Info).OfType<NodeInfo>();

    public static TableShape<SyncRow> Syncs { get; } = new(sync => sync.NodeId, sync => sync.StartedAt) { Expiry = sync => sync.GoesAt };
}

/// <summary>One sync of a node, kept for 90 days.</summary>
public sealed record SyncRow
{
    public static readonly TimeSpan KeptFor = TimeSpan.FromDays(90);

    public required string NodeId { get; init; }

    /// <summary>The time at which the plan was issued.</summary>
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>The time at which the sync was acknowledged.</summary>
    public required DateTimeOffset CompletedAt { get; init; }
    public required string SyncId { get; init; }

    /// <summary>Whether this was a full sync of a node that had never synced successfully.</summary>
    public required bool IsFull { get; init; }
    public required bool Success { get; init; }
    public string? ErrorMessage { get; init; }
    public IReadOnlyDictionary<string, string>? Details { get; init; }
    public required SyncCounts Counts { get; init; }

    /// <summary>The expiry time in Unix seconds.</summary>
    public required long GoesAt { get; init; }
}
