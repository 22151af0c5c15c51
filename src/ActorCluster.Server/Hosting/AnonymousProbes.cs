using ActorCluster.Web.Admin;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Hosting;

/// <summary>
/// Responds to the probes of an orchestrator, which has no credentials. The application's port may be public, so the response has only the status:
/// the full report names nodes, kinds and grains.
/// </summary>
sealed class AnonymousProbes(ClusterNode node)
{
    public static readonly Probe[] All =
    [
        new("GetHealth", "/health", IsLiveness: false),
        new("GetReadiness", "/health/ready", IsLiveness: false),
        new("GetLiveness", "/health/live", IsLiveness: true),
    ];

    /// <summary>Upgrades wait for this route. Unlike the probes, it is not exempt from the application's policy.</summary>
    static readonly Probe OfCluster = new("GetClusterHealth", "/health/cluster", IsLiveness: false);

    readonly NodeHealth _health = new(node.Name, new NodeOperations(node));

    /// <summary>Returns the health check that a route serves, or null if it is another route.</summary>
    public static Probe? Find(string? route) => All.Append(OfCluster).FirstOrDefault(probe => probe.Route == route);

    /// <summary>Returns whether the application's policy would admit the request if its endpoint had not been opened for probes.</summary>
    public static async Task<bool> IsAuthorizedAsync(HttpContext http)
    {
        if (http.RequestServices.GetService<IPolicyEvaluator>() is not { } evaluator) return true;
        var metadata = http.GetEndpoint()?.Metadata ?? EndpointMetadataCollection.Empty;
        if (metadata.GetOrderedMetadata<IAllowAnonymous>().Count > 1) return true; // The application has added one too.
        if (metadata.GetMetadata<IAuthorizationRequirementData>() is not null) return false;
        var policy = await AuthorizationPolicy.CombineAsync(
            http.RequestServices.GetRequiredService<IAuthorizationPolicyProvider>(),
            metadata.GetOrderedMetadata<IAuthorizeData>(),
            metadata.GetOrderedMetadata<AuthorizationPolicy>()).ConfigureAwait(false);
        if (policy is null) return true;
        var user = await evaluator.AuthenticateAsync(policy, http).ConfigureAwait(false);
        return (await evaluator.AuthorizeAsync(policy, user, http, resource: http).ConfigureAwait(false)).Succeeded;
    }

    public Task WriteAsync(HttpContext http, Probe probe)
    {
        var isGood = probe.IsLiveness || (probe == OfCluster ? _health.Report().IsWhole : _health.Report().IsReady);
        http.Response.StatusCode = isGood ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        http.Response.Headers.CacheControl = "no-store";
        http.Response.ContentType = "application/json";
        return http.Response.WriteAsync(isGood ? """{"status":"Healthy"}""" : """{"status":"Unhealthy"}""", http.RequestAborted);
    }

    /// <summary>A route of the HTTP API that an orchestrator calls.</summary>
    public sealed record Probe(string Route, string Path, bool IsLiveness);
}
