using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Web;
using ActorCluster.Web.Grpc;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Infrastructure;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Hosting;

/// <summary>
/// Closes the routes that an application maps on its own port. Without tokens, every request that reaches them has an operator's rights, so outside
/// Development they need a policy that the application has attached to the mapping itself. The default policy, the fallback policy and those of
/// enclosing groups do not count, because they are written for the application's own users. ASP.NET Core enforces the policy. Thread-safe.
/// </summary>
/// <param name="services">The application's services.</param>
/// <param name="method">The method that has mapped the routes, for the error message.</param>
sealed partial class OperatorPolicy(IServiceProvider services, string method)
{
    /// <summary>The metadata of an endpoint is ordered from the outermost group inward, and these mark where its later parts begin.</summary>
    static readonly object MappingStart = new(), RouteStart = new();

    readonly bool _isDevelopment = services.GetService<IHostEnvironment>()?.IsDevelopment() == true;
    ClusterNode? _node;
    int _hasLogged;

    /// <summary>Returns the group for the routes of a mapping.</summary>
    public static RouteGroupBuilder MapGroup(IEndpointRouteBuilder routes) => routes.MapGroup("").WithMetadata(MappingStart);

    /// <summary>Marks the endpoint of a single route, before the application adds conventions to it.</summary>
    public static IEndpointConventionBuilder OfRoute(IEndpointConventionBuilder endpoint) => endpoint.WithMetadata(RouteStart);

    /// <summary>Returns whether a request that has passed the application's authorization may reach the node.</summary>
    /// <param name="http">The request.</param>
    /// <param name="isOpenedProbe">Whether the endpoint allows anonymous callers although the application has not asked for that.</param>
    public async ValueTask<bool> AdmitsAsync(HttpContext http, bool isOpenedProbe = false)
    {
        if (_isDevelopment || await IsCheckedByNodeAsync(http).ConfigureAwait(false)) return true;
        var metadata = http.GetEndpoint()?.Metadata ?? EndpointMetadataCollection.Empty;
        if (!isOpenedProbe && metadata.SkipWhile(item => item != RouteStart).OfType<IAllowAnonymous>().Any()) return true;

        // Such a convention on a group turns off all policies inside it.
        if (metadata.TakeWhile(item => item != RouteStart).OfType<IAllowAnonymous>().Any()) return false;
        var own = metadata.SkipWhile(item => item != MappingStart).ToList();
        if (own.OfType<IAuthorizationRequirementData>().Any() || own.OfType<AuthorizationPolicy>().Any(SelectsUsers)) return true;
        foreach (var data in own.OfType<IAuthorizeData>())
        {
            if (!string.IsNullOrWhiteSpace(data.Roles)) return true;
            if (string.IsNullOrWhiteSpace(data.Policy)) continue;
            var policies = services.GetRequiredService<IAuthorizationPolicyProvider>();
            if (await policies.GetPolicyAsync(data.Policy).ConfigureAwait(false) is { } named && SelectsUsers(named)) return true;
        }

        return false;
    }

    public Task RefuseAsync(HttpContext http) => JsonResponse.WriteAsync(http, Refusal()).AsTask();

    /// <summary>Applies the check to a gRPC method of the cluster. The standard services for health and reflection stay open.</summary>
    public void GuardGrpc(EndpointBuilder endpoint)
    {
        var isOfCluster = (endpoint as RouteEndpointBuilder)?.RoutePattern.RawText?.Contains("actorcluster.v1.", StringComparison.Ordinal) == true;
        if (!isOfCluster || endpoint.RequestDelegate is not { } next) return;
        endpoint.RequestDelegate = async http =>
        {
            if (await AdmitsAsync(http).ConfigureAwait(false)) await next(http).ConfigureAwait(false);
            else GrpcErrors.Write(http.Response, Refusal());
        };
    }

    /// <summary>A cluster that is still open would serve a request without a valid token as an operator's.</summary>
    async ValueTask<bool> IsCheckedByNodeAsync(HttpContext http)
    {
        if ((_node ??= services.GetRequiredService<ClusterNode>()).Access.Guard is not { } guard) return false;
        if (!guard.IsOpen) return true;
        var credential = Credential.OfHeader(http.Request.Headers.Authorization);
        await guard.PrepareAsync(credential).ConfigureAwait(false);
        return guard.Enter(credential).Caller is { IsAnonymous: false };
    }

    /// <summary>A policy that only asks for a sign-in admits every customer.</summary>
    static bool SelectsUsers(AuthorizationPolicy policy) => policy.Requirements.Any(rule => rule is not DenyAnonymousAuthorizationRequirement);

    Failure Refusal()
    {
        var message = $"The routes of {method} give full access to the cluster, so outside Development they need its tokens or a policy for "
            + $"operators. Set ClusterSecret without Insecure, or call {method}().RequireAuthorization(\"operators\") with a policy that "
            + "requires more than a sign-in (docs/guides/hosting.md).";
        if (Interlocked.Exchange(ref _hasLogged, 1) == 0) LogRefused(services.GetRequiredService<ILogger<OperatorPolicy>>(), message);
        return Failures.NotExecuted(ErrorCode.Refused, message);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "A request was rejected, and further ones are not logged. {Reason}")]
    static partial void LogRefused(ILogger logger, string reason);
}
