using System.ComponentModel;
using ActorCluster.Links.Access;
using ActorCluster.Protocol.Access;
using ActorCluster.Web.Access;
using ActorCluster.Web.Routing;
using ActorCluster.Web.Transfer;
using Microsoft.AspNetCore.Mvc;
using static ActorCluster.Web.Description.Routes;

namespace ActorCluster.Web.Description;

/// <summary>Declares the routes of <see cref="TransferHandler"/>.</summary>
static class TransferRoutes
{
    static readonly RouteGroup Transfer = new("Export and import", 400, 401, 403, 404, 503, 504);

    public static HttpResource[] Declare() =>
    [
        new HttpResource(Transfer, request => new(AccessRole.Reader, AccessScope.Kinds, KindOf(request)), "/v1/kinds/{kind}/export")
            .Get("ExportGrains", (api, request) => api.Transfer.ExportAsync(request.Http, KindOf(request), request.Caller), signature =>
                signature((string kind, [Description("The identity after which to start.")] string? after) => Returns<IResult>())
                    .Text(TransferHandler.ContentType).Is("Streams the grains of a kind as JSON Lines, ordered by identity")),

        new HttpResource(Transfer, HttpRights.Operator, "/v1/kinds/{kind}/import")
            .Post("ImportGrains", (api, request) => api.Transfer.ImportAsync(request.Http, KindOf(request), request.Caller), signature => signature((
                    string kind,
                    [Description("What to do with a grain that exists: `fail` (the default), `skip` or `replace`.")] string? existing,
                    [FromQuery(Name = "dry-run"), Description("Checks the lines and writes nothing.")] bool? dryRun,
                    [FromQuery(Name = "allow-null"), Description("Accepts null for non-nullable members of a state.")] bool? allowNull,
                    [AsParameters] Timed timed) => Returns<GrainImportResult>())
                .Accepts<string>(TransferHandler.ContentType)
                .Is("Checks up to 1 MiB of JSON Lines, and then writes their grains", "With tokens, it requires an operator.").Fails(409, 413)),
    ];

    static string KindOf(RoutedRequest request) => Uri.UnescapeDataString(request.Argument);
}
