using System.ComponentModel;
using ActorCluster.Links.Access;
using ActorCluster.Web.Access;
using ActorCluster.Web.Input;
using ActorCluster.Web.Queries;
using ActorCluster.Web.Routing;
using Microsoft.AspNetCore.Mvc;
using static ActorCluster.Web.Description.Routes;

namespace ActorCluster.Web.Description;

/// <summary>Declares the routes of <see cref="GrainQueriesHandler"/>.</summary>
static class GrainQueryRoutes
{
    const string Path = "/v1/kinds/{kind}";
    const string Prefix = "Selects the identities that start with this text.";
    const string Filter = "Conditions on the state, such as `status = Open and total >= 100`.";
    const string Scan = "Reads every state if the filter can use no index. With tokens, it requires an operator.";
    const string After = "The `next` of the previous response.";
    const string Building = "The status is 409 while the index that the query needs is being built.";

    static readonly RouteGroup Queries = new("Grain queries", 400, 401, 403, 404, 503, 504) { BudgetsResponses = true };

    public static HttpResource[] Declare() =>
    [
        new HttpResource(Queries, RightOf, Path + "/grains")
            .Get("ListGrains", (api, request) => api.Queries.ListAsync(request.Http, KindOf(request)), signature => signature((
                    string kind,
                    [Description(Prefix)] string? prefix,
                    [Description(Filter)] string? filter,
                    [Description(Scan)] bool? scan,
                    [Description("Indexed properties, separated by commas.")] string? orderBy,
                    [Description("Returns the grains in descending order.")] bool? reverse,
                    [Description("Includes each grain's state.")] bool? state,
                    [FromQuery(Name = "enum-names"), Description(RepairRoutes.EnumNames)] bool? enumNames,
                    [Description("The page size, from 1 to 1000. The default is 100.")] int? limit,
                    [Description(After)] string? after,
                    [AsParameters] Timed timed) => Returns<GrainPageView>())
                .Is("Lists or queries the stored grains of a kind, without activating them", Building).Fails(409)),

        new HttpResource(Queries, RightOf, Path + "/count")
            .Get("CountGrains", (api, request) => api.Queries.CountAsync(request.Http, KindOf(request)), signature => signature((
                    string kind,
                    [Description(Prefix)] string? prefix,
                    [Description(Filter)] string? filter,
                    [Description(Scan)] bool? scan,
                    [Description(After)] string? after,
                    [AsParameters] Timed timed) => Returns<GrainCountView>())
                .Is("Counts the stored grains of a kind, in several parts if there are many", Building).Fails(409)),

        new HttpResource(Queries, RightOf, Path + "/indexes")
            .Get("ListGrainIndexes", (api, request) => api.Queries.ListIndexesAsync(request.Http, KindOf(request)), signature =>
                signature((string kind, [AsParameters] Timed timed) => Returns<GrainIndexesView>())
                    .Is("Lists the indexes of a kind, and how far each one is built")),

        new HttpResource(Queries, HttpRights.AnyToken, "/v1/kinds/{*unknown}"),
    ];

    static string KindOf(RoutedRequest request) => Uri.UnescapeDataString(request.Argument);

    static AccessRight RightOf(RoutedRequest request) =>
        GrainQueryOperations.RightOf(KindOf(request), QueryCheck.TryReadFlag(request.Http.Request.Query, "scan", out var scans) is null && scans);
}
