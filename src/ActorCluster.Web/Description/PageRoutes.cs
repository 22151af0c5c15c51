using ActorCluster.Links.Access;
using ActorCluster.Web.Access;
using ActorCluster.Web.Dashboard;
using ActorCluster.Web.Dashboard.Statistics;
using ActorCluster.Web.Routing;

namespace ActorCluster.Web.Description;

/// <summary>Declares the routes of the dashboard and the API documentation, which the OpenAPI document omits.</summary>
/// <remarks>The static files need no token, because they reveal nothing about the cluster.</remarks>
static class PageRoutes
{
    static readonly RouteGroup Pages = new("Pages");

    public static HttpResource[] Declare() =>
    [
        new HttpResource(Pages, HttpRights.AnyToken, DashboardHandler.StreamPath)
            .Get("StreamDashboard", (api, request) => api.Dashboard.StreamAsync(request.Http), description: null),
        new HttpResource(Pages, HttpRights.GrainState, DashboardHandler.StatePath)
            .Get("GetGrainState", (api, request) => api.Dashboard.WriteStateAsync(request.Http), description: null),
        new HttpResource(Pages, StatisticsRight, StatisticsHandler.GrainsPath)
            .Get("GetDashboardStatistics", Statistics(onlyHistory: false), description: null),
        new HttpResource(Pages, StatisticsRight, StatisticsHandler.HistoryPath)
            .Get("GetDashboardHistory", Statistics(onlyHistory: true), description: null),
        new HttpResource(Pages, HttpRights.Unrestricted, DashboardHandler.OperatePath)
            .Post("OperateCluster", (api, request) => api.Operator.HandleAsync(request.Http, request.Caller), description: null),
        new HttpResource(Pages, HttpRights.Anonymous, DashboardHandler.Path, DashboardHandler.Path + "/{*file}", "/")
            .Get("GetDashboard", (_, request) => DashboardHandler.WritePageAsync(request.Http, request.Path.ToString()), description: null),
        new HttpResource(Pages, HttpRights.Anonymous, ApiDescription.DocumentPath)
            .Get("GetOpenApiDocument", (_, request) => new(ApiDescription.WriteDocumentAsync(request.Http)), description: null),
        new HttpResource(Pages, HttpRights.Anonymous, ApiDescription.PagePath, ApiDescription.PagePath + "/{*file}")
            .Get("GetApiDocs", (_, request) => new(ApiDescription.WritePageAsync(request.Http, request.Path)), description: null),
    ];

    /// <summary>A request that names no kind gets the kinds that its token may read.</summary>
    static AccessRight StatisticsRight(RoutedRequest request) =>
        request.Http.Request.Query["kind"].ToString().Length > 0 ? HttpRights.GrainState(request) : AccessRight.Look;

    static RouteHandler Statistics(bool onlyHistory) => (api, request) => api.Statistics.HandleAsync(request.Http, request.Caller, onlyHistory);
}
