using System.ComponentModel;
using System.Text.Json;
using ActorCluster.Protocol.Access;
using ActorCluster.Web.Access;
using ActorCluster.Web.Grains;
using ActorCluster.Web.Routing;
using static ActorCluster.Web.Description.Routes;

namespace ActorCluster.Web.Description;

/// <summary>Declares the routes of <see cref="GrainsHandler"/>.</summary>
static class GrainRoutes
{
    const string Path = GrainsHandler.Path;

    static readonly RouteGroup Grains =
        new("Grains", 400, 503, 504) { BudgetsResponses = true, NotFoundHint = "Encode a slash within an identity as %2F." };

    public static HttpResource[] Declare() =>
    [
        new HttpResource(Grains, HttpRights.AnyToken, Path, Path + "/")
            .Get("ListGrainKinds", HandleAsync, signature =>
                signature(() => Returns<GrainKindList>()).Is("Lists all grain kinds with their methods, argument types and return types")),

        new HttpResource(Grains, HttpRights.Grain, Path + "/{kind}/{identity}")
            .Get("LocateGrain", HandleAsync, signature =>
                signature((string kind, [Description("Any text.")] string identity, [AsParameters] Timed timed) => Returns<GrainPlace>())
                    .Is("Returns a grain's node, its activation time and the reason for its placement").Fails(404)),

        new HttpResource(Grains, HttpRights.Grain, Path + "/{kind}/{identity}/{method}")
            .Post("CallGrain", HandleAsync, signature => signature((
                    string kind, [Description("Any text.")] string identity, string method, [AsParameters] Once once) => Returns<JsonElement>())
                .Accepts<object>(isOptional: true, "application/json").Is("Calls a grain method").Fails(403, 404, 409, 413, 500)),

        new HttpResource(Grains, HttpRights.Grain, Path + "/{*unknown}"),
    ];

    static ValueTask HandleAsync(HttpHandlers api, RoutedRequest request) =>
        api.Grains.HandleAsync(request.Http, request.Path.ToString(), request.Caller, onlyReads: request.Caller is { Role: AccessRole.Reader });
}
