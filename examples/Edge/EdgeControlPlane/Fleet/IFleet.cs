namespace EdgeControlPlane;

/// <summary>The fleet's desired state. This grain is a singleton: see <see cref="FleetCalls.TheFleet"/>.</summary>
public interface IFleet : IGrain
{
    /// <summary>Returns the revision, which increases with every change.</summary>
    [ReadOnly]
    Task<long> Revision();

    /// <summary>Returns the desired state of one node.</summary>
    /// <param name="node">The node's traits, from <see cref="PopSelector.TraitsOf"/>.</param>
    [ReadOnly]
    Task<Target> TargetOf(IReadOnlyDictionary<string, string> node);

    /// <summary>Replaces a function's assignments.</summary>
    /// <param name="functionId">The function.</param>
    /// <param name="assignments">The assignments, newest first. A node runs the first one whose selector matches it.</param>
    Task Run(string functionId, IReadOnlyList<Assignment> assignments);

    /// <summary>Removes all of a function's assignments and routes.</summary>
    Task Forget(string functionId);

    Task AddSchema(Schema schema);

    /// <summary>Corrects a schema that nodes cannot apply and that blocks all their plans. Nodes that already applied it are unaffected.</summary>
    /// <returns>Whether a schema with that version existed.</returns>
    Task<bool> CorrectSchema(Schema schema);

    [ReadOnly]
    Task<int> SchemaVersion();

    /// <summary>Returns the routes in match order.</summary>
    [ReadOnly]
    Task<IReadOnlyList<Route>> Routes();

    /// <summary>Adds a route, or replaces the route with the same ID.</summary>
    Task<Route> SetRoute(Route route);

    /// <returns>Whether the route existed.</returns>
    Task<bool> RemoveRoute(string id);
}

/// <summary>Assigns a function version to the nodes that match a selector.</summary>
public sealed record Assignment(string DeploymentId, FunctionVersion Version, string? PopSelector);

/// <summary>The desired state of a node.</summary>
/// <param name="Revision">The fleet's revision.</param>
/// <param name="SchemaVersion">The newest schema version.</param>
/// <param name="Functions">One version of each function.</param>
/// <param name="Routes">The routes in match order.</param>
public sealed record Target(long Revision, int SchemaVersion, IReadOnlyList<Assignment> Functions, IReadOnlyList<Route> Routes);
