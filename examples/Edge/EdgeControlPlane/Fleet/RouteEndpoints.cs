using System.Security.Claims;

namespace EdgeControlPlane;

/// <summary>A route with the nodes that serve it now.</summary>
public sealed record LiveRoute(Route Route, IReadOnlyList<string> Nodes);

public static class RouteEndpoints
{
    public static void MapRoutes(this IEndpointRouteBuilder app)
    {
        var routes = app.MapGroup("/api/v1/routes").WithTags("Routes");
        routes.MapGet("/", (IGrainCaller grains) => grains.TheFleet().Routes()).RequireAuthorization(Access.Look);
        // Lists the routes for gateways, omitting offline nodes.
        app.MapGet("/api/v1/gateway/routes", async (IGrainCaller grains, CancellationToken ct) =>
        {
            var online = await grains.AllNodes().Where(node => node.Status != NodeStatus.Offline).ToListAsync(ct);
            return (await grains.TheFleet().Routes())
                .Select(route => new LiveRoute(route, [.. online.Where(PopSelector.Parse(route.PopSelector).Matches).Select(node => node.Id)]));
        }).WithTags("Routes").RequireAuthorization(Access.Look);

        var develop = routes.MapGroup("").RequireAuthorization(Access.Develop);
        develop.MapPost("/", async (Route route, HttpRequest request, ClaimsPrincipal caller, IGrainCaller grains) =>
        {
            var made = await SetAsync(route with { Id = request.NewId() }, caller, grains);
            return TypedResults.Created($"/api/v1/routes/{made.Id}", made);
        });
        develop.MapPut("/{id}", async (string id, Route route, ClaimsPrincipal caller, IGrainCaller grains) =>
        {
            await MustOwnAsync(id, caller, grains);
            return await SetAsync(route with { Id = id }, caller, grains);
        });
        develop.MapDelete("/{id}", async (string id, ClaimsPrincipal caller, IGrainCaller grains) =>
        {
            await MustOwnAsync(id, caller, grains);
            await grains.TheFleet().RemoveRoute(id);
            return TypedResults.NoContent();
        });
    }

    static async Task<Route> SetAsync(Route route, ClaimsPrincipal caller, IGrainCaller grains)
    {
        route.Check().Throw();
        var function = await grains.Function(route.FunctionId).Settings()
            ?? throw new InvalidRequestException("function_id", $"refers to the unknown function {route.FunctionId}");
        caller.MustOwn(function.OwnerProjectId);
        // The caller must own all overlapping routes; otherwise a higher priority could capture another project's requests.
        foreach (var other in (await grains.TheFleet().Routes()).Where(other => MayMeet(route, other)).DistinctBy(other => other.FunctionId))
            await MustOwnAsync(other, caller, grains);
        return await grains.TheFleet().SetRoute(route);
    }

    static async Task MustOwnAsync(string id, ClaimsPrincipal caller, IGrainCaller grains)
    {
        var route = (await grains.TheFleet().Routes()).FirstOrDefault(r => r.Id == id) ?? throw new NotFoundException($"route {id}");
        await MustOwnAsync(route, caller, grains);
    }

    static async Task MustOwnAsync(Route route, ClaimsPrincipal caller, IGrainCaller grains)
    {
        if (await grains.Function(route.FunctionId).Settings() is { } function) caller.MustOwn(function.OwnerProjectId);
    }

    /// <summary>Returns whether two routes may overlap. Projects are separated by host or by the first path segment.</summary>
    static bool MayMeet(Route one, Route other)
    {
        return Meet(one.Host, other.Host) && Meet(FirstOf(one.Path), FirstOf(other.Path));

        static string FirstOf(string path) => path.TrimStart('/').Split('/')[0];

        static bool Meet(string a, string b) => IsAny(a) || IsAny(b) || a.Equals(b, StringComparison.OrdinalIgnoreCase);

        static bool IsAny(string part) => part is [':', ..] or [.., '*'];
    }
}
