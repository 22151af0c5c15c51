using ActorCluster.Hosting;
using ActorCluster.Links;
using ActorCluster.Web.Grpc;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster;

/// <summary>Maps a node's HTTP and gRPC APIs into an ASP.NET Core application.</summary>
public static class ActorClusterEndpoints
{
    /// <summary>
    /// Serves the HTTP API of the application's node alongside the application's own endpoints. The node then opens no HTTP port of its own, and
    /// <see cref="ActorClusterOptions.Http"/> is only the address that it advertises. Outside Development, the API needs the cluster's tokens, or a
    /// policy for operators on the result of this method. The health probes need neither, but other callers get only their status.
    /// </summary>
    /// <param name="routes">The application or one of its route groups, such as <c>app.MapGroup("/cluster")</c>.</param>
    /// <returns>A builder for conventions that apply to the whole API, such as <c>RequireAuthorization("operators")</c>.</returns>
    public static IEndpointConventionBuilder MapActorCluster(this IEndpointRouteBuilder routes) => routes.MapActorCluster(_ => { });

    /// <summary>Serves the HTTP API of the application's node, with additional conventions on individual routes.</summary>
    /// <param name="routes">The application or one of its route groups, such as <c>app.MapGroup("/cluster")</c>.</param>
    /// <param name="configure">
    /// Adds the conventions, as in <c>api => api.Route("DeleteTable").RequireAuthorization("admin")</c>. They apply only to this mapping, and not
    /// to the node's other endpoints, such as gRPC.
    /// </param>
    /// <returns>A builder for conventions that apply to the whole API, such as <c>RequireAuthorization("operators")</c>.</returns>
    public static IEndpointConventionBuilder MapActorCluster(this IEndpointRouteBuilder routes, Action<ActorClusterRoutes> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var api = routes.ServiceProvider.GetRequiredService<NodeApi>();
        api.IsMapped = true;
        RaiseStreamLimit(routes);
        MemberFeatures.WarnIfApplicationNode(routes.ServiceProvider, "MapActorCluster serves only the health probes and the metrics");
        var group = OperatorPolicy.MapGroup(routes);
        var apiRoutes = new ActorClusterRoutes(group, api, new OperatorPolicy(routes.ServiceProvider, nameof(MapActorCluster)));
        configure(apiRoutes);
        apiRoutes.OpenProbes();
        return group;
    }

    /// <summary>
    /// Serves the gRPC API of the application's node alongside the application's own services, which requires <c>builder.Services.AddGrpc()</c>.
    /// The node's cluster port also serves it. Outside Development, it needs the cluster's tokens, or a policy for operators on the result.
    /// </summary>
    /// <param name="routes">The application or one of its route groups.</param>
    /// <param name="healthAndReflection">
    /// Whether to map the standard gRPC health and reflection services. Pass false if the application maps its own, which cover all its services.
    /// </param>
    /// <returns>A builder for conventions that apply to the whole API, such as <c>RequireAuthorization("operators")</c>.</returns>
    public static IEndpointConventionBuilder MapActorClusterGrpc(this IEndpointRouteBuilder routes, bool healthAndReflection = true)
    {
        RaiseStreamLimit(routes);
        var group = OperatorPolicy.MapGroup(routes);
        ((IEndpointConventionBuilder)group).Finally(new OperatorPolicy(routes.ServiceProvider, nameof(MapActorClusterGrpc)).GuardGrpc);
        if (!MemberFeatures.WarnIfApplicationNode(routes.ServiceProvider, "MapActorClusterGrpc maps nothing"))
            GrpcApi.Map(group, healthAndReflection);
        return group;
    }

    /// <summary>Lets one HTTP/2 connection carry as many watches as the node accepts, unless the application has changed Kestrel's limit.</summary>
    static void RaiseStreamLimit(IEndpointRouteBuilder routes)
    {
        var limits = routes.ServiceProvider.GetRequiredService<IOptions<KestrelServerOptions>>().Value.Limits.Http2;
        if (limits.MaxStreamsPerConnection == new Http2Limits().MaxStreamsPerConnection)
            limits.MaxStreamsPerConnection = ClusterPort.MaxStreamsPerConnection;
    }
}
