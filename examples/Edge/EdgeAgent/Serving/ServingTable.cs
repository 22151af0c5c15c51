using System.Collections.Frozen;
using EdgeAgent.Hot;
using EdgeAgent.Routing;
using EdgeAgent.Sync;

namespace EdgeAgent.Serving;

/// <summary>
/// An immutable snapshot of what the node serves. A request uses one table from start to finish, even if a deployment happens meanwhile.
/// </summary>
public sealed record ServingTable(AgentState State, RouteTable Routes, FrozenDictionary<string, ServedFunction> Functions)
{
    public static ServingTable Empty { get; } = new(new AgentState(), new RouteTable([]), FrozenDictionary<string, ServedFunction>.Empty);

    /// <param name="state">The state to serve.</param>
    /// <param name="prepared">The functions of that state that this table does not yet contain.</param>
    public ServingTable With(AgentState state, IReadOnlyCollection<ServedFunction> prepared) => new(
        state,
        new RouteTable(state.Routes),
        state.Functions.ToFrozenDictionary(f => f.Id, f => prepared.LastOrDefault(p => p.Version == f.Active) ?? Functions[f.Id]));
}
