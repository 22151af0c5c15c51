using Edge.Contracts;

namespace EdgeAgent.Sync;

/// <summary>
/// The functions, routes and schema that a node runs. The state is replaced atomically and persisted, so that the node can serve after a restart even
/// if the control plane is unreachable.
/// </summary>
public sealed record AgentState
{
    /// <summary>The revision of the last plan that was applied.</summary>
    public long Revision { get; init; }
    public int SchemaVersion { get; init; }
    public IReadOnlyList<DeployedFunction> Functions { get; init; } = [];
    public IReadOnlyList<Route> Routes { get; init; } = [];

    public DeployedFunction? Find(string functionId) => Functions.FirstOrDefault(f => f.Id == functionId);

    public PresentState ToPresent() => new(SchemaVersion, [.. Functions.Select(f => new PresentFunction(f.Id, f.Active.Version, f.Active.Hash))]);

    /// <summary>Returns a state in which the given version is active. If it replaces an older version, that version is kept for rollback.</summary>
    public AgentState With(FunctionVersion version, DateTimeOffset now)
    {
        var before = Find(version.FunctionId);
        var previous = before?.Active.Version == version.Version ? before.Previous : before?.Active;
        return Replace(new DeployedFunction(version, previous?.Version < version.Version ? previous : null, now));
    }

    /// <summary>Returns a state without the function, or this state if a different version is active.</summary>
    public AgentState Without(string functionId, int version) =>
        Find(functionId)?.Active.Version == version ? this with { Functions = [.. Functions.Where(f => f.Id != functionId)] } : this;

    /// <summary>Returns a state in which the previous version is active again, with no further rollback target.</summary>
    public AgentState RolledBack(string functionId, DateTimeOffset now) =>
        Find(functionId)?.Previous is { } previous ? Replace(new DeployedFunction(previous, null, now)) : this;

    AgentState Replace(DeployedFunction function) =>
        this with { Functions = [.. Functions.Where(f => f.Id != function.Id).Append(function).OrderBy(f => f.Id, StringComparer.Ordinal)] };
}

/// <param name="Active">The version being served.</param>
/// <param name="Previous">The version served before, or null if there is none or it must not be served again.</param>
/// <param name="Since">The time at which the active version went live.</param>
public sealed record DeployedFunction(FunctionVersion Active, FunctionVersion? Previous, DateTimeOffset Since)
{
    public string Id => Active.FunctionId;
}
