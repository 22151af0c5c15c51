namespace EdgeControlPlane;

/// <summary>One function. The identity is the function's name. Calls for a function that does not exist return null.</summary>
public interface IFunction : IGrain
{
    /// <summary>Creates the function, or updates the settings for its future versions.</summary>
    Task<FunctionInfo> Register(RegisterFunction function);

    [ReadOnly]
    Task<FunctionInfo?> Show();

    /// <summary>Returns the settings for the function's next version.</summary>
    [ReadOnly]
    Task<RegisterFunction?> Settings();

    /// <summary>Adds a version whose module is already stored. If the module and settings equal the newest version's, returns that version.</summary>
    Task<FunctionVersion?> AddVersion(ModuleFacts module);

    Task<Deployment?> Deploy(Deploy deploy);

    /// <summary>Rolls back the newest active deployment.</summary>
    /// <param name="version">The version to run instead, or null for the previous version.</param>
    Task<Deployment?> RollBack(int? version);

    /// <summary>Records a change in a deployment's status on one node.</summary>
    /// <param name="node">The node's ID.</param>
    /// <param name="before">The node's previous report, or null if there was none.</param>
    /// <param name="after">The current report, or null if the function is no longer assigned to the node.</param>
    Task Hear(string node, Report? before, Report? after);

    /// <summary>Deletes the function and its artifacts, and removes it from all nodes.</summary>
    /// <returns>Whether the function existed.</returns>
    Task<bool> Delete();

    /// <summary>Does nothing. Messages that an earlier version sent to this method may still be pending.</summary>
    Task List(FunctionSummary? row);
}

public sealed record FunctionRecord
{
    /// <summary>The function's settings, or null if the function does not exist.</summary>
    public RegisterFunction? Settings { get; set; }
    public DateTimeOffset CreatedAt { get; set; }
    public List<StoredVersion> Versions { get; init; } = [];
    public Rollouts Rollouts { get; set; } = new();

    public FunctionSummary? Summarize(string id) =>
        Settings is null ? null : new(id, Settings.OwnerProjectId, Versions.Count, Rollouts.Running.FirstOrDefault()?.Version ?? 0, CreatedAt);
}

/// <param name="Version">The metadata sent to nodes.</param>
/// <param name="Exports">The module's exports, which later versions must keep.</param>
public sealed record StoredVersion(FunctionVersion Version, IReadOnlyList<string> Exports);
