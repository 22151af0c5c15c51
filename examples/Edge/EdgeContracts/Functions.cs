using System.Text.Json.Serialization;

namespace Edge.Contracts;

/// <summary>POST /api/v1/functions/register. The function's id is its name.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record RegisterFunction
{
    public required string Name { get; init; }
    public string OwnerProjectId { get; init; } = "default";

    /// <summary>The exported function that handles requests.</summary>
    public string Entrypoint { get; init; } = "handle";

    /// <summary>The memory limit in 64 KiB pages. Modules built with Rust start at 17 pages, because their stack takes 16.</summary>
    public int MemoryPages { get; init; } = 64;
    public int MaxExecutionMs { get; init; } = 1000;
    public FunctionQuota Quota { get; init; } = new();

    /// <summary>The runtime. The names wasm, wasmtime and wasmedge all select the agents' WebAssembly runtime.</summary>
    public string Runtime { get; init; } = "wasm";

    /// <summary>The default node selector for deployments that specify none, or null for all nodes.</summary>
    public string? PopSelector { get; init; }
}

/// <param name="Function">The function's current state.</param>
/// <param name="UploadUrl">The URL to upload the next version to, with the module as the body or as a form file.</param>
public sealed record RegisteredFunction(FunctionInfo Function, string UploadUrl);

/// <summary>A function's usage limits, which apply per node.</summary>
public sealed record FunctionQuota
{
    public int Concurrent { get; init; } = 100;
    public int PerMinute { get; init; } = 10_000;
    public int CpuSecondsPerDay { get; init; } = 3600;
}

public sealed record FunctionInfo
{
    public required string Id { get; init; }
    public required string OwnerProjectId { get; init; }
    public IReadOnlyList<FunctionVersion> Versions { get; init; } = [];

    /// <summary>The function's deployments, newest first.</summary>
    public IReadOnlyList<Deployment> Deployments { get; init; } = [];
    public DateTimeOffset CreatedAt { get; init; }
}

/// <summary>The immutable metadata that a node needs to run one version of a function.</summary>
public sealed record FunctionVersion
{
    public required string FunctionId { get; init; }
    public required int Version { get; init; }

    /// <summary>The SHA-256 hash of the module, as 64 hexadecimal digits.</summary>
    public required string Hash { get; init; }
    public required long SizeBytes { get; init; }
    public required string Entrypoint { get; init; }
    public required int MemoryPages { get; init; }
    public required int MaxExecutionMs { get; init; }
    public FunctionQuota Quota { get; init; } = new();
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>The URL at which the control plane serves the module.</summary>
    public string ArtifactUrl => $"/api/v1/artifacts/{FunctionId}/{Version}";
}

/// <summary>POST /api/v1/functions/{id}/deploy.</summary>
/// <param name="Version">The version to deploy, or null for the newest.</param>
/// <param name="PopSelector">Selects the nodes, such as <c>region=='tokyo'</c>. Empty selects all nodes; null uses the function's selector.</param>
/// <param name="MaxFailedNodes">If more than this many nodes cannot run the version, the previous version is redeployed.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)] // a misspelled selector property must not select all nodes
public sealed record Deploy(int? Version = null, string? PopSelector = null, int MaxFailedNodes = 0)
{
    /// <summary>A list of regions, as an alternative to a selector.</summary>
    public IReadOnlyList<string>? TargetPop { get; init; }

    /// <summary>The deployment strategy. Only "pull" is supported: nodes fetch what they should run.</summary>
    public string Strategy { get; init; } = "pull";

    /// <summary>Returns the selector given in either form, or null if the request specifies none.</summary>
    public string? ToSelector() => TargetPop is null ? PopSelector : string.Join(" || ", TargetPop.Select(region => $"region=='{region}'"));
}

public enum DeploymentStatus
{
    InProgress,
    Completed,

    /// <summary>Nodes could not run the version, so the previous version was redeployed.</summary>
    RolledBack,
    Failed,
    Superseded,
}

public sealed record Deployment
{
    public required string Id { get; init; }
    public required string FunctionId { get; init; }
    public required int Version { get; init; }
    public string? PopSelector { get; init; }
    public DeploymentStatus Status { get; init; }

    /// <summary>The reason for the deployment's status.</summary>
    public string? Reason { get; init; }

    /// <summary>The deployment that replaced this one.</summary>
    public string? SupersededBy { get; init; }

    /// <summary>The version to roll back to, or 0 if there is none.</summary>
    public int PreviousVersion { get; init; }

    /// <summary>The number of nodes that matched the selector when the deployment was created.</summary>
    public int TargetNodes { get; init; }
    public int ReadyNodes { get; init; }
    public int FailedNodes { get; init; }
    public int MaxFailedNodes { get; init; }
    public DateTimeOffset CreatedAt { get; init; }
}

/// <summary>An entry in the list of functions.</summary>
public sealed record FunctionSummary(string Id, string OwnerProjectId, int NewestVersion, int RunningVersion, DateTimeOffset CreatedAt);
