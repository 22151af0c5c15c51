namespace Edge.Contracts;

public enum NodeStatus
{
    Online,
    Syncing,

    /// <summary>The node has sent no heartbeat for two minutes.</summary>
    Offline,
}

/// <summary>POST /api/v1/nodes/register.</summary>
/// <param name="Name">A human-readable name.</param>
/// <param name="Region">The node's region.</param>
/// <param name="Labels">Additional labels that selectors can match.</param>
/// <param name="Key">A random 64-character secret chosen by the node. Registrations with the same key identify the same node.</param>
public sealed record RegisterNode(string Name, string Region, IReadOnlyDictionary<string, string>? Labels = null, string? Key = null);

/// <param name="Node">The node's current state.</param>
/// <param name="Token">The token that the node sends with every request. The control plane does not store it and never shows it again.</param>
public sealed record RegisteredNode(NodeInfo Node, string Token);

public sealed record NodeInfo
{
    public required string Id { get; init; }
    public required string Name { get; init; }
    public required string Region { get; init; }
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();
    public NodeStatus Status { get; init; }
    public int SchemaVersion { get; init; }
    public IReadOnlyList<FunctionState> Functions { get; init; } = [];
    public DateTimeOffset CreatedAt { get; init; }
    public DateTimeOffset? LastHeartbeatAt { get; init; }
    public DateTimeOffset? LastSyncAt { get; init; }

    /// <summary>The revision of the last plan that the node applied or that required no action.</summary>
    public long Revision { get; init; }
    public int Syncs { get; init; }
    public int FailedSyncs { get; init; }
    public double CpuPercent { get; init; }
    public long MemBytes { get; init; }

    /// <summary>A description of a problem, such as a sync that is five minutes late.</summary>
    public string? Warning { get; init; }
}

public enum FunctionStanding
{
    Pending,
    Cached,
    Ready,
    Failed,
}

/// <summary>One version of a function on one node.</summary>
public sealed record FunctionState(string FunctionId, int Version, FunctionStanding State, string? Error = null)
{
    const int LongestError = 250;

    /// <summary>
    /// The start of the error message, truncated because it is stored with the node and with any rollback. The node's log has the full text.
    /// </summary>
    public string? Error { get; } = Error?[..Math.Min(Error.Length, LongestError)];

    /// <summary>An alias of <see cref="FunctionId"/> in requests.</summary>
    public string Id { init => FunctionId = value; }
}

/// <summary>POST /api/v1/nodes/{id}/heartbeat. The body is optional, and an omitted field keeps its last value.</summary>
public sealed record Heartbeat
{
    public double? CpuPercent { get; init; }
    public long? MemBytes { get; init; }

    /// <summary>Another name of <see cref="CpuPercent"/>.</summary>
    public double? Cpu { init => CpuPercent = value; }

    /// <summary>The function states, or null if they are unchanged since the last heartbeat.</summary>
    public IReadOnlyList<FunctionState>? Functions { get; init; }
}

/// <param name="Status">"ok".</param>
/// <param name="Revision">The fleet's current revision. If it differs from that of the node's last plan, the node requests a new plan.</param>
public sealed record HeartbeatReply(string Status, long Revision);
