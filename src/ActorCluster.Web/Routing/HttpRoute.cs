using ActorCluster.Links.Access;
using Microsoft.AspNetCore.Builder;

namespace ActorCluster.Web.Routing;

/// <summary>Serves a request that has been matched, authorized and validated.</summary>
delegate ValueTask RouteHandler(HttpHandlers handlers, RoutedRequest request);

/// <summary>Returns the right that the caller's token must have.</summary>
delegate AccessRight RequiredRight(RoutedRequest request);

/// <summary>Describes a route for OpenAPI. It runs only when the tests generate <c>openapi.json</c>.</summary>
/// <param name="signature">Takes a lambda that has the route's parameters and response type. The lambda is never called.</param>
delegate RouteHandlerBuilder RouteDescription(Func<Delegate, RouteHandlerBuilder> signature);

/// <summary>One method of an <see cref="HttpResource"/>.</summary>
/// <param name="Method">The HTTP method.</param>
/// <param name="Name">The OpenAPI operation ID. Applications attach policies by this name, so it must never change.</param>
/// <param name="Handler">The code that serves the route.</param>
/// <param name="Description">The OpenAPI description, or null for a route that serves only the node's own pages.</param>
/// <param name="IsAnonymous">Whether the route needs no token, although its resource requires a right.</param>
sealed record HttpRoute(string Method, string Name, RouteHandler Handler, RouteDescription? Description, bool IsAnonymous = false);

/// <summary>Holds what related resources have in common.</summary>
/// <param name="Tag">The OpenAPI tag.</param>
/// <param name="Failures">The error statuses that every route in the group can return.</param>
sealed record RouteGroup(string Tag, params int[] Failures)
{
    /// <summary>Gets a value that indicates whether the GET routes also serve HEAD.</summary>
    public bool ServesHead { get; init; } = true;

    /// <summary>Gets a value that indicates whether responses count against the node's memory budget, as those with user data must.</summary>
    public bool BudgetsResponses { get; init; }

    /// <summary>Gets the sentence that ends the 404 message for an unknown path in the group.</summary>
    public string? NotFoundHint { get; init; }
}
