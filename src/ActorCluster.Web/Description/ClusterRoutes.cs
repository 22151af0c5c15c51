using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Web.Access;
using ActorCluster.Web.Admin;
using ActorCluster.Web.Deployments;
using ActorCluster.Web.Routing;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Builder;
using static ActorCluster.Web.Description.Routes;

namespace ActorCluster.Web.Description;

/// <summary>Declares the routes of <see cref="AdminHandler"/> and the metrics route.</summary>
static class ClusterRoutes
{
    static readonly RouteGroup Probes = new("Health");
    static readonly RouteGroup Cluster = new("The cluster");

    public static HttpResource[] Declare() =>
    [
        new HttpResource(Probes, HttpRights.Anonymous, "/health")
            .Get("GetHealth", (api, request) => api.Admin.WriteReadinessAsync(request.Http),
                Probe("Reports whether this node is ready for requests, so that another node can be stopped")),
        new HttpResource(Probes, HttpRights.Anonymous, "/health/ready")
            .Get("GetReadiness", (api, request) => api.Admin.WriteReadinessAsync(request.Http), Probe("Reports the same as `/health`")),
        new HttpResource(Probes, HttpRights.Anonymous, "/health/cluster")
            .Get("GetClusterHealth", (api, request) => api.Admin.WriteClusterHealthAsync(request.Http),
                Probe("Reports whether the whole cluster is healthy")),
        new HttpResource(Probes, HttpRights.Anonymous, "/health/live")
            .Get("GetLiveness", (api, request) => api.Admin.WriteLivenessAsync(request.Http), signature =>
                signature(() => Returns<Health>()).Is("Succeeds as long as the process is responsive")),
        new HttpResource(Probes, HttpRights.Anonymous, "/health{*unknown}"),

        new HttpResource(Cluster, HttpRights.AnyToken, "/v1/members")
            .Get("GetMembers", (api, request) => api.Admin.WriteViewAsync(request.Http, node => node.Members()),
                View("Lists the members, their states and the reasons for those states", () => Members.Descriptor)),
        new HttpResource(Cluster, HttpRights.AnyToken, "/v1/groups")
            .Get("GetGroups", (api, request) => api.Admin.WriteViewAsync(request.Http, node => node.Groups()),
                View("Lists this node's Raft replicas", () => Groups.Descriptor)),
        new HttpResource(Cluster, HttpRights.AnyToken, "/v1/partitions")
            .Get("GetPartitions", (api, request) => api.Admin.WriteViewAsync(request.Http, node => node.Partitions()),
                View("Lists the partitions with their replicas and leaders", () => Partitions.Descriptor)),
        new HttpResource(Cluster, HttpRights.AnyToken, DeploymentHandler.Path)
            .Get("GetDeployment", (api, request) => api.Deployment.HandleAsync(request.Http, request.Caller),
                View("Lists the application versions, kinds and methods of the nodes", () => DeploymentReport.Descriptor)),
        new HttpResource(Cluster, HttpRights.AnyToken, "/metrics")
            .Get("GetMetrics", (api, request) => api.WriteMetricsAsync(request.Http, request.Caller), signature =>
                signature(() => Returns<string>()).Is("Returns the metrics of the process in Prometheus format").Text("text/plain").Fails(404)),
    ];

    static RouteDescription Probe(string summary) =>
        signature => signature(() => Returns<Health>()).Is(summary).Produces<Health>(StatusCodes.Status503ServiceUnavailable);

    static RouteDescription View(string summary, Func<MessageDescriptor> response) =>
        signature => signature(() => Returns<object>()).Is(summary).WithMetadata(response()).Fails(503);
}
