namespace EdgeControlPlane;

public sealed record FleetState
{
    public long Revision { get; set; }
    public int SchemaVersion { get; set; }
    public Dictionary<string, IReadOnlyList<Assignment>> Functions { get; init; } = [];
    public List<Route> Routes { get; init; } = [];
}

/// <summary>Holds the fleet's desired state. Every change increments the revision, which is how nodes detect that they need a new plan.</summary>
public sealed class FleetGrain(Table<SchemaRow> schemas) : Grain<FleetState>, IFleet
{
    /// <summary>The route limit. Routes and function assignments share the size limit of one grain's state.</summary>
    const int MaxRoutes = 500;

    public Task<long> Revision() => Task.FromResult(State.Revision);

    public Task<int> SchemaVersion() => Task.FromResult(State.SchemaVersion);

    public Task<IReadOnlyList<Route>> Routes() => Task.FromResult<IReadOnlyList<Route>>(State.Routes);

    public Task<Target> TargetOf(IReadOnlyDictionary<string, string> node)
    {
        var functions = State.Functions.Values
            .Select(all => all.FirstOrDefault(a => PopSelector.Parse(a.PopSelector).Matches(node))).OfType<Assignment>();
        var routes = State.Routes.Where(r => PopSelector.Parse(r.PopSelector).Matches(node));
        return Task.FromResult(new Target(State.Revision, State.SchemaVersion, [.. functions], [.. routes]));
    }

    public Task Run(string functionId, IReadOnlyList<Assignment> assignments)
    {
        State.Functions[functionId] = assignments;
        State.Revision++;
        return Task.CompletedTask;
    }

    public Task Forget(string functionId)
    {
        State.Functions.Remove(functionId);
        State.Routes.RemoveAll(r => r.FunctionId == functionId);
        State.Revision++;
        return Task.CompletedTask;
    }

    /// <summary>Writes the schema to its table before publishing its version. A retry writes the same row again.</summary>
    public async Task AddSchema(Schema schema)
    {
        if (schema.Version <= State.SchemaVersion)
            throw new GrainRefusedException($"version {schema.Version} must be greater than the latest version, {State.SchemaVersion}");
        await schemas.PutAsync(SchemaRow.Of(schema));
        State.SchemaVersion = schema.Version;
        State.Revision++;
    }

    public async Task<bool> CorrectSchema(Schema schema)
    {
        if (await SchemaRow.FindAsync(schemas, schema.Version, State.SchemaVersion) is null) return false;
        await schemas.PutAsync(SchemaRow.Of(schema));
        State.Revision++;
        return true;
    }

    public Task<Route> SetRoute(Route route)
    {
        if (State.Routes.Find(r => r.Id != route.Id && Same(r, route)) is { } other)
            throw new GrainRefusedException($"route {other.Id} has the same host, path and methods");
        State.Routes.RemoveAll(r => r.Id == route.Id);
        if (State.Routes.Count == MaxRoutes) throw new GrainRefusedException($"the limit of {MaxRoutes} routes is reached");
        State.Routes.Add(route);
        State.Routes.Sort(Compare);
        State.Revision++;
        return Task.FromResult(route);
    }

    public Task<bool> RemoveRoute(string id)
    {
        if (State.Routes.RemoveAll(r => r.Id == id) == 0) return Task.FromResult(false);
        State.Revision++;
        return Task.FromResult(true);
    }

    static bool Same(Route one, Route other) =>
        (one.Host, one.Path, one.PopSelector) == (other.Host, other.Path, other.PopSelector) && one.Methods.ToHashSet().SetEquals(other.Methods);

    /// <summary>Orders routes by priority, and routes of equal priority by specificity.</summary>
    static int Compare(Route one, Route other)
    {
        var order = (other.Priority, one.Host == "*", other.Path.Length).CompareTo((one.Priority, other.Host == "*", one.Path.Length));
        return order != 0 ? order : string.CompareOrdinal(one.Id, other.Id);
    }
}

public static class FleetCalls
{
    /// <summary>Returns the singleton fleet grain.</summary>
    public static IFleet TheFleet(this IGrainCaller grains) => grains.Fleet("all");
}
