namespace Edge.Contracts;

/// <summary>The types of sync action, in the order in which a node executes them.</summary>
public enum SyncActionType
{
    ApplySchema,
    AddFunction,
    RemoveFunction,
}

/// <summary>POST /api/v1/nodes/{id}/sync: the node's current state. With GET, the control plane uses the last state it knows instead.</summary>
public sealed record PresentState(int SchemaVersion, IReadOnlyList<PresentFunction> Functions);

public sealed record PresentFunction(string Name, int Version, string Hash);

/// <summary>GET /api/v1/nodes/{id}/sync. The same fleet and node state always produce the same plan.</summary>
/// <param name="SyncId">The ID with which the node acknowledges the plan.</param>
/// <param name="Revision">The revision of the fleet's desired state, which increases with every change.</param>
/// <param name="Actions">The actions to execute. Empty if the node is up to date.</param>
/// <param name="Routes">All of the node's routes, in match order.</param>
public sealed record SyncPlan(string SyncId, long Revision, IReadOnlyList<SyncAction> Actions, IReadOnlyList<Route> Routes);

public sealed record SyncAction(SyncActionType Type, int Order, SyncPayload Payload, string Description);

/// <summary>The payload of an action: either a function or a schema.</summary>
public sealed record SyncPayload(FunctionVersion? Function = null, Schema? Schema = null);

/// <summary>POST /api/v1/nodes/{id}/sync/ack.</summary>
public sealed record SyncAck(string SyncId, SyncResult Result);

/// <param name="Success">Whether all actions succeeded. If not, the node has rolled all of them back.</param>
/// <param name="ErrorMessage">The reason for the failure.</param>
/// <param name="Functions">The resulting state of the plan's functions, if some could not run.</param>
/// <param name="Details">Error details, such as migration_version and sql_error.</param>
public sealed record SyncResult(
    bool Success, string? ErrorMessage = null, IReadOnlyList<FunctionState>? Functions = null, IReadOnlyDictionary<string, string>? Details = null);

/// <summary>POST /api/v1/schemas.</summary>
public sealed record Schema(int Version, string UpSql, string DownSql, string Description = "");

/// <summary>POST /api/v1/routes, PUT /api/v1/routes/{id}.</summary>
public sealed record Route
{
    /// <summary>The ID that the control plane assigns.</summary>
    public string Id { get; init; } = "";

    /// <summary>A host name, or * for any host.</summary>
    public string Host { get; init; } = "*";

    /// <summary>The path pattern, such as /exact, /users/:id or /static/*.</summary>
    public required string Path { get; init; }
    public required string FunctionId { get; init; }

    /// <summary>The HTTP methods to match. An empty list matches all methods.</summary>
    public IReadOnlyList<string> Methods { get; init; } = [];

    /// <summary>The route's priority. Higher priorities are matched first.</summary>
    public int Priority { get; init; }
    public string? PopSelector { get; init; }
}
